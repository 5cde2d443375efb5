"""A kind's defaults reach the scripts, and its rules hold no new mistake."""

import contextlib
import json
import unittest

from adapter_site import OPERATOR, AdapterSite

RECORD = """jq -c '[env.HALO_ACTION, .resource.spec, .owner.resource.spec]' >>runs"""


class KindsTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))

    def define(self, kind, defaults, **more):
        properties = {name: {"default": value} for name, value in defaults.items()}
        self.site.call(f"/api/v1/kinds/{kind}?confirm=All", "PUT", {
            "kind": kind, "plural": f"{kind.lower()}s", **more,
            "schema": {"type": "object", "properties": properties, "required": [*defaults]}})

    def test_a_script_gets_the_defaults_that_the_kinds_have_now(self):
        site, child = self.site, {"parent_kind": "Host", "required_adapters": ["dns"]}
        self.define("Host", {})
        self.define("Disk", {"size": 1}, **child)
        disk = site.create("disk", "Disk", site.create("host", "Host"))
        self.define("Disk", {"size": 2, "tier": "small"}, **child)
        site.runner(RECORD, "--parallel=1", kind="Disk")
        site.report(disk)
        self.assertEqual(site.call(disk)["spec"], {"size": 1})
        self.define("Host", {"rack": 7})
        self.define("Disk", {"size": 2, "tier": "large"}, **child)
        site.call(disk, "DELETE")
        self.assertEqual([*map(json.loads, site.lines("runs", 2))],
                         [["apply", {"size": 1, "tier": "small"}, {}],
                          ["delete", {"size": 1, "tier": "large"}, {"rack": 7}]])

    def test_a_mistake_in_a_rule_may_stay_but_none_may_be_added(self):
        site = self.site
        kind = {"kind": "Pool", "plural": "pools"}

        def schema(**rules):
            return {"type": "object", "properties": {
                name: {"type": "integer", "x-kubernetes-validations": [{"rule": rule}]}
                for name, rule in rules.items()}}

        def restart():
            site.replicas[0].terminate()
            site.replicas[0].wait(60)
            site.replicas[0] = site.serve(site.ports[0])

        def apply(**rules):
            (site.root / "kind.json").write_text(json.dumps({**kind, "schema": schema(**rules)}))
            process = site.client([site.halo, "kinds", "apply", "--adopt", "--yes", "-f",
                                   "kind.json"], token=OPERATOR)
            return f"{process.wait(60)} {site.log(process)}"

        wrong = "self != '0'"
        (site.root / "api.json").write_text(json.dumps({
            "openapi": "3.0.0", "info": {"title": "Pools", "version": "1"}, "paths": {},
            "components": {"schemas": {"PoolSpec": schema(size=wrong)}}}))
        (site.root / "config.yaml").write_text(json.dumps({
            "entities": [{**kind, "spec_schema_name": "PoolSpec", "schema_rules": True}],
            "server": {"openapi_schema_path": "api.json"}}))
        restart()
        self.assertIn("with a literal of type string", site.log(site.replicas[0]))
        self.assertRegex(apply(size=wrong), "(?s)^0 warning: .*literal.*Pool adopted")
        restart()
        self.assertRegex(apply(size=wrong), "(?s)^0 warning: .*literal.*Pool unchanged")
        self.assertRegex(apply(size=wrong, spare="self > 0"), "(?s)^0 .*Pool changed")
        self.assertRegex(apply(size="self != '1'"), "(?s)^1 .*size: the rule `self != '1'` compar")
        self.assertRegex(apply(size=wrong, spare=wrong), "(?s)^1 .*spare: the rule")
        self.assertRegex(apply(size="self != 0"), "(?s)^0 .*Pool changed")
        self.assertRegex(apply(size=wrong), "^1 ")
