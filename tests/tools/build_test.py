"""What `./dev` compiles and installs, and when a warning stops it, in a tiny project."""

import json
import os
import re
import subprocess

from repository import ROOT, RepositoryTestCase


class BuildTest(RepositoryTestCase):
    def setUp(self):
        super().setUp()
        self.copy("dev", "meson_options.txt", "tools/compile-unit", "tools/compile_commands.py",
                  "tools/packages.sh", "tools/private-postgres.sh")
        project = re.search(r"(?ms)^project\(.*?\)$", (ROOT / "meson.build").read_text())[0]
        self.project = project + "\n"
        self.write("meson.build", self.project + "executable('sum', 'a.cc', 'b.cc', 'main.cc')")
        self.write("a.h", "constexpr int kA = 1;\n")
        self.write("b.h", "constexpr int kB = 10;\n")
        self.edit_a("kA")
        self.write("b.cc", '#include "b.h"\nint B() { return kB; }\n')
        self.write("main.cc", "int A();\nint B();\nint main() { return A() + B(); }\n")
        # ccache starts the compiler through this script, unless it has the result.
        self.write("log", '#!/bin/bash\n[[ " $*" =~ \\ (sum.p/[^\\ ]*.cpp)( |$) ]] &&\n'
                          '  cat "${BASH_REMATCH[1]}" >>compiled\nexec "$@"\n')
        (self.tree / "log").chmod(0o755)
        self.commit()

    def edit_a(self, value, before=""):
        self.write("a.cc", f'#include "a.h"\n{before}\nint A() {{ return {value}; }}\n')

    def build(self, *kind, code=0, **settings):
        """Returns the sources that the compiler read."""
        self.write("build/compiled", "")
        done = subprocess.run([self.tree / "dev", "build", *kind], env={
            "PATH": os.defpath, "CCACHE_DIR": self.tree / "build-cache",
            "CCACHE_PREFIX": self.tree / "log", **settings}, capture_output=True, text=True)
        self.output = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, self.output)
        return re.findall(r"(\w+)\.cc", (self.tree / "build/compiled").read_text())

    def sum(self):
        return subprocess.run([self.tree / "build/sum"]).returncode

    def test_second_edit_compiles_only_its_source_and_headers_still_count(self):
        self.assertEqual((self.build(), self.sum()), (["a", "b", "main"], 11))
        self.edit_a("kA + 1")
        self.assertEqual((self.build(), self.sum()), (["a", "b", "main"], 12))
        self.edit_a("kA + 2")
        self.assertEqual((self.build(), self.sum()), (["a"], 13))
        self.build()
        self.assertIn("no work to do", self.output)
        self.write("a.h", "constexpr int kA = 2;\n")
        self.assertEqual((self.build(), self.sum()), (["a"], 14))
        self.write("b.h", "constexpr int kB = 20;\n")
        self.assertEqual((self.build(), self.sum()), (["b", "main"], 24))
        self.edit_a("missing")
        self.build(code=1)
        self.assertIn("a.cc:3", self.output)

    def test_library_is_built_once_for_every_prefix(self):
        self.write("meson.build", self.project + """
assert(not get_option('server'))
executable('sum', 'a.cc', 'b.cc', 'main.cc', install: true)
""")

        def library(*prefix, **settings):
            return subprocess.run(
                [self.tree / "dev", "library", *prefix], cwd=self.tree / "build", text=True,
                env={"PATH": os.environ["PATH"], "CCACHE_DIR": self.tree / "build-cache",
                     **settings}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        (self.tree / "build").mkdir(exist_ok=True)
        self.assertIn(f"export CMAKE_PREFIX_PATH={self.tree}/build/my\\ own\n",
                      library("my own").stdout)
        self.assertEqual(subprocess.run([self.tree / "build/my own/bin/sum"]).returncode, 11)

        printed = library(DESTDIR="staged").stdout
        self.assertIn("no work to do", printed)
        self.assertNotIn("export", printed)
        self.assertTrue((self.tree / "build/staged/usr/local/bin/sum").exists())

        self.assertIn("a.cc is not a folder", library("../a.cc/below").stdout)
        for wrong in ["--prefix=x"], [""], ["a", "b"]:
            self.assertEqual(library(*wrong, DESTDIR="staged").returncode, 2)

    def test_precompiled_header_leaves_nothing_to_build(self):
        self.write("meson.build", self.project + """
header = custom_target(input: 'all.h', output: 'all.pch', command: [
  meson.get_compiler('cpp').cmd_array(), '-Xclang', '-fno-pch-timestamp', '-std=c++20', '-x',
  'c++-header', '-c', '@INPUT@', '-o', '@OUTPUT@'])
executable('sum', 'a.cc', 'b.cc', 'main.cc', header, cpp_args: ['-include-pch', 'all.pch'])
""")
        self.write("all.h", '#include "c.h"\n')
        self.write("c.h", "constexpr int kC = 100;\n")
        self.edit_a("kC")
        self.build()
        self.build()
        self.assertIn("no work to do", self.output)
        self.assertEqual(self.sum(), 110)

    def test_source_that_borrows_an_include_compiles_with_its_unit(self):
        self.write("b.cc", "int B() { return kA; }\n")
        self.build()
        self.assertRegex(self.output, r"whole unit was compiled.*\n.*b.cc:1.*kA")
        self.assertEqual(self.sum(), 2)

    def test_whole_units_show_a_name_that_two_sources_define(self):
        self.edit_a("kA + kB", before="constexpr int kB = 5;")
        self.build()
        self.build(code=1, DEV_WHOLE_UNITS="1")
        self.assertIn("redefinition", self.output)

    def test_warning_is_an_error_only_on_request(self):
        self.edit_a("kA", before="static void Unused() {}")
        self.build(code=1, DEV_WERROR="1")
        self.assertIn("unused-function", self.output)
        self.build()
        self.build(code=1, DEV_WERROR="1")
        self.build("--release")
        self.assertIn("unused-function", self.output)

    def test_tests_inherit_only_the_variables_that_are_meant_for_them(self):
        self.write("tests/programs.py", "")
        self.write("tests/run_tests.py", "import os\nprint(*sorted(name for name in os.environ "
                                         "if name.startswith(('HALO_', 'HYPERFLEET_'))))")
        names = ["HALO_SEED", "HALO_TEST_DATA", "HALO_TOKEN", "HALO_TYPO", "HYPERFLEET_CONFIG"]
        done = subprocess.run([self.tree / "dev", "test", "unit"], capture_output=True, text=True,
                              env={"PATH": os.environ["PATH"], **dict.fromkeys(names, "1")})
        self.assertEqual(done.stdout.splitlines()[-1], "HALO_SEED HALO_TEST_DATA")
        self.assertIn("of your shell: HALO_TOKEN HALO_TYPO HYPERFLEET_CONFIG\n", done.stderr)

    def test_run_starts_the_server_with_all_its_guards(self):
        self.write("meson.build", self.project + "subdir('api/main')")
        self.write("api/main/meson.build",
                   "executable('halo-server', 'main.cc', include_directories: '../..')")
        self.write("api/main/main.cc", "#include <cstdio>\n#include <cstdlib>\n"
                   'int main() { std::puts(std::getenv("HALO_MUTANT") ? "mutant" : "whole"); }\n')
        done = subprocess.run([self.tree / "dev", "run"], capture_output=True, text=True,
                              env={"PATH": os.defpath, "HALO_MUTANT": "jwt.signature"})
        self.assertEqual(done.stdout.splitlines()[-1], "whole", done.stderr)

    def test_each_source_has_a_command_that_compiles_it_alone(self):
        self.write("tests/of_another_build.cc", '#include "a.h"\n')
        self.build()
        self.write("meson.build", (self.tree / "meson.build").read_text() + "\n# A change.\n")
        self.build()
        entries = json.loads((self.tree / "build/compile_commands.json").read_text())
        self.assertEqual([os.path.relpath(entry["file"], self.tree) for entry in entries],
                         ["a.cc", "b.cc", "main.cc", "tests/of_another_build.cc"])
        for entry in entries:
            self.assertRegex(entry["arguments"][0], r"^clang\+\+")
            subprocess.run([*entry["arguments"], "-fsyntax-only"], cwd=entry["directory"],
                           check=True)

    def test_thread_sanitizer_runs_two_programs_at_once_unless_told_otherwise(self):
        self.write("tests/programs.py", "")
        self.write("tests/run_tests.py", "import os\nprint(os.environ['HALO_TEST_PARALLEL'])")
        for settings, expected in ({}, "2"), ({"HALO_TEST_PARALLEL": "6"}, "6"):
            output = subprocess.check_output(
                [self.tree / "dev", "test", "--tsan", "servers"],
                env={"PATH": os.environ["PATH"], **settings}, text=True)
            self.assertEqual(output.splitlines()[-1], expected)
