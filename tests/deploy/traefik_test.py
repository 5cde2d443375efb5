"""The real Traefik with its recipe from deploy/examples."""

import os
import unittest

from builds import ROOT, run
from chart_tools import tool


class TraefikTest(unittest.TestCase):
    def test_recipe_enforces_halos_answers(self):
        server = os.environ["HALO_BUILT_PROGRAMS"].split(":")[0]
        # The checks are those of nginx's recipe. They load no npm package.
        run("env", f"SERVER={server}", f"PACKAGES={ROOT}", "node",
            ROOT / "tests/outside/enforcing/traefik.mjs", tool("traefik=3.7", "traefik"))
