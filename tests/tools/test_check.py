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
*"make check-more") exec tools/check --more ;;
tools/affected*) printf "$AFFECTED"; exit ;;
tools/packages*) exit "${PACKAGES:-0}" ;;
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
         "tests/lab/run", "tests/cli/run", "tests/cross/run", "tests/tools/run", "tools/layers",
         "tools/affected", "tools/debian13-gcc"]
ONE, TWO = "tests/lab/run test_one.sh", "tests/lab/run test_two.sh"


def binary(code="code", version="0.5", build_id="a"):
    return f"\x14\0\0\0\3\0\0\0GNU\0{build_id * 20}{code}@(#)swarmbox \0\0\1\1{version:48}"


class Check(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in [*FAKED, ".ci/run", "tools/check", "tools/stages.sh", "tools/inputs"]:
            path = self.top / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(FAKE if name in FAKED else (TREE / name).read_text())
            path.chmod(0o755)
        for name in ["test_one.sh", "test_two.sh"]:
            (self.top / "tests/lab" / name).touch()
        self.write("build/swarmbox", binary())

    def write(self, name, text):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)

    def run_in_tree(self, command, **env):
        """Returns the status; sets lines to the output, and calls to what the fakes noted."""
        (self.top / "calls").write_text("")
        env = {"PATH": f"{self.top}/bin:{os.defpath}", "TOP": str(self.top), **env}
        done = subprocess.run(shlex.split(command), cwd=self.top, env=env, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              start_new_session=True)
        self.lines = done.stdout.splitlines()
        self.calls = [call.strip() for call in (self.top / "calls").read_text().splitlines()]
        return done.returncode

    def slow(self, stages="lab-one lab-two", **env):
        return self.run_in_tree(f"tools/check --slow {stages}", **env)

    def targets(self):
        return [call.split()[-1] for call in self.calls]

    def labs(self):
        return sorted(call for call in self.calls if call.startswith("tests/lab/run"))

    def test_each_listed_stage_runs_once_and_then_no_longer(self):
        self.slow("--list")
        names = self.lines
        self.assertLessEqual({"lab-one", "lab-26-stack", "cross-unit-arm64", "lint"}, set(names))
        self.assertEqual(self.slow(""), 0)
        begun = [line.split()[1] for line in self.lines if line.endswith(" begins")]
        self.assertCountEqual(begun, [*names, "build-lab", "build-sim", "build-tests", "build-asan",
                                      "build-fuzz"])
        self.assertEqual(self.slow(""), 0)
        self.assertEqual(self.targets(), ["lab-bin"])
        self.assertEqual(self.lines[-1], f"{len(names) + 1} passed, 0 failed")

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

    def test_a_lab_runs_again_only_for_another_binary_test_page_or_compiler(self):
        self.write("tests/lab/test_two.sh", "cat docs/read.md year/year.py")
        self.slow()
        for name, text, again in [
                ("run.log", "", []), ("docs/other.md", "", []), ("core/a.c", "/* a comment */", []),
                ("tests/unit/test_a.c", "", []), ("tools/release/NEWS", "", []),
                ("build/swarmbox", binary(version="0.5-dev.1234", build_id="b"), []),
                ("tests/lab/test_one.sh", "changed", [ONE]), ("docs/read.md", "", [TWO]),
                ("tests/lab/year/steps.py", "", [TWO]),
                ("build/swarmbox", binary(code="edit"), [ONE, TWO]),
                ("tests/lab/lib.sh", "", [ONE, TWO]), ("tests/golden/file", "", [ONE, TWO]),
                ("tools/new", "", [ONE, TWO]), ("Makefile", "", [ONE, TWO])]:
            self.write(name, text)
            self.slow()
            self.assertEqual(self.labs(), again, name)
        self.slow(CC="clang")
        self.assertEqual(self.labs(), [ONE, TWO])

    def test_the_other_stages_run_again_for_their_sources(self):
        self.slow("sim tidy")
        for name, again in [("docs/page.md", ["tidy"]), ("core/a.c", ["sim", "tidy"]),
                            ("tests/unit/base/test_a.c", ["tidy"]),
                            ("tests/unit/support/a.c", ["sim", "tidy"]),
                            ("tests/sim/a.c", ["sim", "tidy"])]:
            self.write(name, "")
            self.slow("sim tidy")
            self.assertEqual([n for n in ["sim", "tidy"] if f"-- {n} begins" in self.lines], again)

    def test_a_named_stage_builds_only_what_it_needs(self):
        self.assertEqual(self.slow("tidy"), 0)
        self.assertEqual(self.calls, ["tools/tidy"])
        self.slow("lab-one")
        self.assertEqual([call.split()[-1] for call in self.calls],
                         ["lab-bin", "sim-bin", "test_one.sh"])

    def test_make_check_builds_the_product_and_one_more_flavour(self):
        self.assertEqual(self.run_in_tree("tools/check"), 0)
        self.assertCountEqual(self.targets(), ["tests-bin", "size", "tests/cli/run", "TESTS=",
                                               "test_promises.sh", "scenarios"])
        self.assertRegex(self.calls[0], r" -j\d+ all tests-bin$")

    def test_make_check_takes_the_stages_of_the_second_target_by_their_names(self):
        self.run_in_tree("tools/check --more --list")
        names = self.lines
        self.assertLessEqual({"lab", "lint", "fuzz", "mutate", "sim", "unit", "tidy"}, set(names))
        for name in names:
            self.assertEqual(self.run_in_tree(f"tools/check {name}"), 0)
            self.assertIn(f"-- {name} begins", self.lines)

    def test_make_quick_runs_the_affected_tests_without_the_release(self):
        self.assertEqual(self.run_in_tree("tools/check --quick", AFFECTED="unit-plain\\na.c\\n"), 0)
        self.assertEqual(self.targets(), ["build/host/swarmbox", "TESTS=a.c"])
        self.assertEqual(self.run_in_tree("tools/check --quick", AFFECTED=""), 0)
        self.assertEqual((self.calls, self.lines), ([], ["0 passed, 0 failed"]))

    def test_nothing_runs_without_a_compiler_or_after_a_failed_build(self):
        self.assertEqual(self.run_in_tree("tools/check", PACKAGES="1"), 1)
        self.assertEqual(self.calls, [])
        self.assertEqual(self.run_in_tree("tools/check cli", FAILS="* all"), 1)
        self.assertEqual((self.targets(), self.lines[-2]), (["all"], "failed: build"))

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
        self.assertEqual(self.run_in_tree("tools/check", FAILS="* unit-plain *"), 1)
        self.assertCountEqual(self.calls, first)
        self.assertEqual(self.lines[-2], "failed: unit-plain")

    def test_only_ci_takes_warnings_for_errors(self):
        for command, wanted in [(".ci/run", " WERROR=1 "), ("tools/check", " WERROR= ")]:
            self.run_in_tree(command)
            makes = [call for call in self.calls if call.startswith("bin/make")]
            self.assertGreaterEqual(len(makes), 4)
            self.assertEqual([call for call in makes if wanted not in call], [])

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
        self.assertLessEqual({"tools/debian13-gcc", "tools/release/rebuild", "lint", "unit",
                              "RUNS=3000"}, set(self.targets()))
        tests = [call for call in self.calls if not call.startswith("tools/engines get")]
        self.assertEqual(self.lines[-1], f"{len(tests)} passed, 0 failed")

    def test_ci_fails_if_a_part_fails_or_a_users_test_skips(self):
        for how in [{"SKIPS": "*browser.sh"}, {"SKIPS_ALL": "*upgrade.sh"},
                    {"CRASHES": "*=1 unit"}, {"SILENT": "*rebuild*"}]:
            self.assertEqual(self.run_in_tree(".ci/run", **how), 1, how)
            self.assertRegex(self.lines[-1], r"^\d+ passed, 1 failed$")
