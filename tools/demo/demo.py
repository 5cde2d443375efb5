"""Runs a server with an example policy, devices that report, requests, clusters and a kill.

usage: demo.py STATE_DIR SERVER serve --admin-token-file FILE [FLAG...]
"""

import argparse
import contextlib
import os
import pathlib
import signal
import subprocess
import sys

import clients
import company
import files

THINGS_TO_TRY = """
Open the console as the operator. The link works once; `build/halo console` prints another.

{link}

Or try these from this folder:

  export HALO_SERVER={url} HALO_TOKEN=$(cut -d: -f2 {tokens})
  gateway="Authorization: Bearer $(cat {state}/gateway-token)"
  laptop="Authorization: Bearer $(cat {state}/laptop.token)"

  # 1. Laptops are enrolled and report. A gateway asks whether a user is compliant.
  build/halo devices
  curl -sw '\\n' -H "$gateway" "$HALO_SERVER/api/v1/gateway/posture?subject=operator"

  # 2. A toggle is killed. Watch the signed list, and kill an experiment too.
  curl -sNm 2 -H "$gateway" $HALO_SERVER/api/v1/gateway/killswitch/watch &
  sleep 1; build/halo kill medium-2 --reason 'too many errors'
  build/halo kills

  # 3. Edit {state}/policy/rings.yaml. The laptop's next request shows the change.
  build/halo policy check {state}/policy
  curl -sw '\\n' -H "$laptop" $HALO_SERVER/api/v1/fleet/ring

  # 4. A gateway has reported spend, and an identity provider has sent users and groups.
  build/halo budget status
  build/halo scim users --group payments

Ctrl-C stops it. Remove {state} to start afresh."""


def keep_reporting(server: subprocess.Popen[str], laptops: list[clients.Laptop]) -> int:
    while True:
        with contextlib.suppress(subprocess.TimeoutExpired):
            return server.wait(timeout=15)
        for laptop in laptops:
            laptop.report()


def main(state: str, *command: str) -> int:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--listen", default=os.environ.get("HALO_LISTEN", "127.0.0.1:8080"))
    parser.add_argument("--admin-token-file", type=pathlib.Path, required=True)
    flags = parser.parse_known_args(command)[0]
    token = flags.admin_token_file.read_text().split()[0].split(":")[1]
    base_url = "http://127.0.0.1:" + flags.listen.rpartition(":")[2]
    home = os.getcwd()
    os.environ["no_proxy"] = "*"
    os.umask(0o077)
    os.makedirs(state, exist_ok=True)
    os.chdir(state)
    files.prepare()
    with files.registry() as repository, subprocess.Popen(
            ["setpriv", "--pdeathsig", "TERM", *command, *files.server_flags(base_url, repository)],
            cwd=home, stdout=subprocess.PIPE, text=True, start_new_session=True) as server:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda received, _: server.send_signal(received))
        try:
            for line in server.stdout or []:
                if line.startswith("listening on "):
                    url = line.split()[-1]
                    operator = clients.with_token(url, token)
                    laptops = company.populate(operator)
                    link = url + operator.call("/api/v1/login-links", {})["path"]
                    print(line + THINGS_TO_TRY.format(
                        url=url, link=link, state=state, tokens=flags.admin_token_file), flush=True)
                    return keep_reporting(server, laptops)
            return server.wait()
        except OSError as error:
            raise SystemExit(f"demo: {error}. Remove {state} to start afresh.") from error
        finally:
            server.terminate()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
