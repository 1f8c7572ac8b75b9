"""tools/lint in a scratch repository: findings in new files fail, old code is left alone."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
COPIED = [".clang-format", ".clang-tidy", ".ruff.toml", ".shellcheckrc", "tools/lint",
          "tools/pinned", "tools/mypy.ini", "tools/eslint.config.cjs"]
MAKEFILE = """libraries-bin:
compile_commands.json:
\techo '[{"directory": "$(CURDIR)", "file": "old.c", "command": "cc -Wall -Iinc -c old.c"}]' >$@
.PHONY: compile_commands.json
"""
# Old code, in which every linter of its language finds something.
FIRST_HALF = "static int first_of_two(int *numbers) { int unset; return numbers[0] + unset; }\n"
SECOND_HALF = "static int last_of_two(int *numbers) { int unset; return numbers[1] + unset; }\n"
OLD = {
    "old.c": FIRST_HALF + SECOND_HALF,
    "old.sh": "#!/bin/sh\necho the first argument is $1\n",
    "tools/old.py": "import os\ndef without_types(argument): return argument\n",
    "old.js": "const neverUsedAnywhere = 1;\n",
}
CLEAN = {
    "core/a.c": "int a_next(int n)\n{\n\treturn n + 1;\n}\n",
    "core/a.h": "static inline int a_twice(int n)\n{\n\treturn 2 * n;\n}\n",
    "tools/a": '#!/bin/sh\necho "$1"\n',
    "tools/a.py": "def twice(n: int) -> int:\n    return 2 * n\n",
    "tests/a.py": "def twice(n):\n    return 2 * n\n",
    "applets/a.js": 'document.title = "a";\n',
}
PLANTED = [
    ("clang-format", "core/b.c", "int b_next(int n) { return n+1; }\n"),
    ("clang-format", "include/b.h", "int  b_next(int n);\n"),
    ("clang-tidy", "tests/b.c", "int b_read(void)\n{\n\tint *p = 0;\n\treturn *p;\n}\n"),
    ("clang-tidy", "include/c.h", "#define TWICE(n) n * 2\n"),
    ("shellcheck", "tests/b.sh", "#!/bin/bash\necho $1\n"),
    ("shellcheck", "tools/with blank", "#!/usr/bin/env bash\necho $1\n"),
    ("shellcheck", "tests/cli/b.tests", "echo $1\n"),
    ("ruff", "tests/b.py", "import os\n"),
    ("ruff", "tools/c", "#!/usr/bin/env python3\nimport os\n"),
    ("mypy", "tools/b.py", "def twice(n):\n    return 2 * n\n"),
    ("mypy", "tools/d", '#!/usr/bin/env python3\ncount: int = "one"\n'),
    ("eslint", "applets/b.js", "undefinedName();\n"),
]
# A linter, files of which the first passes, and a change after which that file must fail.
DIVIDES = '#include "outer.h"\n\nint a_share(int k)\n{\n\treturn k / PARTS;\n}\n'
DIVISION = {"a.c": DIVIDES, "inc/outer.h": '#include "../build/inner.h"\n',
            "build/inner.h": "#define PARTS 2\n"}
CHANGES = [
    ("ruff", {"tests/a.py": "x = 1\n"}, {"tests/a.py": "x = y\n"}),
    ("ruff", {"tests/a.py": "x = 1\n"}, {".ruff.toml": 'lint.select = ["D100"]\n'}),
    ("clang-tidy", DIVISION, {"build/inner.h": "#define PARTS 0\n"}),
    ("clang-tidy", DIVISION, {"outer.h": "#define PARTS 0\n"}),
    ("clang-tidy", DIVISION, {"Makefile": MAKEFILE.replace("-Wall", "-Wmissing-prototypes")}),
    ("clang-tidy", DIVISION, {".clang-tidy": "Checks: readability-*\nWarningsAsErrors: '*'\n"}),
    ("clang-format", {"core/a.c": CLEAN["core/a.c"]}, {"core/.clang-format": "UseTab: Never\n"}),
    ("shellcheck", {"a.sh": '#!/bin/sh\n. "$(dirname "$0")/outer.sh"\necho "$word"\n',
                    "outer.sh": ". ./inner\n", "inner": "word=1\n"}, {"inner": "true\n"}),
    ("mypy", {"tools/a.py": "import b\n\nn: int = b.N\n", "tools/b.py": "N = 1\n"},
     {"tools/b.py": "N = 'one'\n"}),
]
# Stands in for a linter: notes its calls, and runs $ACTION.
NOTING = """#!/bin/sh
[ "$1" != --version ] || exec echo "$RELEASE"
echo "$*" >>calls
eval "$ACTION"
"""


class Lint(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory())) / "clone"
        self.env = {name: value for name, value in os.environ.items()
                    if not name.startswith(("GIT_", "MAKE", "BUILD", "DEEP", "ANALYZER"))}
        self.env.setdefault("PINNED", str(TREE / os.environ.get("BUILD", "build") / "pinned"))
        self.write({**OLD, "Makefile": MAKEFILE, ".gitignore": "/build/\n"})
        for name in COPIED:
            shutil.copy(TREE / name, self.top / name)
        self.git("init")
        self.commit()
        self.since = self.git("rev-parse", "HEAD")

    def write(self, files):
        for name, text in files.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)

    def git(self, *arguments):
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.org",
                   "-c", "commit.gpgsign=false", *arguments]
        return subprocess.run(command, cwd=self.top, env=self.env, capture_output=True, text=True,
                              check=True).stdout.strip()

    def commit(self):
        self.git("add", "-A")
        self.git("commit", "-m", "files")

    def lint(self, *options, **env):
        done = subprocess.run([self.top / "tools/lint", "--since", self.since, *options],
                              env={**self.env, **env}, capture_output=True, text=True, check=False)
        self.assertEqual(done.stderr, "")
        return done.returncode, done.stdout.splitlines()

    def lint_with_all_linters(self, *options):
        status, lines = self.lint(*options)
        for line in lines:
            if line.startswith("SKIP"):
                self.skipTest(line)
        return status, lines

    def assert_skips_except_in_ci(self, reason, **env):
        for ci, failed in [("", 0), ("true", 1)]:
            status, lines = self.lint(CI=ci, **env)
            self.assertEqual((status, lines[-1]),
                             (failed, f"0 passed, {failed} failed, {1 - failed} skipped"))
            self.assertIn(reason, lines[0])

    def test_clean_files_pass(self):
        self.write(CLEAN)
        self.assertEqual(self.lint_with_all_linters(), (0, ["9 passed, 0 failed, 0 skipped"]))

    def test_each_linter_finds_what_is_planted(self):
        self.write({name: text for _, name, text in PLANTED})
        status, lines = self.lint_with_all_linters()
        self.assertCountEqual([line for line in lines if line.startswith("FAIL")],
                              [f"FAIL  {linter}: {name}" for linter, name, _ in PLANTED])
        self.assertEqual(status, 1)

    def test_a_pass_is_forgotten_when_anything_that_decides_it_changes(self):
        for linter, files, change in CHANGES:
            self.git("reset", "--hard")
            self.git("clean", "-fd")
            name = next(iter(files))
            self.write(files)
            self.assertEqual(self.lint_with_all_linters(self.top / name)[0], 0, change)
            self.write(change)
            self.assertIn(f"FAIL  {linter}: {name}", self.lint(self.top / name)[1], change)

    def test_a_pass_without_the_analyzer_does_not_count_with_it(self):
        self.write({"a.c": "int a_share(int k)\n{\n\tint parts = 0;\n\n\treturn k / parts;\n}\n"})
        self.assertIn("FAIL  clang-tidy: a.c", self.lint_with_all_linters()[1])
        self.assertEqual(self.lint(ANALYZER="off")[0], 0)
        self.assertIn("FAIL  clang-tidy: a.c", self.lint()[1])

    def calls_of_linter(self, status=0, **env):
        self.write({"tools/pinned": "#!/bin/sh\necho build/noting\n", "build/noting": NOTING,
                    "calls": ""})
        (self.top / "build/noting").chmod(0o755)
        self.assertEqual(self.lint(**env)[0], status)
        return sorted(line.split()[-1] for line in (self.top / "calls").read_text().splitlines())

    def test_only_passes_of_the_same_version_and_content_are_remembered(self):
        self.write({"1.sh": "echo 1\n", "2.sh": "echo 2\n"})
        self.assertEqual(self.calls_of_linter(1, ACTION="false"), ["./1.sh", "./2.sh"])
        self.assertEqual(self.calls_of_linter(), ["./1.sh", "./2.sh"])
        self.write({"1.sh": "echo 1\n", "2.sh": "echo 3\n"})
        self.assertEqual(self.calls_of_linter(), ["./2.sh"])
        self.assertEqual(self.calls_of_linter(RELEASE="2"), ["./1.sh", "./2.sh"])

    def test_a_file_that_changes_under_the_linter_has_not_passed(self):
        for action in ["echo >>1.sh", ""]:
            self.write({"1.sh": "echo 1\n"})
            self.assertEqual(self.calls_of_linter(ACTION=action), ["./1.sh"])

    def test_two_files_are_linted_at_once(self):
        self.write({"1.sh": "echo 1\n", "2.sh": "echo 2\n"})
        meet = "timeout 120 sh -c 'until [ $(wc -l <calls) = 2 ]; do sleep 0.1; done'"
        self.assertEqual(self.calls_of_linter(JOBS="2", ACTION=meet), ["./1.sh", "./2.sh"])

    def test_format_repairs_only_new_files(self):
        self.write({"b.c": "int b_next(int n) { return n+1; }\n"})
        self.assertEqual(self.lint_with_all_linters("--format")[0], 0)
        self.assertEqual(self.git("status", "--short", "-uno"), "")

    def test_committed_staged_and_untracked_files_are_new(self):
        self.write({"1.sh": "echo 1\n"})
        self.commit()
        self.write({"2.sh": "echo 2\n", "3.sh": "echo 3\n", "build/4.sh": "echo 4\n"})
        self.git("add", "2.sh")
        self.assertEqual(self.lint("--list"), (0, ["1.sh", "2.sh", "3.sh"]))

    def test_changed_files_stay_old(self):
        self.write({name: text + text for name, text in OLD.items()})
        self.assertEqual(self.lint(), (0, ["0 passed, 0 failed, 0 skipped"]))

    def test_moved_files_stay_old(self):
        for name, text in OLD.items():
            (self.top / name).unlink()
            self.write({f"elsewhere/{name}": text})
        self.assertEqual(self.lint(), (0, ["0 passed, 0 failed, 0 skipped"]))
        self.commit()
        self.assertEqual(self.lint(), (0, ["0 passed, 0 failed, 0 skipped"]))

    def test_a_move_changes_the_age_of_no_file(self):
        added = "".join(f"int function_number_{i}(int argument);\n" for i in range(50))
        self.write({"old.c": OLD["old.c"] + added, "new.c": "int another_new_function(void);\n"})
        self.commit()
        for before, after in [("", "a_"), ("a_", "b_")]:
            for name in ["old.c", "new.c"]:
                self.git("mv", before + name, after + name)
            self.assertEqual(self.lint("--list"), (0, [f"{after}new.c"]))
            self.commit()
            self.assertEqual(self.lint("--list"), (0, [f"{after}new.c"]))

    def test_a_split_file_stays_old(self):
        head = f'/* {"A long new comment. " * 9} */\n#include "part.h"\n'
        self.write({"old.c": FIRST_HALF, "part.c": head + SECOND_HALF.removeprefix("static ")})
        self.assertEqual(self.lint(), (0, ["0 passed, 0 failed, 0 skipped"]))

    def test_a_copy_is_new(self):
        self.write({"copy.c": OLD["old.c"]})
        self.assertEqual(self.lint("--list"), (0, ["copy.c"]))

    def test_a_moved_line_does_not_hide_new_code(self):
        new = "".join(f"int function_number_{i}(int argument);\n" for i in range(5))
        self.write({"old.c": FIRST_HALF, "mixed.c": SECOND_HALF + new})
        self.assertEqual(self.lint("--list"), (0, ["mixed.c"]))

    def test_a_source_archive_skips(self):
        shutil.rmtree(self.top / ".git")
        self.assert_skips_except_in_ci("only a git clone")

    def test_a_shallow_clone_skips(self):
        self.write(CLEAN)
        self.commit()
        self.git("clone", "--depth=1", self.top.as_uri(), "../shallow")
        self.top = self.top.parent / "shallow"
        self.assert_skips_except_in_ci("git fetch --unshallow")

    def test_a_missing_linter_skips(self):
        self.write({"b.sh": "echo $1\n"})
        programs = self.top.parent / "bin"
        programs.mkdir()
        for name in ["git", "mkdir", "realpath", "cksum", "cut", "flock"]:
            (programs / name).symlink_to(shutil.which(name))
        (programs / "python3").symlink_to(sys.executable)
        self.assert_skips_except_in_ci("needs micromamba", PATH=str(programs),
                                       PINNED=str(self.top.parent / "pinned"))
