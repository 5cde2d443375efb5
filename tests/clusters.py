"""Keeps the Postgres clusters of a run in memory, where the machine has room for them.

A run makes and removes thousands of databases, and each has hundreds of files.
"""

import contextlib
import os
import pathlib
import shutil
import tempfile

MEMORY = "/dev/shm"
# A cluster keeps its databases until its program ends, and the largest grow to about 3 GiB.
ROOM_PER_JOB = 3 << 30
MIN_ROOM = 6 << 30


def has_room(jobs: int) -> bool:
    return (os.access(MEMORY, os.W_OK)
            and shutil.disk_usage(MEMORY).free >= max(MIN_ROOM, jobs * ROOM_PER_JOB))


def keep_in_memory(cleanup: contextlib.ExitStack, jobs: int) -> None:
    """Points HALO_TEST_CLUSTERS at a folder that lasts until the cleanup, unless it is set."""
    if "HALO_TEST_CLUSTERS" in os.environ or not has_room(jobs):
        return
    folder = pathlib.Path(tempfile.mkdtemp(prefix="halo.", dir=MEMORY))
    cleanup.callback(shutil.rmtree, folder, ignore_errors=True)
    # If this process is killed, support::PrivateDirectory finds the folder by this file.
    (folder / "owner").write_text(f"{os.getpid()}\n")
    # Under root, the servers run as another user.
    folder.chmod(0o711)
    os.environ["HALO_TEST_CLUSTERS"] = str(folder)
