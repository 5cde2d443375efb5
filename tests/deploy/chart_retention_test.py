"""The chart's values for retention."""

import json
import unittest

from chart_tools import OWN_VALUES, pod_spec, render


class ChartRetentionTest(unittest.TestCase):
    def test_only_the_values_that_are_set_become_flags(self):
        retention = {"fleetReports": "90d", "audit": "9528h", "retiredSinks": ["a", "b"]}
        objects = render(OWN_VALUES / "halos-all-parts.yaml", {"halo": {"retention": retention}})
        pods = json.dumps([pod_spec(one) for one in objects.values()
                           if one["kind"] == "Deployment"])
        for flag in "fleet-reports=90d", "audit=9528h", "retired-sinks=a,b":
            self.assertIn(f'"--retention-{flag}"', pods)
        self.assertNotIn("--retention-devices", pods)
