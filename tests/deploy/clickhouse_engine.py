"""ClickHouse's own engine, from the npm package chdb, behind ClickHouse's HTTP interface.

The engine is a library that a process can open only once, so this file also runs as the server.
"""

import contextlib
import ctypes
import functools
import hashlib
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterable, Iterator, Mapping

from builds import CACHE, SCRATCH, run

PACKAGE = pathlib.Path(__file__).resolve().with_name("chdb")
DATABASE = "halo"
Row = Mapping[str, object]

# These are the columns of the collector's ClickHouse exporter that carry a point or an event.
_MAP = "Map(LowCardinality(String), String)"
_POINT = (f"ResourceAttributes {_MAP}, ServiceName LowCardinality(String), MetricName {{name}}, "
          f"Attributes {_MAP}, StartTimeUnix {{time}}, TimeUnix {{time}}, Flags UInt32")
_EXPORTER_TABLES = {
    "otel_metrics_sum":
        f"{_POINT}, Value Float64, AggregationTemporality Int32, IsMonotonic Boolean",
    "otel_metrics_gauge": f"{_POINT}, Value Float64",
    "otel_metrics_histogram":
        f"{_POINT}, Count UInt64, Sum Float64, BucketCounts Array(UInt64), "
        "ExplicitBounds Array(Float64), Min Float64, Max Float64, AggregationTemporality Int32",
    "otel_logs": "Timestamp DateTime64(9), ServiceName LowCardinality(String), Body String, "
                 f"ResourceAttributes {_MAP}, LogAttributes {_MAP}, EventName String",
}
# Versions of the exporter differ in these types.
FINE_TIMES = {"name": "String", "time": "DateTime64(9)"}
WHOLE_SECONDS = {"name": "LowCardinality(String)", "time": "DateTime"}


class QueryError(Exception):
    """The text is ClickHouse's message."""


class ClickHouse:
    """A client of the server at `url`."""

    def __init__(self, url: str) -> None:
        self.url = url

    def query(self, sql: str, data: str = "", database: str = DATABASE) -> str:
        address = f"{self.url}/?{urllib.parse.urlencode({'database': database, 'query': sql})}"
        try:
            with urllib.request.urlopen(address, data.encode()) as answer:
                return str(answer.read().decode())
        except urllib.error.HTTPError as error:
            raise QueryError(error.read().decode()) from None

    def insert(self, table: str, rows: Iterable[Row]) -> None:
        self.query(f"INSERT INTO {table} FORMAT JSONEachRow", "\n".join(map(json.dumps, rows)))

    def reset(self, types: Mapping[str, str]) -> None:
        """Leaves the database as a collector that has just started does."""
        self.query(f"DROP DATABASE IF EXISTS {DATABASE} SYNC", database="default")
        self.query(f"CREATE DATABASE {DATABASE}", database="default")
        for table, columns in _EXPORTER_TABLES.items():
            self.query(f"CREATE TABLE {table} ({columns.format(**types)}) "
                       "ENGINE = MergeTree ORDER BY ServiceName")


@functools.cache
def library() -> pathlib.Path:
    """Installs the engine once per machine and lock."""
    lock = hashlib.sha256((PACKAGE / "package-lock.json").read_bytes()).hexdigest()
    kept = CACHE / "tools" / f"chdb-{lock[:12]}"
    if not kept.exists():
        if not shutil.which("npm"):
            raise unittest.SkipTest("npm is missing; it installs chdb")
        fresh = shutil.copytree(PACKAGE, kept.with_suffix(".new"), dirs_exist_ok=True)
        # The lock has the engine of x86-64 Linux alone, which `npm ci` would refuse.
        run("npm", "install", "--no-progress", cwd=fresh)
        fresh.rename(kept)
    for found in kept.glob("node_modules/@chdb/*/libchdb.so"):
        return found
    raise unittest.SkipTest(f"{kept} has no engine for this machine")


@contextlib.contextmanager
def running_clickhouse() -> Iterator[ClickHouse]:
    """A server on loopback whose database `halo` has the exporter's tables."""
    with subprocess.Popen([sys.executable, __file__, library(), tempfile.mkdtemp(dir=SCRATCH)],
                          env={**os.environ, "TZ": "UTC"}, stdout=subprocess.PIPE,
                          text=True) as server:
        try:
            assert server.stdout
            clickhouse = ClickHouse(f"http://127.0.0.1:{int(server.stdout.readline())}")
            clickhouse.reset(WHOLE_SECONDS)
            yield clickhouse
        finally:
            server.kill()


class _Engine:
    """One connection through the library's C interface."""

    def __init__(self, path: str, folder: str) -> None:
        self.chdb = ctypes.CDLL(path)
        self.chdb.chdb_connect.restype = ctypes.POINTER(ctypes.c_void_p)
        self.chdb.chdb_query_with_params.restype = ctypes.c_void_p
        self.chdb.chdb_result_buffer.restype = ctypes.c_void_p
        self.chdb.chdb_result_length.restype = ctypes.c_size_t
        self.chdb.chdb_result_error.restype = ctypes.c_char_p
        opened = self.chdb.chdb_connect(2, self.texts(["clickhouse", f"--path={folder}"]))
        self.connection = ctypes.c_void_p(opened[0])
        self.lock = threading.Lock()

    @staticmethod
    def texts(texts: list[str]) -> object:
        return (ctypes.c_char_p * len(texts))(*map(str.encode, texts))

    def execute(self, sql: str, parameters: Mapping[str, str]) -> bytes:
        result = ctypes.c_void_p(self.chdb.chdb_query_with_params(
            self.connection, sql.encode(), b"TabSeparated", self.texts(list(parameters)),
            self.texts(list(parameters.values())), ctypes.c_size_t(len(parameters))))
        try:
            if error := self.chdb.chdb_result_error(result):
                raise QueryError(error.decode())
            return ctypes.string_at(self.chdb.chdb_result_buffer(result) or 0,
                                    self.chdb.chdb_result_length(result))
        finally:
            self.chdb.chdb_destroy_query_result(result)

    def answer(self, fields: Mapping[str, str], body: str) -> bytes:
        """The statement is the field `query`, a line feed and the body."""
        sql = f"{fields.get('query', '')}\n{body}".lstrip()
        with self.lock:
            self.execute(f"USE `{fields.get('database', 'default')}`", {})
            if not sql.startswith("INSERT"):
                # Like the HTTP interface, this function refuses a second statement.
                self.execute(f"SELECT formatQuery(unhex('{sql.encode().hex()}'))", {})
            return self.execute(sql, {name.removeprefix("param_"): value
                                      for name, value in fields.items()
                                      if name.startswith("param_")})


def _serve(engine: _Engine) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_POST(self) -> None:
            fields = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query, True))
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
            try:
                answer = engine.answer(fields, body)
                self.send_response(200)
            except QueryError as error:
                answer = f"{error}\n".encode()
                self.send_response(500)
                for code in re.findall(r"^Code: (\d+)", str(error)):
                    self.send_header("X-ClickHouse-Exception-Code", code)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        def log_message(self, format: str, *args: object) -> None:
            """Tests show the errors that matter."""

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        print(server.server_address[1], flush=True)
        server.serve_forever()


if __name__ == "__main__":
    # The server is killed in the end, and would leave this folder behind.
    SCRATCH.rmdir()
    _serve(_Engine(*sys.argv[1:]))
