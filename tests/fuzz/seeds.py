"""Writes the first inputs of a fuzz target: its seeds and its findings.

usage: seeds.py TARGET DIRECTORY

Most seeds are made from the string literals of the parser's tests and from the stores of released
versions, so that they are written down once.
"""

import io
import json
import pathlib
import re
import struct
import sys
import tarfile
import urllib.parse
from collections.abc import Callable, Iterable, Iterator

TESTS = pathlib.Path(__file__).resolve().parents[1]
SEPARATOR = b"\n====\n"
MAX_LITERAL_BYTES = 2000

STRING = rb'R"(?P<mark>\w*)\((?P<raw>.*?)\)(?P=mark)"|"(?P<plain>(?:[^"\\\n]|\\.)*)"'
TOKEN = re.compile(STRING + rb"|//[^\n]*|#include[^\n]*|'(?:[^'\\\n]|\\.)'|[^\s\"'R/#]+|\S",
                   re.DOTALL)
ESCAPE = re.compile(rb"\\(x[0-9a-fA-F]{1,2}|[0-7]{1,3}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|.)")

Seeds = Iterable[bytes]


def unescape(match: re.Match[bytes]) -> bytes:
    character = match[0].decode("unicode_escape")
    return character.encode("utf-8" if match[1][:1] in b"uU" else "latin-1")


def literals(*patterns: str, having: bytes = b"") -> list[bytes]:
    """The string literals of C++ tests that match `having`. Adjacent ones count as one."""
    found = []
    for pattern in patterns:
        paths = sorted(TESTS.glob(pattern))
        if not paths:
            sys.exit(f"seeds.py: there is no tests/{pattern}")
        for path in paths:
            text = b""
            for token in TOKEN.finditer(path.read_bytes()):
                if token["raw"] is not None or token["plain"] is not None:
                    text += token["raw"] or ESCAPE.sub(unescape, token["plain"] or b"")
                elif text:
                    found.append(text)
                    text = b""
    return [text for text in found if len(text) <= MAX_LITERAL_BYTES and re.search(having, text)]


def join(*parts: bytes) -> bytes:
    return SEPARATOR.join(parts)


def pairs(texts: list[bytes]) -> Seeds:
    """Tests write an input's second part right behind its first."""
    return map(join, texts, texts[1:])


def archive(path: str) -> dict[str, bytes]:
    with tarfile.open(TESTS / path) as tar:
        return {pathlib.Path(member.name).name: file.read()
                for member in tar if (file := tar.extractfile(member))}


def released() -> dict[str, bytes]:
    return archive("released/2bb9295/files.tar.gz")


def number(data: io.BytesIO, size: int) -> int:
    return int.from_bytes(data.read(size), "little")


def frames(log: bytes) -> Iterator[bytes]:
    """The frames of a log of format 1."""
    at = 48
    while log[at:at + 8] == log[16:24]:
        size = int.from_bytes(log[at + 8:at + 12], "little")
        yield log[at:at + size]
        at += size


def released_rows() -> dict[int, list[tuple[bytes, bytes]]]:
    """Each stream's rows: a byte of flags with the key, and the payload."""
    rows: dict[int, list[tuple[bytes, bytes]]] = {}
    for frame in frames(released()["journal-0000000000000001"]):
        data = io.BytesIO(frame[32:])
        count = number(data, 4)
        data.read(16 if frame[12] == 3 else 0)
        for _ in range(count):
            stream = struct.unpack("<16xI16x", data.read(36))[0]
            key = data.read(number(data, 4))
            flags = data.read(18)[8:9]
            rows.setdefault(stream, []).append((flags + key, data.read(number(data, 4))))
    return rows


def snapshot_blocks() -> Iterator[tuple[bytes, int, list[bytes]]]:
    """Each block of the released snapshots: its stream's header, the stream and its parts."""
    for name, snapshot in released().items():
        if name.startswith("snapshot-") and name.endswith("32"):
            data = io.BytesIO(snapshot[12:])
            count = number(data, 4)
            data.read(8)
            headers = {header[0]: header for header in [data.read(48) for _ in range(count)]}
            while data.read(8) and (stream := number(data, 4)):
                count = number(data, 4)
                data.read(4)
                yield headers[stream], stream, [data.read(number(data, 4)) for _ in range(count)]


def snapshot_file() -> Seeds:
    for header, stream, parts in snapshot_blocks():
        body = b"".join(struct.pack("<I", len(part[:20])) + part[:20] for part in parts[:3])
        yield (b"HALOSNAP" + struct.pack("<IIQ", 1, 1, 50) + header + bytes(8)
               + struct.pack("<III", stream, len(parts[:3]), len(body)) + body + bytes(28))


def records() -> Seeds:
    for stream, rows in released_rows().items():
        for first in range(0, len(rows), 2):
            yield join(bytes([stream]), *[part for row in rows[first:first + 2] for part in row])


def format1() -> Seeds:
    files = archive("engine/sqlite/format1.tar.gz")
    logs = [files[name] for name in sorted(files) if name.startswith("journal-")]
    state = files["state-0000000000000002"]
    yield join(files["streams"], files["floors"], files["head"][:48], state, *logs)
    # With a head that acknowledges nothing, the journal may end anywhere.
    head = files["head"][:24] + bytes(24)
    yield join(files["streams"], files["floors"], head, state, logs[0])
    files = released()
    log, state = files["journal-0000000000000001"], files["state-0000000000000001"]
    yield join(files["streams"], b"", head, state[:48] + next(frames(state)),
               log[:48] + next(frames(log)))


def policy() -> Seeds:
    root = (TESTS / "control_plane/halos.yaml").read_bytes()
    yield join(root, (TESTS / "control_plane/policy.yaml").read_bytes())
    documents = (TESTS / "console/policy/documents.yaml").read_bytes()
    yield join((TESTS / "console/policy/halos.yaml").read_bytes(), documents)
    yield from (join(root, document) for document in documents.split(b"---\n"))
    for fields in literals("api/policy/*_test.cc", having=rb"^\w+: "):
        yield b"org: acme\n" + fields
        yield join(b"org: acme", b"{apiVersion: halos.dev/v1, name: a, kind: Profile, %s}" % fields)


def yaml_edit() -> Seeds:
    texts = literals("control_plane/requests/yaml_edit_test.cc")
    return [join(b"kind: Ring\nname: r\n" + text, path, change)
            for text, path, change in zip(texts, texts[1:], texts[2:]) if change[:1] in b"=+-"]


def openapi() -> Seeds:
    head = b"openapi: 3.0.3\ninfo: {title: T, version: '1'}\npaths: {}\n"
    for text in literals("api/spec_schema/yaml*_test.cc", "api/spec_schema/openapi*_test.cc"):
        yield from (text, head + text, head + b"components:\n schemas:\n  S:\n   " + text)


def scim_filter() -> Seeds:
    for query in literals("control_plane/scim/protocol_test.cc", having=rb"%22"):
        yield urllib.parse.unquote_plus(query.decode().split("filter=")[-1]).encode()


def token() -> Seeds:
    texts = literals("api/identity/token*_test.cc", "api/identity/keys_test.cc")
    claims = b'{"iss":"https://a.example","sub":"Alice","aud":["halo"],"nbf":1,"exp":2000}'
    for text in texts:
        keys = text if b'"keys"' in text else b'{"keys":[%s]}' % text
        if b'"kty"' in text:
            yield join(b'{"alg":"ES256"}', claims, keys)
        else:
            yield join(b'{"alg":"EdDSA"}', text) if b'"iss"' in text else join(text, claims)


def cookie() -> Seeds:
    yield b'{"s":"alice@example.com","g":["eng"],"i":"k","t":1,"e":4102444800,"r":2,"o":"m"}'
    yield b'{"st":"state","n":"nonce","v":"verifier","e":4102444800}'
    yield b"a=b; halo_session=e30.e30"


def cursors() -> Seeds:
    yield struct.pack("<QIQQ", 7, 3, 5, 1 << 63)
    yield struct.pack("<BBBQI1sBBQII1s", 1, 1, 0, 0, 1, b"a", 0x85, 0, 9, 0, 1, b"i")


def postgres_url() -> Seeds:
    for url in literals("engine/postgres/client/address_test.cc", having=rb"://|="):
        yield from (url, join(b"postgresql://halo:", b"@" + url.split(b"//")[-1].split(b"@")[-1]))


def tar() -> Seeds:
    manifest = json.dumps({"experiments": [{"name": "e", "variants": [{"name": "v"}]}]}).encode()
    for text in [manifest, *literals("control_plane/releases/bundle_test.cc", having=rb"^[{[]")]:
        member = tarfile.TarInfo("manifest.json")
        member.size = len(text)
        yield tarfile.TarInfo("first").tobuf() + member.tobuf() + text


def audit_lines() -> list[bytes]:
    """The target fills in the hashes."""
    return [re.sub(rb'"prev":"\w+"', b'"prev":"-"', payload) for _, payload in released_rows()[1]]


def halos_files() -> Seeds:
    texts = literals("control_plane/import/fixture.cc")
    values = {name: texts[texts.index(b"2026-10-20T08:00:00Z") + i]
              for i, name in enumerate([b"$T", b"$D", b"$H"])}
    files = [join(name, re.sub(rb"\$[TDH]", lambda match: values[match[0]], text))
             for name, text in zip(texts, texts[1:]) if b".json" in name and text[:1] == b"{"]
    yield from files
    yield join(*files)
    entry = (b'{"seq":%d,"time":"2026-10-20T08:00:00Z","actor":"a","action":"b",'
             b'"prev":"-","hash":""}')
    yield join(b"audit.jsonl", entry % 1 + b"\n" + entry % 2)


def audit_file() -> Seeds:
    first, *others = audit_lines()
    yield b'{"stream":"audit","payload":"%s"}' % first.hex().encode()
    for line in others[::4]:
        yield first + b'\n{"event":' + line + b"}"


SEEDS: dict[str, Callable[[], Seeds]] = {
    "search": lambda: [join(text, b'{"a":{"b":"x"},"big":9007199254740993,"f":16384.5,"i":1}')
                       for text in literals("projections/search/*_test.cc", having=rb"\w [^ ]")],
    "cel": lambda: pairs(literals("projections/cel/*_test.cc")),
    "json": lambda: literals("engine/base/json/*_test.cc", "projections/search/json_scan_test.cc"),
    "numbers": lambda: pairs(literals("engine/base/json/*_test.cc", having=rb"^[-+.\deE]+$")),
    "times": lambda: literals("engine/base/clock_test.cc", "api/policy/validate_test.cc",
                              having=rb"^[-\d]"),
    "pattern": lambda: pairs(literals("api/spec_schema/pattern_test.cc")),
    "schema": lambda: pairs(literals("api/spec_schema/*_test.cc", having=rb'^[-\d{["]')),
    "openapi": openapi,
    "http": lambda: [*literals("api/http/transport_test.cc", having=rb"\r\n"),
                     *[b"GET /?a=%s HTTP/1.1\r\nHost: a\r\ntraceparent: %s\r\nX-Forwarded-For: %s"
                       b"\r\nAccept-Encoding: %s\r\n\r\n" % (text.split()[0], text, text, text)
                       for text in literals("api/http/gzip_test.cc", "api/http/trace_test.cc",
                                            "api/identity/trusted_proxies_test.cc",
                                            having=rb"^\S*[\d;]")]],
    "scim_filter": scim_filter,
    "scim_patch": lambda: [b'{"Operations":[%s]}' % text if b'"op"' in text else text
                           for text in literals("control_plane/scim/*.*", having=rb"^{")],
    "policy": policy,
    "policy_snapshot": lambda: literals("api/policy/snapshot_test.cc", having=rb"{"),
    "yaml_edit": yaml_edit,
    "token": token,
    "cookie": cookie,
    "cursors": cursors,
    "postgres_url": postgres_url,
    "snapshot_file": snapshot_file,
    "snapshot_state": lambda: [join(bytes([stream]), *parts[:4])
                               for _, stream, parts in snapshot_blocks()],
    "records": records,
    "format1": format1,
    "migration": lambda: [join(b"0001_init.sql", b"-- min-binary-schema: 1\n" + text)
                          for text in literals("engine/postgres/sql/migration_file_test.cc")],
    "tar": tar,
    "import": halos_files,
    "audit_file": audit_file,
}


def write(target: str, directory: pathlib.Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for index, seed in enumerate(dict.fromkeys(SEEDS[target]())):
        (directory / f"seed-{index}").write_bytes(seed)
    for finding in (TESTS / "fuzz/findings" / target).glob("*"):
        (directory / finding.name).write_bytes(finding.read_bytes())


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in SEEDS:
        sys.exit("usage: seeds.py TARGET DIRECTORY")
    write(sys.argv[1], pathlib.Path(sys.argv[2]))
