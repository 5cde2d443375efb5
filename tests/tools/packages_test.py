"""Which packages `./dev` chooses for a machine's apt sources."""

import os
import platform
import subprocess

from repository import ROOT, RepositoryTestCase


class PackagesTest(RepositoryTestCase):
    def build_packages(self, *suites):
        self.write("sources.list", "".join(f"deb file:{self.tree} {s} main\n" for s in suites))
        self.write("apt.conf", f'Dir::Etc "{self.tree}";\nDir::State "{self.tree}";\n')
        return subprocess.check_output(
            ["bash", "-euc", ". tools/packages.sh; build_packages"], cwd=ROOT, text=True,
            env={"PATH": os.defpath, "APT_CONFIG": self.tree / "apt.conf"}).split()

    def test_takes_clang_19_without_the_security_suite(self):
        self.assertIn("clang-19", self.build_packages("bookworm", "bookworm-updates"))

    def test_takes_clang_22_from_the_security_suite_only_on_debian_12(self):
        is_debian_12 = platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm"
        self.assertIn("clang-22" if is_debian_12 else "clang-19",
                      self.build_packages("bookworm", "bookworm-security"))
