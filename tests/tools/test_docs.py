"""The manual is current and has no dead link; tools/docs notices, in a scratch tree, if not."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]


def docs(tree, *options):
    done = subprocess.run([sys.executable, tree / "tools/docs", *options], check=False, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


class Manual(unittest.TestCase):
    def test_references_are_current_and_links_lead_somewhere(self):
        self.assertEqual(docs(TREE, "--check"), (0, ""))


class Scratch(unittest.TestCase):
    def setUp(self):
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("applets/lib", "applets/stack"):
            shutil.copytree(TREE / folder, self.tree / folder)
        (self.tree / "include").symlink_to(TREE / "include")
        self.write("tools/docs", (TREE / "tools/docs").read_text())
        pages = {"labels": "labels", "routes": "load-balancer", "compose": "compose-files",
                 "needs": "placement", "classes": "classes", "driver_opts": "options",
                 "health_rules": "health", "node_problems": "problems"}
        for name, page in pages.items():
            self.write(f"docs/reference/{page}.md",
                       f"# It's `{name}`\n## All settings\n"
                       f"<!-- tools/docs: {name.replace('routes', 'routes *')} -->\n"
                       "<!-- end -->\nThe end.\n")
        for table in ("health_rules.c", "problem_kinds.c"):  # their links lead to the real manual
            path = f"applets/lib/model/{table}"
            self.write(path, self.read(path).replace("](", "] ("))
        self.write("docs/reference/containers.md", "# All options\n")
        self.write("docs/reference/projects.md", "# Lifecycle hooks\n")
        listed = (*pages.values(), "containers", "projects")
        self.write("docs/README.md", "".join(f"[a](reference/{page}.md)\n" for page in listed))

    def write(self, path, text):
        (self.tree / path).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / path).write_text(text)

    def read(self, path):
        return (self.tree / path).read_text()

    def add_row(self, path, array, row):
        self.write(path, self.read(path).replace(f"{array}[] = {{", f"{array}[] = {{ {row},"))

    def test_a_new_row_makes_its_page_stale_until_it_is_written(self):
        self.assertEqual(docs(self.tree), (0, ""))
        self.add_row("applets/lib/model/settings.c", "settings_table",
                     '{ SETTING("swarmbox.new", NODE, DURATION, zone), .min = SECOND_NS,'
                     '.usual = 90 * SECOND_NS, .help = "One, " "two" }')
        self.add_row("applets/stack/load/ports.c", "port_keys",
                     '{ "aa ab", NULL, 0, KEY_HARMLESS }')
        self.assertEqual(docs(self.tree, "--check"),
                         (1, "give the key aa of `ports[]` a class in needs.c\n"))
        self.add_row("applets/lib/flags/needs.c", "needs_rows",
                     'NEEDS_ROW("ports", "aa ab", HOST, NULL, "Like {LOCAL_LOGS}.")')
        self.write("applets/lib/routes/route.c", self.read("applets/lib/routes/route.c").replace(
            'FLAG, NULL, "true"', 'FLAG, NULL, "maybe"'))
        status, said = docs(self.tree, "--check")
        self.assertEqual((status, said.count("stale: run tools/docs")), (1, 5))
        self.assertNotIn("swarmbox.new", self.read("docs/reference/labels.md"))

        self.assertEqual(docs(self.tree), (0, ""))
        self.assertIn("| `swarmbox.new` | duration, at least 1s | `90s` | One, two. |",
                      self.read("docs/reference/labels.md"))
        self.assertRegex(self.read("docs/reference/compose-files.md"),
                         r"`ports\[\]` \|[^|]*\|[^|]*\| `aa`, `ab`, ")
        self.assertIn("| `ports[]` | `aa`, `ab` | yes | "
                      "Like `json-file`, `k8s-file`, `local`, `none`. |",
                      self.read("docs/reference/placement.md"))
        self.assertIn("| `redirect` | `true` or `false` | maybe |",
                      self.read("docs/reference/load-balancer.md"))
        self.assertTrue(self.read("docs/reference/labels.md").endswith("<!-- end -->\nThe end.\n"))

    def test_a_health_rule_is_listed_with_each_severity_that_it_describes(self):
        path = "applets/lib/model/health_rules.c"
        self.write(path, self.read(path).replace(
            "[RULE_QUORUM] =", '[99] = RULE_ROW("new", "Soon, " "maybe.", "", "Now."), [0] ='))
        self.assertEqual(docs(self.tree), (0, ""))
        self.assertIn("| `new` | notice | Soon, maybe. |\n| `new` | critical | Now. |\n| `quorum`",
                      self.read("docs/reference/health.md"))

    def test_a_new_problem_of_a_node_needs_its_sentence(self):
        path = "applets/lib/model/problem_kinds.c"
        row = '[99] = { "new", SEVERITY_NOTICE, HITS_NOTHING, "cause", "remedy" }, [0] ='
        self.write(path, self.read(path).replace("[PROBLEM_SOCKET] =", row))
        self.assertEqual(docs(self.tree), (
            1, 'end the row "new" of problem_kinds.c with WHEN or ONLY_IN_DOCTOR\n'))
        self.write(path, self.read(path).replace('"remedy" }', '"remedy" WHEN("Now.") }'))
        self.assertEqual(docs(self.tree), (0, ""))
        self.assertIn("| `new` | notice | Now. |", self.read("docs/reference/problems.md"))
        self.assertNotIn("`socket`", self.read("docs/reference/problems.md"))

    def test_each_setting_of_a_route_has_one_place(self):
        page = "docs/reference/load-balancer.md"
        self.write(page, self.read(page).replace("routes *", "routes [!z]*")
                   + "<!-- tools/docs: routes balance -->\n<!-- end -->\n")
        status, said = docs(self.tree)
        self.assertEqual((status, said.count("\n")), (1, 2))
        self.assertRegex(said, "'balance' has 2 places.*\n.*'zone' has 0 places")
        self.assertIn("`source` | least |", self.read(page))

    def test_a_new_section_of_compose_files_needs_its_place(self):
        self.write("applets/stack/load/new.c", "static const struct key new_keys[] = { { 0 } };\n")
        self.assertEqual(docs(self.tree), (1, "add the table new_keys to SECTIONS in tools/docs\n"))

    def test_dead_links_and_misplaced_pages_are_named(self):
        self.write("applets/README.md", "")
        self.write("docs/reference/more.md",
                   "# More\n[a](#more) [b](labels.md#its-labels)\n"
                   "[c](https://example.org) `[d](code)`\n\n"
                   "    [e](code)\n    # Comment\n"
                   "[f](gone.md) [g](labels.md#gone)\n[h](#comment)\n")
        self.assertEqual(docs(self.tree), (1, (
            "applets/README.md: manuals belong in docs/\n"
            "docs/reference/more.md:7: gone.md: no such file\n"
            "docs/reference/more.md:7: labels.md#gone: no such heading\n"
            "docs/reference/more.md:8: #comment: no such heading\n"
            "docs/README.md: the index lacks docs/reference/more.md\n")))
