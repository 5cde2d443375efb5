"""Calls every route with every kind of credential, and compares with route_table.py."""

import contextlib
import unittest

import route_table
from callers import admitted_callers, members, released_callers, served_routes, tokens_with_grants
from team_server import TeamServer


class RouteRightsTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.server = TeamServer(cls.enterClassContext(contextlib.ExitStack()))
        served = served_routes(cls.server)
        cls.files = [route for route in served if route.startswith("GET /console/")]
        cls.routes = [route for route in served if route not in cls.files]

    def test_each_route_has_one_row_and_each_row_a_route(self):
        self.assertCountEqual(self.routes, [route for route, _ in route_table.rows()],
                              "the server is first, and tests/rights/route_table.py second")

    def test_each_route_admits_the_callers_of_its_row_and_no_others(self):
        callers = released_callers(self.server) | tokens_with_grants(self.server) | members()
        self.assertEqual(set(callers), route_table.EVERYBODY)
        expected = dict(route_table.rows())
        admitted = admitted_callers(self.server, expected, callers)
        self.assertEqual([f"{route} {'admits' if name in names else 'refuses'} {name}"
                          for route, names in admitted.items()
                          for name in sorted(names ^ expected[route])], [])

    def test_the_probes_and_the_files_of_the_console_need_no_credential(self):
        for route in ["GET /healthz", "GET /readyz", "GET /readyz/reads", *self.files]:
            self.assertEqual(self.server.send(*route.split(), "", {})[0], 200, route)
