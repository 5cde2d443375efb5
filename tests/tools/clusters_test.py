"""Where a run of the tests keeps its Postgres clusters."""

import contextlib
import os
import pathlib
import shutil
import tempfile
import unittest
from unittest import mock

import clusters


class ClustersTest(unittest.TestCase):
    def setUp(self):
        self.memory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch("clusters.MEMORY", str(self.memory)))
        self.enterContext(mock.patch.dict(os.environ))
        os.environ.pop("HALO_TEST_CLUSTERS", None)
        self.cleanup = self.enterContext(contextlib.ExitStack())

    def choose(self, free, jobs=4):
        usage = shutil.disk_usage(self.memory)._replace(free=free)
        with mock.patch("shutil.disk_usage", return_value=usage):
            clusters.keep_in_memory(self.cleanup, jobs)
        return os.environ.get("HALO_TEST_CLUSTERS")

    def test_folder_in_memory_goes_with_what_a_killed_test_has_left(self):
        folder = pathlib.Path(self.choose(free=12 << 30))
        self.assertEqual(folder.parent, self.memory)
        (folder / "halo.cluster").mkdir()
        self.cleanup.close()
        self.assertEqual(list(self.memory.iterdir()), [])

    def test_small_or_missing_memory_is_not_used(self):
        self.assertIsNone(self.choose(free=64 << 20, jobs=1))
        self.assertIsNone(self.choose(free=12 << 30, jobs=5))
        with mock.patch("clusters.MEMORY", str(self.memory / "missing")):
            self.assertIsNone(self.choose(free=12 << 30))

    def test_chosen_folder_is_kept(self):
        os.environ["HALO_TEST_CLUSTERS"] = "/var/tmp"
        self.assertEqual(self.choose(free=12 << 30), "/var/tmp")
