"""The README's command installs the library. ccache has its objects from the package's build."""

import pathlib
import re
import unittest

from builds import ROOT, SCRATCH, package, run, workshop


def block(page: str, language: str) -> str:
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", (ROOT / page).read_text())[0]


def files(folder: pathlib.Path) -> list[pathlib.Path]:
    return sorted(path.relative_to(folder) for path in folder.rglob("*") if path.is_file())


class LibraryTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.packaged = SCRATCH / "packaged-library"
        deb = package().with_name(package().name.replace("halo", "libhalo-engine-dev"))
        run("dpkg-deb", "--extract", deb, cls.packaged)
        command = re.findall(r"(?m)^\./dev library.*", (ROOT / "README.md").read_text())[0]
        with workshop() as source:
            run("env", f"DESTDIR={SCRATCH / 'library'}", "bash", "-c", command, cwd=source)
            cls.printed = run("./dev", "library", SCRATCH / "own", cwd=source)

    def test_it_installs_the_files_of_the_package(self):
        ours, theirs = SCRATCH / "library/usr/local", self.packaged / "usr"
        run("diff", "-r", ours / "include", theirs / "include")
        # Debian strips the archives, and has a place of its own for examples.
        run("diff", "-r", "--exclude=*.a", ours / "lib", theirs / "lib")
        self.assertEqual(files(ours / "lib"), files(theirs / "lib"))
        run("diff", "-r", ours / "share/doc/halo/examples",
            theirs / "share/doc/libhalo-engine-dev/examples")

    def test_the_printed_settings_let_cmake_build_the_ledger(self):
        folder = SCRATCH / "ledger"
        folder.mkdir()
        (folder / "ledger.cc").write_text(block("docs/library/embedding.md", "cpp"))
        (folder / "CMakeLists.txt").write_text(block("docs/library/embedding.md", "cmake"))
        settings = "".join(re.findall(r"export .*\n", self.printed))
        run("bash", "-ec", settings + "pkg-config --exists halo-engine-disk\n"
            "cmake -B build\ncmake --build build", cwd=folder)
        self.assertEqual(run(folder / "build/ledger", cwd=folder),
                         block("docs/library/embedding.md", "text"))
