"""The chart's values for pull requests."""

import json
import unittest

from chart_tools import OWN_VALUES, pod_spec, render


class ChartForgeTest(unittest.TestCase):
    def test_one_secret_serves_the_portal_and_the_controller(self):
        objects = render(OWN_VALUES / "halos-all-parts.yaml",
                         {"halo": {"forge": {"existingSecret": "bot", "kind": "gitea"}}})
        portal, = (json.loads(one["data"]["portal.json"]) for one in objects.values()
                   if "portal.json" in one.get("data", {}))
        self.assertEqual((portal["forge"], portal["forgeTokenFile"]),
                         ("gitea", "/secrets/forge-token"))
        pods = json.dumps([pod_spec(one) for one in objects.values()
                           if one["kind"] == "Deployment"])
        for part in "--forge=gitea", "--forge-token-file=/secrets/forge-token", "forge-token":
            self.assertIn(f'"{part}"', pods)
