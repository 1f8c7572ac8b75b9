"""tools/check and .ci/run in a scratch tree, whose tests only note that they were called."""

import os
import re
import shlex
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
# Notes its call, and passes unless a variable has a pattern for the call.
FAKE = """#!/bin/bash
call="${0#"$TOP"/} $*"
case $call in
*--list) echo unit:arm64 boot:arm64; exit ;;
*"make check") exec tools/check ;;
*"make check-slow "*) echo "${2#STAGES=}"; exit ;;
esac
echo "$call" >>"$TOP/calls"
case $call in
${FAILS:-}) echo "FAIL  on purpose"; echo "1 passed, 2 failed"; exit 1 ;;
${SKIPS:-}) echo "1 passed, 0 failed, 1 skipped" ;;
${SKIPS_ALL:-}) echo "0 passed, 0 failed, 1 skipped" ;;
${CRASHES:-}) echo "1 passed, 0 failed"; exit 3 ;;
${SILENT:-}) ;;
${STOPS:-}) kill -TERM 0 ;;
*) echo "1 passed, 0 failed" ;;
esac
"""
FAKED = ["bin/make", "tools/packages", "tools/tidy", "tools/engines", "tools/release/rebuild",
         "tests/lab/run", "tests/cli/run", "tests/cross/run", "tests/tools/run", "tools/layers"]
ONE, TWO = "tests/lab/run test_one.sh", "tests/lab/run test_two.sh"


class Check(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in [*FAKED, ".ci/run", "tools/check", "tools/stages.sh"]:
            path = self.top / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(FAKE if name in FAKED else (TREE / name).read_text())
            path.chmod(0o755)
        for name in ["test_one.sh", "test_two.sh"]:
            (self.top / "tests/lab" / name).touch()

    def run_in_tree(self, command, **env):
        """Returns the status; sets lines to the output, and calls to what the fakes noted."""
        (self.top / "calls").write_text("")
        env = {"PATH": f"{self.top}/bin:{os.defpath}", "TOP": str(self.top), **env}
        done = subprocess.run(shlex.split(command), cwd=self.top, env=env, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              start_new_session=True)
        self.lines = done.stdout.splitlines()
        self.calls = [call.strip() for call in (self.top / "calls").read_text().splitlines()
                      if not call.startswith("tools/packages")]
        return done.returncode

    def slow(self, stages="lab-one lab-two", **env):
        return self.run_in_tree(f"tools/check --slow {stages}", **env)

    def labs(self):
        return sorted(call for call in self.calls if call.startswith("tests/lab/run"))

    def test_each_listed_stage_runs_once_and_then_no_longer(self):
        self.slow("--list")
        names = self.lines
        self.assertLessEqual({"lab-one", "lab-26-stack", "cross-unit-arm64", "lint"}, set(names))
        self.assertEqual(self.slow(""), 0)
        begun = [line.split()[1] for line in self.lines if line.endswith(" begins")]
        self.assertCountEqual(begun, [*names, "build-lab", "build-sim", "build-asan", "build-fuzz"])
        self.assertEqual(self.slow(""), 0)
        self.assertEqual(self.calls, [])
        self.assertEqual(self.lines[-1], f"{len(names)} passed, 0 failed")

    def test_only_a_failed_stage_runs_again(self):
        self.assertEqual(self.slow(FAILS=TWO), 1)
        self.assertEqual(self.lines[-2:], ["failed: lab-two", "4 passed, 2 failed"])
        self.assertIn("lab-two:FAIL  on purpose", self.lines)
        self.assertEqual(self.slow(), 0)
        self.assertEqual(self.labs(), [TWO])
        self.assertEqual(self.lines[-1], "4 passed, 0 failed")

    def test_an_interrupted_run_resumes(self):
        self.assertIn(self.slow(LAB_JOBS="1", STOPS=TWO), [1, -signal.SIGTERM])
        self.assertEqual(self.slow(), 0)
        self.assertEqual(self.labs(), [TWO])

    def test_a_stage_that_tested_nothing_runs_again(self):
        self.assertEqual(self.slow(SKIPS_ALL=ONE), 0)
        self.slow()
        self.assertEqual(self.labs(), [ONE])

    def test_other_sources_or_compilers_run_all_again(self):
        self.slow()
        (self.top / "run.log").write_text("not a source")
        self.slow()
        self.assertEqual(self.calls, [])
        for name in ["tests/lab/test_one.sh", "tools/new", "Makefile"]:
            (self.top / name).write_text("changed")
            self.slow()
            self.assertEqual(self.labs(), [ONE, TWO], name)
        self.slow(CC="clang")
        self.assertEqual(self.labs(), [ONE, TWO])

    def test_a_named_stage_builds_only_what_it_needs(self):
        self.assertEqual(self.slow("tidy"), 0)
        self.assertEqual(self.calls, ["tools/tidy"])
        self.slow("lab-one")
        self.assertEqual([call.split()[-1] for call in self.calls],
                         ["lab-bin", "sim-bin", "test_one.sh"])

    def test_the_cheap_stages_end_before_the_long_build_begins(self):
        self.assertEqual(self.run_in_tree("tools/check unit size cli unit-only"), 0)
        before = self.lines[:self.lines.index("-- build-asan begins")]
        self.assertLessEqual({"== size", "== cli", "== unit-only"}, set(before))

    def test_the_weekly_jobs_share_all_slow_stages(self):
        workflow = (TREE / ".github/workflows/slow.yml").read_text()
        command = re.search(r"command: >-(.*?)minutes:", workflow, re.DOTALL)[1]
        dealt = []
        for part in re.search(r"part: \[(.*)\]", workflow)[1].split(", "):
            self.run_in_tree("bash -c " + shlex.quote(command.replace("${{ matrix.part }}", part)))
            dealt += self.lines[0].split()
        self.slow("--list")
        self.assertIn("lab-from-0.2-levels", dealt)
        self.assertCountEqual(dealt, self.lines)

    def test_an_unknown_stage_is_refused(self):
        self.assertEqual(self.slow("tidy lab-three"), 2)
        self.assertEqual((len(self.lines), self.calls), (1, []))
        self.assertIn("'lab-three' is not a stage", self.lines[0])

    def test_make_check_remembers_nothing_and_repeats_nothing(self):
        self.assertEqual(self.run_in_tree("tools/check"), 0)
        first = self.calls
        self.assertEqual(self.run_in_tree("tools/check", FAILS="*=1 unit"), 1)
        self.assertCountEqual(self.calls, first)
        self.assertEqual(self.lines[-2], "failed: unit")

    def test_every_make_takes_warnings_for_errors(self):
        self.slow("")
        makes = [call for call in self.calls if call.startswith("bin/make")]
        self.assertGreater(len(makes), 5)
        self.assertEqual([call for call in makes if " WERROR=1 " not in call], [])

    def test_a_stage_that_crashes_or_counts_nothing_fails(self):
        for how in ["CRASHES", "SILENT"]:
            self.assertEqual(self.run_in_tree("tools/check tidy", **{how: "tools/tidy*"}), 1)
            self.assertEqual(self.lines[-2], "failed: tidy")

    def test_a_missing_engine_fails_only_in_ci(self):
        self.assertEqual(self.slow("lab-26-stack", FAILS="tools/engines*"), 0)
        self.assertIn("skipped: 1", self.lines[-2])
        self.assertEqual(self.slow("lab-26-stack", FAILS="tools/engines*", CI="true"), 1)

    def test_ci_runs_what_users_run_and_adds_up(self):
        self.assertEqual(self.run_in_tree(".ci/run"), 0)
        for name in ["upgrade", "database", "browser", "service_life"]:
            self.assertIn(f"tests/lab/run test_{name}.sh", self.calls)
        tests = [call for call in self.calls if not call.startswith("tools/engines get")]
        self.assertEqual(self.lines[-1], f"{len(tests)} passed, 0 failed")

    def test_ci_fails_if_a_part_fails_or_a_users_test_skips(self):
        for how in [{"SKIPS": "*browser.sh"}, {"SKIPS_ALL": "*upgrade.sh"},
                    {"CRASHES": "*=1 unit"}, {"SILENT": "*rebuild*"}]:
            self.assertEqual(self.run_in_tree(".ci/run", **how), 1, how)
            self.assertRegex(self.lines[-1], r"^\d+ passed, 1 failed$")
