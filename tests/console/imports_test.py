"""The console's modules import each other in one direction (docs/internals/console.md)."""

import graphlib
import pathlib
import posixpath
import re
import unittest

WEB = pathlib.Path(__file__).resolve().parents[2] / "api/console/web"
# A module may import from its own layer, and from those after it.
LAYERS = ["main.js", "frame", "pages", "shared", "ui", "lib"]
# It matches static and dynamic imports, exports from another module, and types in JSDoc comments.
IMPORT = re.compile(r"""(?:\bfrom|\bimport\s*\(?)\s*['"](\.\.?/[^'"]+)['"]""")


def read_imports():
    """Maps each module to the modules that it imports."""
    modules = sorted(path.relative_to(WEB) for path in WEB.rglob("*.js"))
    return {str(module): [posixpath.normpath(module.parent / target)
                          for target in IMPORT.findall((WEB / module).read_text())]
            for module in modules}


def layer_of(module):
    return LAYERS.index(module.split("/")[0])


class ConsoleImportsTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.imports = read_imports()

    def test_no_imports_form_a_circle(self):
        try:
            graphlib.TopologicalSorter(self.imports).prepare()
        except graphlib.CycleError as error:
            self.fail(" imports ".join(reversed(error.args[1])))

    def test_no_import_points_up_the_folders(self):
        self.assertEqual([f"{module} imports {target}" for module, targets in self.imports.items()
                          for target in targets if layer_of(target) < layer_of(module)], [])

    def test_every_module_but_the_entry_is_imported(self):
        imported = set().union(*self.imports.values())
        self.assertEqual(imported, set(self.imports) - {"main.js"})

    def test_every_import_names_its_file_literally(self):
        """The other tests cannot follow an address that is computed or absolute."""
        hidden = re.compile(r"""\bimport\s*\((?!\s*'\.[^']*'\s*\))|\b(?:from|import) '/""")
        self.assertEqual([module for module in self.imports
                          if hidden.search((WEB / module).read_text())], [])

    def test_every_route_has_a_module(self):
        paths = re.findall(r"\bpath: '([^']*)'", (WEB / "lib/routes.js").read_text())
        lists, _, details = (WEB / "pages/index.js").read_text().partition("const DETAILS")
        entry = re.compile(r"^  '?([\w-]*)'?: \(\) => import", re.MULTILINE)
        self.assertIn("resources", paths)
        self.assertCountEqual(entry.findall(lists), paths)
        self.assertLessEqual(set(entry.findall(details)), set(paths))
