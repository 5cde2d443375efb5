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

    def test_channels_get_their_events_without_the_controller(self):
        notify = {"slack": {"existingSecret": "chat", "key": "url"}}
        objects = render(OWN_VALUES / "halos-all-parts.yaml",
                         {"halo": {"notifyEvents": {"slack": ["requests", "budgets"]}},
                          "server": {"controller": {"enabled": False, "notify": notify}}})
        pods = json.dumps([pod_spec(one) for one in objects.values()
                           if one["kind"] == "Deployment"])
        self.assertIn('"--notify-slack-events=requests,budgets"', pods)
        self.assertIn('"--notify-slack-url-file=/secrets/notify-slack-url"', pods)
        self.assertNotIn("--notify-webhook-events", pods)
