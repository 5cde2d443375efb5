"""Colour, ages and progress on a real terminal."""

import datetime
import re

from user import ROOT, UserTest

BOLD, FAINT, RED, GREEN, YELLOW, END = (f"\x1b[{code}m" for code in (1, 2, 31, 32, 33, 0))
ERASE = "\r\x1b[K"


def from_now(**span):
    time = datetime.datetime.now(datetime.UTC) + datetime.timedelta(**span)
    return time.strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def without_colour(text):
    return re.sub(r"\x1b\[\d+m", "", text)


class TerminalTest(UserTest):
    def setUp(self):
        super().setUp()
        self.serve_answers()
        self.answer = [{"id": "a", "status": "pending", "createdAt": from_now(minutes=-5)},
                       {"id": "bb", "status": "approved", "createdAt": from_now(days=89.5)},
                       {"id": "c", "status": "denied", "createdAt": from_now(hours=-3)}]

    def test_a_table_has_bold_titles_ages_and_colour_and_stays_aligned(self):
        shown = self.on_terminal("halo requests")
        self.assertEqual(without_colour(shown), """\
REQUEST  STATUS    USER  KIND  ITEM  CREATED  DETAIL
a        pending   -     -     -     5m ago   -
bb       approved  -     -     -     in 89d   -
c        denied    -     -     -     3h ago   -
""")
        for part in (BOLD + "STATUS", YELLOW + "pending", GREEN + "approved", RED + "denied"):
            self.assertIn(part + END, shown)

    def test_fields_get_ages_too(self):
        self.answer = {"authoritative": True, "lastChange": from_now(days=-800)}
        self.assertIn(f"{BOLD}last change{END}    2y ago\n", self.on_terminal("halo scim status"))

    def test_a_pipe_no_color_and_a_dumb_terminal_get_plain_text(self):
        plain = self.piped("halo requests")
        self.assertIn(self.answer[0]["createdAt"][:19] + "Z", plain)
        for form in ("{} | cat", "NO_COLOR=1 {}", "TERM=dumb {}"):
            self.assertEqual(self.on_terminal(form.format("halo requests")), plain, form)
        for data in ("halo requests -o json", "halo requests -o yaml"):
            self.assertEqual(self.on_terminal(data), self.piped(data))

    def test_text_of_users_stays_text(self):
        time = "2026-01-01T10:00:00.5+02:00"
        self.answer = [{"user": "denied", "item": "\x1b[31mx", "justification": time}]
        row = self.on_terminal("halo requests").splitlines()[1]
        self.assertEqual(row.split(), ["-", "-", "denied", "-", "[31mx", "-", time])

    def test_an_error_is_red(self):
        self.assertTrue(self.on_terminal("halo kils").startswith(f"{RED}error:{END} `halo`"))
        self.assertNotIn("\x1b", self.on_terminal("halo kils 2>&1 | cat"))

    def test_standard_error_names_the_source_of_the_policy(self):
        self.answer = {"toggles": []}
        self.assertEqual(self.on_terminal("halo toggle list > /dev/null"),
                         f"{FAINT}reading the server {self.env['HALO_SERVER']}{END}\n")
        script = f"cd {ROOT}/tools/demo/policy; NO_COLOR=1 halo toggle list > /dev/null"
        self.assertEqual(self.on_terminal(script), "reading the policy in the current directory\n")
        self.assertEqual(self.piped("halo toggle list"), "no toggles\n")

    def test_long_work_shows_progress_and_erases_it(self):
        self.piped(f"tar xzf {ROOT}/tests/released/cd2696b/files.tar.gz")
        for words in ("journal verify", "audit verify", "replay", "backup copy",
                      "journal export --stream audit --file copy"):
            with self.subTest(words):
                script = f"rm -f copy; halo {words} --data-dir data"
                plain = self.piped(script)
                *progress, result = self.on_terminal(script).split(ERASE)
                self.assertRegex("".join(progress), r"ing .*( \d+| \.\.\.)$")
                self.assertEqual(without_colour(result), plain)
                self.assertEqual(self.on_terminal("export NO_COLOR=1; " + script), plain)
