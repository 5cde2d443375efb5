"""Runs Halo with a small company, and with stand-ins for the programs around it.

docs/control-plane/console.md describes it.
usage: demo.py STATE_DIR SERVER serve --admin-token-file FILE [FLAG...]

It empties STATE_DIR. With --database-url-file, which must name an empty database, it runs three
replicas behind the address of --listen.
"""

import argparse
import contextlib
import os
import pathlib
import shlex
import signal
import subprocess
import sys

import balancer
import clients
import company
import evidence
import files
import forge
import gateway
import login
import replicas
import roles
import sink

THINGS_TO_TRY = """
The demo serves at {url}. Halo is real; the company and the programs around it are stand-ins.
Open the console as the operator. The link works once; `build/halo console` prints another.

{link}

In a private window, be Dana of the team payments, who sees no other team's clusters:

{member}

Or try these from this folder:

  export HALO_SERVER={url} HALO_TOKEN=$(cut -d: -f2 {tokens})

  # 1. See the clusters, the laptops, the spend and a team.
  build/halo get clusters
  build/halo devices
  build/halo budget status
  build/halo scim users --group payments

  # 2. Watch the signed kill list as a gateway does, kill an experiment, and take that back.
  gateway="Authorization: Bearer $(cat {state}/gateway-token)"
  curl -sNm 2 -H "$gateway" $HALO_SERVER/api/v1/gateway/killswitch/watch &
  sleep 1; build/halo kill medium-2 --reason 'too many errors'
  build/halo kills
  build/halo unkill medium-2

  # 3. Edit {state}/policy/rings.yaml. A laptop's next request shows the change.
  laptop="Authorization: Bearer $(cat {state}/laptop.token)"
  curl -sw '\\n' -H "$laptop" $HALO_SERVER/api/v1/fleet/ring

  # 4. The pipeline of the team search sees only its own clusters.
  HALO_TOKEN=$(cat {state}/search-deploy.token) build/halo get clusters
{kill}
Ctrl-C stops the demo, and each start begins afresh. Its events follow."""
KILL_A_REPLICA = """
  # 5. Three replicas serve. Kill the one that you talk to, and the others take over.
  kill -9 $(cat {state}/replica-1.pid)
"""
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def end(*_: object) -> None:
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    roles.stopping.set()
    raise SystemExit(0)


def isolate() -> None:
    """Keeps the visitor's proxy and git settings, such as signed commits, out of the demo."""
    for name in [name for name in os.environ if name.startswith("GIT_")]:
        del os.environ[name]
    os.environ.update(no_proxy="*", GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1")
    os.umask(0o077)


def run(cleanup: contextlib.ExitStack, state: str, arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(usage=__doc__, allow_abbrev=False, add_help=False)
    parser.add_argument("--listen", default=os.environ.get("HALO_LISTEN", "127.0.0.1:8080"))
    parser.add_argument("--admin-token-file", type=pathlib.Path, required=True)
    parser.add_argument("--database-url-file")
    parser.add_argument("--config", default=files.HERE / "config.yaml")
    flags, command = parser.parse_known_args(arguments)
    token = flags.admin_token_file.read_text().split()[0].split(":")[1]
    origin = os.getcwd()
    servers = replicas.Replicas(3 if flags.database_url_file else 1, origin)
    files.enter_afresh(pathlib.Path(state))
    files.prepare()
    store, repository = evidence.Evidence(), forge.Forge()
    gateway.add_earlier_sessions(store)
    command += [f"--admin-token-file={flags.admin_token_file}", f"--config={flags.config}",
                *files.shared_flags(store.url, sink.Sink().url)]
    if flags.database_url_file:
        url = balancer.serve(flags.listen, servers.urls)
        data = f"--database-url-file={flags.database_url_file}"
        command += [data, "--listen=127.0.0.1:0", "--lease-ttl=6s"]
        # The replicas keep their snapshots in the demo's folder, which each run empties.
        command.append(f"--cache-dir={os.path.abspath('cache')}")
    else:
        url = "http://127.0.0.1:" + flags.listen.rpartition(":")[2]
        data = f"--data-dir={os.path.abspath('data')}"
        command += [data, f"--listen={flags.listen}"]
    subprocess.run([command[0], "migrate", "--new-store", data], cwd=origin,
                   stdout=subprocess.DEVNULL, check=True)
    releases = cleanup.enter_context(files.registry())
    cleanup.callback(servers.stop)
    for number in range(1, len(servers.urls) + 1):
        clone = f"clone-{number}"
        repository.make_clone(clone)
        servers.start(number, command + files.portal_flags(clone, url, releases))
    url = url if flags.database_url_file else servers.urls[0]
    operator = clients.Client(servers.urls, {}).with_token(token)
    people = company.Company(operator, store, url)
    state = shlex.quote(state)
    print(THINGS_TO_TRY.format(
        url=url, link=url + operator.call("/api/v1/login-links", {})["path"], state=state,
        member=login.link(url, "dana@example.com", "payments"),
        tokens=shlex.quote(str(flags.admin_token_file)),
        kill=KILL_A_REPLICA.format(state=state) if flags.database_url_file else ""), flush=True)
    people.come_alive()
    return servers.watch()


def main(state: str, *arguments: str) -> int:
    for number in SIGNALS:
        signal.signal(number, end)
    isolate()
    try:
        with contextlib.ExitStack() as cleanup:
            status = run(cleanup, state, list(arguments))
    except OSError as error:
        raise SystemExit(f"demo: {error}") from error
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
