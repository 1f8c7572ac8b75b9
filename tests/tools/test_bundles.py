"""tools/bundles in a scratch tree: each bundle must compile, and mean what its files mean."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]


class Bundles(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in "tools", "applets", "core/base", "include/base", "tests/unit", "tests/sim":
            (self.top / folder).mkdir(parents=True)
        for tool in "bundles", "parts":
            shutil.copy(TREE / "tools" / tool, self.top / "tools")
        (self.top / "tools/parts.txt").write_text("core/ sim\n")

    def bundle(self, sources, *omitted):
        """Returns the names of each bundle's sources, such as "ab", after compiling it."""
        for name, text in sources.items():
            (self.top / f"core/base/{name}.c").write_text(text + "\n")
        lines = subprocess.check_output(["tools/bundles", "out", *omitted], cwd=self.top, text=True)
        groups = []
        for path in (self.top / line.removeprefix("sim:") for line in lines.split()):
            subprocess.run(["gcc", "-std=c23", "-Werror", "-fsyntax-only", "-I.", "-Iinclude",
                            path], cwd=self.top, check=True)
            groups.append("".join(n for n in sources if f"/{n}.c" in path.read_text()))
        return groups

    def test_files_that_give_a_name_two_meanings_get_different_bundles(self):
        for text in ["static int count;", "static int other[2], count = 1;",
                     "static const char *const names[] = { \"a\" };",
                     "static int get_count(int n)\n{\n\treturn n;\n}",
                     "[[nodiscard]] static int get_count(void)\n{\n\treturn 1;\n}",
                     "static void (*on_end)(void);", "struct item {\n\tint n;\n};",
                     "enum { LIMIT = 1 };", "enum {\n\tLIMIT = 1, /* why */\n};",
                     "static struct {\n\tint n;\n} table[2];", "constexpr int LIMIT = 1;"]:
            with self.subTest(text):
                self.assertEqual(self.bundle({"a": text, "b": text, "c": "static int own;"}),
                                 ["ac", "b"])

    def test_a_name_in_a_header_of_a_header_counts(self):
        (self.top / "include/base/inner.h").write_text("enum { LIMIT = 1 };\n")
        (self.top / "include/base/outer.h").write_text('#pragma once\n#include "base/inner.h"\n')
        user = '#include "base/outer.h"'
        self.assertEqual(self.bundle({"a": user, "b": "enum { LIMIT = 2 };", "c": user}),
                         ["ac", "b"])

    def test_a_macro_ends_with_its_file(self):
        self.assertEqual(self.bundle({"a": "#define LIMIT 1", "b": "#ifdef LIMIT\n#error\n#endif"}),
                         ["ab"])

    def test_a_named_file_is_left_out(self):
        self.assertEqual(self.bundle({"a": "", "b": ""}, "core/base/a.c"), ["b"])

    def test_an_unchanged_bundle_is_not_written_again(self):
        self.bundle({"a": "static int n;"})
        (bundle,) = (self.top / "out").iterdir()
        written = bundle.stat().st_mtime_ns
        self.bundle({"a": "static int other;"})
        self.assertEqual(bundle.stat().st_mtime_ns, written)
