"""tools/affected and tools/packages in a scratch tree."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
GIT = "git -c user.name=test -c user.email=test@example.org"


class Scratch(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(TREE / "tools", self.top / "tools")

    def write(self, name, text=""):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def shell(self, command, **env):
        return subprocess.run(command, shell=True, cwd=self.top, text=True, check=False,
                              capture_output=True, stdin=subprocess.DEVNULL,
                              env={"PATH": f"{self.top}/bin:{os.defpath}", **env})


class Affected(Scratch):
    def setUp(self):
        super().setUp()
        self.write(".gitignore", "__pycache__\n")
        self.write("tests/unit/support/unit.c")
        self.write("applets/box/main.c")
        for layer in ["base", "raft"]:
            self.write(f"core/{layer}/a.c")
            self.write(f"include/{layer}/a.h")
            self.write(f"tests/unit/{layer}/test_{layer}_a.c", f'#include "{layer}/a.h"\nTEST(a)')
        self.write("core/raft/a.c", '#include "base/a.h"')
        self.shell(f"git init -q && git add -A && {GIT} commit -qm first")

    def affected(self, since="HEAD"):
        return self.shell(f"tools/affected {since}").stdout.splitlines()

    def test_an_edit_affects_the_tests_that_link_its_file(self):
        raft, base = "tests/unit/raft/test_raft_a.c", "tests/unit/base/test_base_a.c"
        self.write("core/raft/new.c")
        self.assertEqual(self.affected(), ["cli-plain scenarios tidy unit-plain", raft])
        self.write("core/base/a.c", "edited")
        self.assertEqual(self.affected()[1], f"{base} {raft}")

    def test_without_an_edit_the_last_commit_counts(self):
        self.write("docs/page.md")
        self.shell(f"git add -A && {GIT} commit -qm second")
        self.assertEqual(self.affected(), ["cli-plain tools", ""])

    def test_a_removed_file_or_a_tree_without_git_affects_all_unit_tests(self):
        for command in ["rm core/raft/a.c", "rm -rf .git"]:
            self.shell(command)
            stages, units = self.affected()
            self.assertLessEqual({"unit-plain", "unit-plain-sim"}, set(stages.split()))
            self.assertEqual(units, "")

    def test_an_unknown_commit_is_refused_in_one_line(self):
        done = self.shell("tools/affected nowhere")
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stderr, r"\A.*SINCE=nowhere is no commit.*\n\Z")


class Packages(Scratch):
    def without_root(self, missing):
        self.write("bin/id", "#!/bin/sh\necho 1000")
        self.write("bin/dpkg-query", '#!/bin/sh\n[ "$4" = "$MISSING" ] || echo hi')  # held
        return self.shell("tools/packages", MISSING=missing)

    def test_without_python_it_stops_with_the_command_that_installs_it(self):
        done = self.without_root("python3")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, r"\A.*apt-get install .* python3\n\Z")

    def test_without_a_tool_of_the_lab_it_goes_on(self):
        done = self.without_root("tini")
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stdout, r"\A.*will be skipped.*apt-get install .* tini\n\Z")

    def test_make_check_needs_no_linter(self):
        done = self.without_root("clang-tidy-22")
        self.assertEqual((done.returncode, done.stdout), (0, ""))
