#!/usr/bin/env python3
"""Writes a C++ header that holds files as they are.

usage: embed.py OUTPUT NAMESPACE FILE...
       embed.py OUTPUT NAMESPACE --tree FOLDER DEPFILE [PATTERN_TO_SKIP...]

The header defines NAMESPACE::EmbeddedFile and NAMESPACE::kEmbeddedFiles, in the order given.
The files of a tree are named by their paths in it, and dot files are left out.
"""

import pathlib
import sys

PLAIN = set(range(0x20, 0x7F)) - set(b'"\\?')
BYTES_A_LINE = 64


def literal(data):
    """`data` as adjacent string literals; octal escapes cannot run into what follows them."""
    lines = []
    for start in range(0, len(data), BYTES_A_LINE):
        piece = data[start:start + BYTES_A_LINE]
        lines.append('"' + ''.join(chr(b) if b in PLAIN else f'\\{b:03o}' for b in piece) + '"')
    return '\n     '.join(lines or ['""'])


def files_of_tree(output, folder, depfile, *skipped):
    """Also writes the depfile. It names the folders too, so that the build notices new files."""
    root = pathlib.Path(folder)
    paths = [path for path in sorted(root.rglob('*'))
             if not any(part.startswith('.') for part in path.relative_to(root).parts)
             and not any(path.match(pattern) for pattern in skipped)]
    escapes = str.maketrans({' ': '\\ ', '#': '\\#', '$': '$$'})
    inputs = ' '.join(str(path).translate(escapes) for path in [root, *paths])
    pathlib.Path(depfile).write_text(f'{output}: {inputs}\n')
    return [(path.relative_to(root).as_posix(), path) for path in paths if path.is_file()]


def main(output, namespace, arguments):
    if arguments[:1] == ['--tree']:
        files = files_of_tree(output, *arguments[1:])
    else:
        files = [(path.name, path) for path in map(pathlib.Path, arguments)]
    entries = []
    for name, path in files:
        data = path.read_bytes()
        entries.append(f'    {{{literal(name.encode())},\n'
                       f'     {{{literal(data)},\n     {len(data)}}}}},\n')
    pathlib.Path(output).write_text(
        '#pragma once\n\n#include <string_view>\n\n'
        f'namespace {namespace} {{\n\n'
        'struct EmbeddedFile {\n  std::string_view name;\n  std::string_view bytes;\n};\n\n'
        'inline constexpr EmbeddedFile kEmbeddedFiles[] = {\n'
        f'{"".join(entries)}'
        f'}};\n\n}}  // namespace {namespace}\n')


if __name__ == '__main__':
    main(sys.argv[1], sys.argv[2], sys.argv[3:])
