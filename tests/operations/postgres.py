"""A throwaway Postgres with TLS and passwords, and its standby."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
from collections.abc import Sequence

from machine import Machine, Word, reserve_port, scratch, until
from runbook import blocks

# All listen on the same port, as separate machines would.
PRIMARY, STANDBY, TARGET = "127.0.0.1", "127.0.0.2", "127.0.0.3"


def programs() -> pathlib.Path:
    return pathlib.Path(os.environ.get("HALO_TEST_POSTGRES_BIN") or max(
        pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"),
        key=lambda path: int(path.parts[-3])).parent)


def cluster_folder(cleanup: contextlib.ExitStack) -> pathlib.Path:
    return scratch(cleanup, os.environ.get("HALO_TEST_CLUSTERS"))


class Postgres:
    """Starts the primary and points the machine's shell at it. `enter` joins its network."""

    def __init__(self, cleanup: contextlib.ExitStack, machine: Machine,
                 enter: Sequence[Word] = (), fsync: str = "off") -> None:
        self.cleanup, self.folder = cleanup, cluster_folder(cleanup)
        self.port = reserve_port(cleanup, (PRIMARY, STANDBY, TARGET))
        self.prefix, self.fsync = [*enter], fsync
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        if os.geteuid() == 0:
            shutil.chown(self.folder, "postgres")
            self.prefix += ["setpriv", "--init-groups", "--reuid=postgres", "--regid=postgres"]
        self.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                 "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=db",
                 "-addext", f"subjectAltName=IP:{PRIMARY},IP:{STANDBY},IP:{TARGET}",
                 "-days", "1", "-keyout", "tls.key", "-out", "tls.crt")
        self.create(PRIMARY)
        self.start(PRIMARY)
        shutil.copy(self.folder / "tls.crt", machine.etc / "database-ca.pem")
        machine.site |= {"db-a.example.com": PRIMARY, "db-b.example.com": STANDBY,
                         "PGPORT=5432": f"PGPORT={self.port}"}

    def run(self, *command: Word) -> str:
        done = subprocess.run([*self.prefix, *command], cwd=self.folder, capture_output=True,
                              env={"PATH": os.environ["PATH"]}, text=True, check=False)
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return done.stdout.strip()

    def sql(self, host: str, statement: str, database: str = "postgres") -> str:
        return self.run(programs() / "psql", "-XAt", "-h", host, "-p", str(self.port),
                        "-U", "postgres", "-d", database, "-c", statement)

    def shell(self, script: str, **variables: Word) -> str:
        """Runs the script as an administrator on the primary's machine would."""
        variables |= {"PGHOST": PRIMARY, "PGPORT": str(self.port), "PGUSER": "postgres",
                      "PGDATA": self.folder / PRIMARY, "PATH": f"{programs()}:{os.environ['PATH']}"}
        return self.run("env", *(f"{name}={value}" for name, value in variables.items()),
                        "bash", "-euo", "pipefail", "-c", script)

    def create(self, host: str, binaries: pathlib.Path | None = None) -> None:
        self.run((binaries or programs()) / "initdb", "--username=postgres", "--auth=trust",
                 "--encoding=UTF8", "--locale=C", "--no-sync", host)
        (self.folder / host / "pg_hba.conf").write_text(
            "local all postgres trust\n"
            "host all,replication postgres 127.0.0.0/8 trust\n"
            "hostssl all all 127.0.0.0/8 scram-sha-256\n")

    def start(self, host: str, binaries: pathlib.Path | None = None) -> None:
        settings = {"listen_addresses": host, "port": self.port, "unix_socket_directories": "",
                    "ssl": "on", "ssl_cert_file": "../tls.crt", "ssl_key_file": "../tls.key",
                    "fsync": self.fsync, "shared_buffers": "16MB"}
        with (self.folder / f"{host}.log").open("w") as log:
            server = self.servers[host] = subprocess.Popen(
                [*self.prefix, (binaries or programs()) / "postgres", "-D", host,
                 *(f"--{name}={value}" for name, value in settings.items())],
                cwd=self.folder, stdout=log, stderr=log)
        self.cleanup.callback(self.crash, host)

        def is_up() -> bool:
            text = pathlib.Path(log.name).read_text()
            assert server.poll() is None, text
            return "is ready to accept" in text
        until(is_up, "Postgres accepts connections")

    def stop(self, host: str) -> None:
        self.servers[host].send_signal(signal.SIGINT)
        self.servers[host].wait()

    def crash(self, host: str) -> None:
        self.servers[host].send_signal(signal.SIGQUIT)
        self.servers[host].wait()

    def copy_to_standby(self) -> None:
        """Makes the standby's files. It follows the primary once it is started."""
        self.run(programs() / "pg_basebackup", "-h", PRIMARY, "-p", str(self.port), "-U",
                 "postgres", "-D", STANDBY, "--write-recovery-conf", "--checkpoint=fast",
                 "--no-sync", "--no-manifest", "--dbname=sslmode=disable")


def start_without_machine(cleanup: contextlib.ExitStack) -> tuple[Postgres, str]:
    """Returns a new Postgres, and the superuser's URL of an empty database in it."""
    machine = Machine(scratch(cleanup))
    machine.etc.mkdir(parents=True)
    postgres = Postgres(cleanup, machine)
    return postgres, f"postgresql://postgres@{PRIMARY}:{postgres.port}/postgres"


def move_to_postgres(machine: Machine) -> None:
    for block in blocks("Move to Postgres"):
        machine.run(block)


def start_on_one_postgres(cleanup: contextlib.ExitStack, replicas: Sequence[Machine]) -> None:
    """Configures new machines as the replicas of one store, in a new Postgres."""
    first, *others = replicas
    first.configure()
    Postgres(cleanup, first)
    move_to_postgres(first)
    for replica in others:
        for file in ("admin-tokens", "database-url"):
            shutil.copy(first.etc / file, replica.etc)
        replica.run(blocks("Move to Postgres")[-1])
