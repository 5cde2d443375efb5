"""The chart's values for the SQL mirror."""

import json
import unittest

from chart_tools import OWN_VALUES, Refused, pod_spec, render

ON_VOLUME = OWN_VALUES / "halos-all-parts.yaml"
MIRROR = {"mirror": {"existingSecret": "reports"}}


class ChartMirrorTest(unittest.TestCase):
    def test_the_secret_becomes_a_file_and_the_database_may_be_reached(self):
        self.assertNotIn("mirror-url", json.dumps(render(ON_VOLUME)))
        objects = render(ON_VOLUME, {
            "halo": MIRROR, "server": {"database": {"insecureTLS": True}},
            "networkPolicy": {"databaseEgress": {"to": [{"ipBlock": {"cidr": "10.88.0.0/24"}}]}}})
        pods = json.dumps([pod_spec(one) for one in objects.values()
                           if one["kind"] == "Deployment"])
        self.assertIn('"--mirror-url-file=/secrets/mirror-url"', pods)
        self.assertIn('"--database-insecure-tls', pods)
        self.assertIn('"name": "reports"', pods)
        self.assertIn("10.88.0.0/24", json.dumps(
            [one for name, one in objects.items()
             if one["kind"] == "NetworkPolicy" and name.endswith("-server")]))

    def test_a_store_in_memory_is_refused(self):
        with self.assertRaisesRegex(Refused, "halo.mirror must survive a restart"):
            render(ON_VOLUME, {"halo": MIRROR, "server": {"persistence": {"enabled": False}}})
