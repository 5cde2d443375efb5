"""A runner judges a resource with its owner, children, targets, namesakes and other reports."""

import contextlib
import json
import unittest

from adapter_site import API, AdapterSite
from machine import until

RECORD = 'read -r input; printf "%s\\n" "$input" >>"{}-$HALO_ACTION"; '
SLOW_DELETE = """[ $HALO_ACTION = apply ] || until [ -e go ]; do sleep 0.02; done
                 echo {} $HALO_ACTION >>order"""


def references_to(record):
    return {"references": {"names": [{"id": record.split("/")[-1], "kind": "Record"}]}}


class RelativesTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))

    def token_for(self, *kinds):
        return self.site.new_token("dns", kinds=kinds)["token"]

    def inputs(self, name, at_least=1):
        return [json.loads(line) for line in self.site.lines(name, at_least)]

    def let_deletions_end(self, href):
        (self.site.root / "go").touch()
        until(lambda: self.site.call(href) is None, "the resource is removed")

    def certificate(self, name, record):
        return self.site.call(f"{API}/certificates", "POST", {
            "kind": "Certificate", "name": name, "spec": {}, "tenancy": {"team": "pay"},
            **references_to(record)})["href"]

    def test_a_new_resource_waits_for_the_teardown_of_its_namesake(self):
        site = self.site
        site.runner(SLOW_DELETE.format("zone"))
        old = site.create("www")
        site.report(old)
        site.call(old, "DELETE")
        new = site.create("www")
        self.assertIn(f"{old.split('/')[-1]}, goes first", site.message(new))
        self.assertEqual(site.message(site.create("www", team="web")), "")
        self.let_deletions_end(old)
        self.assertEqual([line.split()[1] for line in site.lines("order", 4)],
                         ["apply", "apply", "delete", "apply"])

    def test_children_are_namesakes_if_their_owners_are(self):
        site = self.site
        site.runner(SLOW_DELETE.format("record"), kind="Record")
        zone = site.create("shop")
        site.report(site.create("www", "Record", zone))
        site.call(zone, "DELETE")
        self.assertIn("goes first", site.message(site.create("www", "Record", site.create("shop"))))
        self.assertEqual(site.message(site.create("www", "Record", site.create("blog"))), "")

    def delete_zone_with_record(self, *flags):
        site = self.site
        site.runner(SLOW_DELETE.format("record"), kind="Record")
        site.runner("echo zone $HALO_ACTION >>order", *flags, token=self.token_for("Zone"))
        zone = site.create("shop")
        site.report(site.create("www", "Record", zone))
        site.report(zone)
        site.call(zone, "DELETE")
        conditions = {one["type"]: one for one in site.report(zone)["conditions"]}
        # A child's script may ask whether its owner is still there.
        self.assertEqual(conditions["Available"]["status"], "True")
        self.let_deletions_end(zone)
        return conditions["Finalized"].get("message", ""), site.lines("order")[2:]

    def test_an_owner_is_torn_down_after_its_children(self):
        self.assertEqual(self.delete_zone_with_record(), (
            "not yet: its children are deleted first", ["record delete", "zone delete"]))

    def test_a_flag_tears_an_owner_down_at_once(self):
        self.assertEqual(self.delete_zone_with_record("--ignore-children"),
                         ("", ["zone delete", "record delete"]))

    def test_the_input_has_the_relatives_that_the_token_may_read(self):
        site = self.site
        zone = site.create("shop", size="of-the-zone")
        record = site.create("www", "Record", zone, size="of-the-record")
        certificate = self.certificate("tls", record)
        for href in (zone, record, certificate):
            site.report_as("other", href, kind=site.call(href)["kind"])
        for kind in ("Record", "Certificate"):
            confined = site.runner(RECORD.format(kind), "--resync=10ms", kind=kind,
                                   token=self.token_for(kind))
            self.inputs(f"{kind}-apply")
            confined.terminate()
            confined.wait(60)
            site.runner(RECORD.format(f"all-{kind}"), "--resync=10ms", kind=kind)

        of_record = self.inputs("Record-apply")[0]
        of_certificate = self.inputs("Certificate-apply")[0]
        self.assertEqual(of_record["reports"]["other"]["data"], {"kind": "Record"})
        self.assertEqual((of_record["owner"], of_certificate["targets"]), (None, {"names": []}))
        self.assertNotIn("of-the-zone", str(of_record))
        self.assertNotIn("of-the-record", str(of_certificate))

        owner = self.inputs("all-Record-apply")[0]["owner"]
        self.assertEqual((owner["resource"]["name"], owner["reports"]["other"]["data"]),
                         ("shop", {"kind": "Zone"}))
        self.assertIsNone(owner["owner"])
        self.inputs("all-Certificate-apply")
        site.call(certificate, "DELETE")
        for action in ("apply", "delete"):
            given = self.inputs(f"all-Certificate-{action}")[0]
            self.assertTrue(record.endswith(given["resource"]["references"]["names"][0]["id"]))
            target, = given["targets"]["names"]
            self.assertEqual((target["resource"]["name"], target["reports"]["other"]["data"]),
                             ("www", {"kind": "Record"}))

    def test_the_input_has_no_target_of_another_tenant(self):
        site = self.site
        record = site.create("www", "Record", site.create("shop", team="web"), "web", size="of-web")
        # An admin who names no tenant may link those of two.
        site.call(site.create("tls", "Certificate"), "PATCH", references_to(record))
        site.runner(RECORD.format("tls"), kind="Certificate",
                    token=site.new_token("dns", tenant={"team": "pay"})["token"])
        self.assertEqual(self.inputs("tls-apply")[0]["targets"], {"names": []})

    def test_a_changed_report_of_another_adapter_ends_the_backoff(self):
        site = self.site
        zone = site.create("shop")
        record = site.create("www", "Record", zone)
        certificate = self.certificate("tls", record)
        for kind in ("Record", "Certificate"):
            site.runner(RECORD.format(kind) + "exit 75", "--backoff=1h", "--parallel=1", kind=kind)
        for href in (record, certificate):
            site.report(href)
        for count, href in enumerate((zone, record), 2):
            site.report_as("other", href, ip=count)
            self.inputs("Record-apply", count)
        until(lambda: '"other"' in site.lines("Certificate-apply")[-1],
              "the certificate has seen the report on its target")

        # A new time or message is no change, or two failing adapters would wake each other.
        site.report_as("other", record, message="again", ip=3)
        for name in ("later", "last"):
            site.report(site.create(name, "Record", zone))
        self.assertEqual([given["resource"]["name"] for given in self.inputs("Record-apply")],
                         ["www", "www", "www", "later", "last"])

    def test_new_data_of_a_relative_runs_a_success_again_also_under_a_successor(self):
        site = self.site
        record = site.create("www", "Record", site.create("shop"))
        site.report_as("other", record, ip=1)
        certificate = self.certificate("tls", record)
        script = r"""jq -r '"\(.resource.name) \(.targets.names[0].reports.other.data.ip)"' |
                     tee -a runs | jq -R '{copied: .}' """
        flags = "--backoff=1h", "--resync=1h", "--parallel=1"

        def stop(runner):
            runner.terminate()
            runner.wait(60)

        def has_reported_after(ip):
            digest = site.report(certificate)["metadata"]
            site.report_as("other", record, ip=ip)
            return lambda: site.report(certificate)["metadata"] != digest

        runner = site.runner(script, *flags, kind="Certificate")
        until(has_reported_after(2), "the second address is applied")
        stop(runner)
        is_applied = has_reported_after(3)
        runner = site.runner(script, *flags, kind="Certificate")
        until(is_applied, "the address that changed without a runner is applied")
        stop(runner)
        # Neither a successor nor a report with the same data repeats anything.
        site.runner(script, *flags, kind="Certificate")
        site.report_as("other", record, message="again", ip=3)
        for name in ("later", "last"):
            site.report(self.certificate(name, record))
        self.assertEqual(site.lines("runs"), ["tls 1", "tls 2", "tls 3", "later 3", "last 3"])
        until(has_reported_after(4), "the successor follows the target too")
        until(has_reported_after(5), "a change that cannot be an echo is not delayed")

    def test_two_adapters_that_answer_each_other_come_to_rest(self):
        site = self.site
        script = """jq -r .resource.name >>{0}; echo '{{"runs": '$(wc -l <{0})'}}'"""
        for adapter in ("provisioner", "down"):
            site.runner(script.format(adapter), "--backoff=1h", "--resync=1h", "--parallel=1",
                        kind="Database", adapter=adapter, token=site.new_token(adapter)["token"])
        # Each of these gives both runners a turn, in which they could run the first one again.
        for count, name in enumerate(("first", "db-2", "db-3", "db-4", "db-5", "db-6", "db-7"), 1):
            site.create(name, "Database")
            until(lambda count=count: all(len(set(site.lines(adapter))) == count
                                          for adapter in ("provisioner", "down")), "both have run")
        until(lambda: (site.lines("provisioner") + site.lines("down")).count("first") > 2,
              "one has answered the other")
        for adapter in ("provisioner", "down"):
            self.assertLessEqual(site.lines(adapter).count("first"), 2)
