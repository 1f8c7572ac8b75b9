"""tools/check and .ci/run in a scratch tree, whose tests only note that they were called."""

import json
import os
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
# A fake program that records its call, and succeeds unless a variable has a pattern that matches
# the call.
FAKE = """#!/bin/bash
call="${0#"$TOP"/} $*"
case $call in
*"make check") exec tools/check ;;
*"make gate PART=1") exec tools/check --gate --part 1 ;;
tools/affected*) printf "$AFFECTED"; exit ;;
tools/packages*) exit "${PACKAGES:-0}" ;;
*"make check STAGES="*) echo "${2#STAGES=}"; exit ;;
esac
echo "$call" >>"$TOP/calls"
case $call in
${FAILS:-}) echo "FAIL  on purpose"; echo "1 passed, 2 failed"; exit 1 ;;
${SKIPS:-}) echo "1 passed, 0 failed, 1 skipped" ;;
${SKIPS_ALL:-}) echo "0 passed, 0 failed, 1 skipped" ;;
${CRASHES:-}) echo "1 passed, 0 failed"; exit 3 ;;
${SILENT:-}) ;;
${STOPS:-})
    trap 'sleep 0.2; echo cleaned >>"$TOP/calls"; exit 1' TERM
    kill -TERM $(ps -o sid= $$)
    while :; do sleep 0.1; done ;;
*) echo "1 passed, 0 failed" ;;
esac
"""
FAKED = ["bin/make", "tools/packages", "tools/tidy", "tools/engines", "tools/pinned",
         "tools/release/rebuild", "tests/lab/stage", "tests/lab/previous", "tests/cli/run",
         "tests/tools/run", "tests/sim/mutate", "tools/affected", "build/sim", "build/dev/sim",
         "build/dev/unit",
         "build/asan/replay", "tools/layers", "tools/isolate"]
REAL = [".ci/run", "tools/check", "tools/stage_table.py", "tools/stage_queue.py", "tools/inputs",
        "tools/stage_run.py", "tests/lab/run", "tests/stages.txt"]
FILE_ONE, FILE_TWO = "tests/lab/web/test_one.sh", "tests/lab/year/test_two.sh"
ONE, TWO = f"tests/lab/stage {FILE_ONE}", f"tests/lab/stage {FILE_TWO}"
TABLE = """
build      -     build     9  9 - build all
engine-26  -     download  1  1 - tools/engines get 26
docker-cli -     download  1  1 - tools/pinned docker
lab-two    gate3 year     10 10 - lab two
lab-one    gate2 web      20 10 - lab one
sim        gate1 code      1  1 - make sim
tidy       gate1 code      1  1 - tools/tidy
"""
PASS = "echo 1 passed, 0 failed"


def binary(code="code", version="0.5", build_id="a"):
    return f"\x14\0\0\0\3\0\0\0GNU\0{build_id * 20}{code}@(#)swarmbox \0\0\1\1{version:48}"


class Scratch(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in [*FAKED, *REAL]:
            path = self.top / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(FAKE if name in FAKED else (TREE / name).read_text())
            path.chmod(0o755)
        for name in [FILE_ONE, FILE_TWO]:
            self.write(name, "")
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

    def gate(self, stages="lab-one lab-two", **env):
        return self.run_in_tree(f"tools/check --gate {stages}", **env)

    def targets(self):
        return [call.split()[-1] for call in self.calls]

    def labs(self):
        return sorted(call for call in self.calls if call.startswith("tests/lab/stage"))

    def begun(self):
        return [line.split()[1] for line in self.lines if line.endswith(" begins")]

    def add_stages(self, *rows):
        self.write("tests/stages.txt", TABLE + "\n".join(rows))


class SmallTable(Scratch):
    def setUp(self):
        super().setUp()
        self.add_stages()

    def test_each_listed_stage_runs_once_and_then_no_longer(self):
        self.gate("--list")
        names, needs = self.lines, ["build", "engine-26", "docker-cli"]
        self.assertEqual(names, ["lab-two", "lab-one", "sim", "tidy"])
        self.assertEqual(self.gate(""), 0)
        self.assertCountEqual(self.begun(), names + needs)
        self.assertEqual(self.gate(""), 0)
        self.assertCountEqual(self.begun(), needs)
        self.assertEqual(self.lines[-1], "7 passed, 0 failed")

    def test_the_longest_starts_first_and_after_its_needs(self):
        self.gate(LAB_JOBS="1")
        self.assertEqual(self.calls[3:], [ONE, TWO])

    def test_labs_run_side_by_side_under_their_own_names_and_builds_in_turn(self):
        self.write("tests/lab/stage", '#!/bin/sh\nmkdir "lab.$LAB_NAME" || exit\n'
                   f"timeout 60 sh -c 'until [ $(ls -d lab.* | wc -l) = 2 ]; do :; done' && {PASS}")
        self.assertEqual(self.gate(LAB_JOBS="2"), 0)
        self.add_stages(*(f"{name} - build 1 1 - mkdir b && sleep 0.3 && rmdir b" for name in "ab"))
        self.assertEqual(self.gate("a b"), 0)

    def test_parts_subjects_and_words_choose_their_stages(self):
        self.add_stages("lab-ipv6-one hunt web 1 1 weekly LAB_IP=6  lab\tone # a note")
        for command, names in [
                ("tools/check --gate", "lab-two lab-one sim tidy"),
                ("tools/check code", "sim tidy"), ("tools/check --hunt weekly", "lab-ipv6-one"),
                ("tools/check --gate --part 3", "lab-two"), ("tools/check --gate web", "lab-one"),
                ("tools/check --hunt lab-ipv6", "lab-ipv6-one"),
                ("tests/lab/run ne.sh", "lab-one"),
                ("tests/lab/run year/", "lab-two"),
                ("tests/lab/run --except test_two.sh test_", "lab-one")]:
            self.run_in_tree(f"{command} --list")
            self.assertEqual(self.lines, names.split(), command)

    def test_a_lab_by_its_word_builds_nothing_prints_all_and_runs_once(self):
        self.assertEqual(self.run_in_tree("tests/lab/run one two", FAILS=ONE), 1)
        self.assertCountEqual(self.calls, [ONE, TWO])
        self.assertIn("1 passed, 0 failed", self.lines)
        self.assertEqual(self.lines[-1], "2 passed, 2 failed, 0 skipped")

    def test_a_record_has_the_cpu_time_of_the_hosts_and_no_failed_stage(self):
        self.add_stages(f"new gate1 code ~1 ~1 - printf '%s000000\\n' 30 12 >$LAB_CPU_FILE; {PASS}",
                        "bad gate1 code ~7 ~7 - false")
        self.run_in_tree("tools/check --record new bad")
        self.run_in_tree("tools/check --list --format json new bad")
        self.assertEqual([(row["cpu"], row["is_measured"]) for row in json.loads(self.lines[0])],
                         [(42, True), (7, False)])

    def test_a_hunt_takes_fresh_seeds_and_names_the_one_that_fails(self):
        self.add_stages("try hunt code 1 1 - echo $FRESH >>calls; "
                        f"[ $(wc -l <calls) != 3 ] && {PASS}",
                        "long hunt code 4000 1 - false")
        self.assertEqual(self.run_in_tree("tools/check --hunt"), 1)
        self.assertEqual(self.begun(), ["try"] * 3)
        self.assertGreater(len(set(self.calls)), 1)
        seed = self.calls[-1]
        self.assertIn(f"make hunt SEED={seed} STAGES=try", "".join(self.lines))
        self.assertEqual(self.run_in_tree("tools/check --hunt try", SEED=seed), 0)
        self.assertEqual(self.calls, [seed])
        self.assertEqual(self.run_in_tree("tools/check --hunt long"), 2)

    def test_a_hunt_runs_a_stage_without_a_seed_once(self):
        self.add_stages(f"try hunt code 1 1 - echo >>calls; [ $(wc -l <calls) != 3 ] && {PASS}",
                        f"same hunt code 1 1 weekly {PASS}")
        self.run_in_tree("tools/check --hunt")
        self.assertCountEqual(self.begun(), ["same", "try", "try", "try"])

    def test_ci_trusts_no_earlier_pass_of_the_gate(self):
        self.gate("lab-one")
        self.gate("lab-one", CI="true")
        self.assertEqual(self.labs(), [ONE])

    def test_bad_names_and_numbers_are_refused_in_one_line(self):
        for command in ["tests/lab/run three", "env LAB_JOBS=0 tools/check", "tools/check --part 1",
                        "env SEED=x tools/check --hunt", "tools/check --gate --part 3 web"]:
            self.assertEqual(self.run_in_tree(command), 2)
            self.assertEqual((len(self.lines), self.calls), (1, []))

    def test_a_missing_engine_fails_and_its_labs_do_not_start(self):
        self.assertEqual(self.gate("lab-one", FAILS="tools/engines*"), 1)
        self.assertIn("SKIP  lab-one: it needs engine-26", self.lines)

    def test_two_runs_of_a_stage_each_judge_their_own_output(self):
        self.add_stages('twice gate1 code 1 1 - echo ${N:-1} passed, 0 failed; '
                        '[ -n "$N" ] || N=5 tools/check twice >/dev/null')
        self.run_in_tree("tools/check twice")
        self.assertEqual(self.lines[-1], "1 passed, 0 failed")

    def test_only_a_failed_stage_runs_again(self):
        self.assertEqual(self.gate(FAILS=TWO), 1)
        self.assertEqual(self.lines[-2:], ["failed: lab-two", "5 passed, 2 failed"])
        self.assertIn("lab-two:FAIL  on purpose", self.lines)
        self.assertEqual(self.gate(), 0)
        self.assertEqual(self.labs(), [TWO])
        self.assertEqual(self.lines[-1], "5 passed, 0 failed")

    def test_an_interrupted_run_resumes(self):
        self.assertEqual(self.gate(LAB_JOBS="1", STOPS=TWO), 1)
        self.assertEqual(self.calls[-1], "cleaned")
        self.assertEqual(self.gate(), 0)
        self.assertEqual(self.labs(), [TWO])

    def test_a_stage_that_tested_nothing_runs_again(self):
        self.assertEqual(self.gate(SKIPS_ALL=ONE), 0)
        self.gate()
        self.assertEqual(self.labs(), [ONE])

    def test_a_lab_runs_again_only_for_another_binary_test_page_or_compiler(self):
        self.write(FILE_TWO, "cat docs/read.md year/year.py")
        self.gate()
        for name, text, again in [
                ("run.log", "", []), ("docs/other.md", "", []), ("core/a.c", "/* a comment */", []),
                ("tests/unit/test_a.c", "", []), ("tools/release/NEWS", "", []),
                ("build/swarmbox", binary(version="0.5-dev.1234", build_id="b"), []),
                (FILE_ONE, "changed", [ONE]), ("docs/read.md", "", [TWO]),
                ("tests/lab/year/steps.py", "", [TWO]),
                ("build/swarmbox", binary(code="edit"), [ONE, TWO]),
                ("tests/lab/lib.sh", "", [ONE, TWO]), ("tests/golden/file", "", [ONE, TWO]),
                ("tools/new", "", [ONE, TWO]), ("Makefile", "", [ONE, TWO])]:
            self.write(name, text)
            self.gate()
            self.assertEqual(self.labs(), again, name)
        self.gate(CC="clang")
        self.assertEqual(self.labs(), [ONE, TWO])

    def test_the_other_stages_run_again_for_their_sources(self):
        self.gate("sim tidy")
        for name, again in [("docs/page.md", ["tidy"]), ("core/a.c", ["sim", "tidy"]),
                            ("tests/unit/base/test_a.c", ["tidy"]),
                            ("tests/unit/support/a.c", ["sim", "tidy"]),
                            ("tests/sim/a.c", ["sim", "tidy"])]:
            self.write(name, "")
            self.gate("sim tidy")
            self.assertEqual([n for n in ["sim", "tidy"] if f"-- {n} begins" in self.lines], again)

    def test_a_named_stage_builds_only_what_it_needs(self):
        self.assertEqual(self.gate("tidy"), 0)
        self.assertEqual(self.calls, ["tools/tidy"])
        self.gate("lab-one")
        self.assertCountEqual(self.targets(), ["all", "26", "docker", FILE_ONE])


class OurTable(Scratch):
    def test_make_check_builds_only_the_quick_flavour_and_downloads_no_engine(self):
        self.assertEqual(self.run_in_tree("tools/check"), 0)
        self.assertCountEqual(self.begun(), ["build-libraries", "build-dev", "build-tests",
                                             "cli-plain", "unit-plain", "unit-plain-sim",
                                             "scenarios", "lab-plain-promises"])

    def test_the_gate_tests_the_optimised_binary(self):
        self.assertEqual(self.gate("cli size lab-promises"), 0)
        self.assertCountEqual(self.begun(), ["build-libraries", "build-deps", "build",
                                             "cli", "size", "lab-promises"])

    def test_make_check_takes_the_stages_of_other_tiers_by_their_names(self):
        names = {"lint", "fuzz", "mutate", "sim", "unit", "tidy", "rebuild", "lab-26-stack"}
        self.assertEqual(self.run_in_tree(f"tools/check lab lab-sanitized {' '.join(names)}"), 0)
        self.assertLessEqual({*names, "lab-stack", "lab-sanitized-stack"}, set(self.begun()))

    def test_make_check_since_runs_the_affected_tests_without_the_release(self):
        affected = "cli-plain unit-plain\\na.c\\n"
        self.assertEqual(self.run_in_tree("tools/check --affected", AFFECTED=affected), 0)
        self.assertCountEqual(self.targets(), ["libraries-bin", "dev", "tests-bin",
                                               "TESTS=a.c", "tests/cli/run"])
        self.assertEqual(self.run_in_tree("tools/check --affected", AFFECTED=""), 0)
        self.assertEqual((self.calls, self.lines), ([], ["0 passed, 0 failed"]))

    def test_nothing_runs_without_a_compiler_or_after_a_failed_build(self):
        self.assertEqual(self.run_in_tree("tools/check", PACKAGES="1"), 1)
        self.assertEqual(self.calls, [])
        self.assertEqual(self.run_in_tree("tools/check cli", FAILS="* all"), 1)
        self.assertEqual((self.targets(), self.lines[-2]),
                         (["libraries-bin", "deps", "all"], "failed: build"))

    def test_the_weekly_jobs_share_all_weekly_stages(self):
        workflow = (TREE / ".github/workflows/slow.yml").read_text().split("  weekly:")[1]
        command = re.search(r"command: >-(.*?)minutes:", workflow, re.DOTALL)[1]
        dealt = []
        for part in re.search(r"part: \[(.*)\]", workflow)[1].split(", "):
            self.run_in_tree("bash -c " + shlex.quote(command.replace("${{ matrix.part }}", part)))
            dealt += self.lines[0].split()
        self.run_in_tree("tools/check --hunt --list weekly")
        self.assertIn("cross-openssl-arm64", dealt)
        self.assertCountEqual(dealt, self.lines)

    def test_an_unknown_stage_is_refused(self):
        self.assertEqual(self.gate("tidy lab-three"), 2)
        self.assertEqual((len(self.lines), self.calls), (1, []))
        self.assertIn("'lab-three' is not a stage", self.lines[0])

    def test_make_check_remembers_nothing_and_repeats_nothing(self):
        self.assertEqual(self.run_in_tree("tools/check"), 0)
        first = self.calls
        self.assertEqual(self.run_in_tree("tools/check", FAILS="* unit-plain *"), 1)
        self.assertCountEqual(self.calls, first)
        self.assertEqual(self.lines[-2], "failed: unit-plain unit-plain-sim")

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

    def test_ci_runs_what_users_run_and_all_golden_files_and_adds_up(self):
        self.assertEqual(self.run_in_tree(".ci/run"), 0)
        for name in ["rolling_upgrade", "remote_releases", "moves", "offsite",
                     "failed_preparation", "health", "lost_link"]:
            self.assertIn(f"lab-{name}", self.begun())
        for file in TREE.glob("tests/lab/*/test_*.sh"):
            if "tests/golden" in file.read_text():
                self.assertIn(str(file.relative_to(TREE)), self.targets())
        self.assertLessEqual({"lint", "unit", "tools/tidy"}, set(self.targets()))
        self.assertEqual(self.lines[-1], f"{len(self.calls)} passed, 0 failed")

    def test_ci_fails_if_a_part_fails_or_a_users_test_skips(self):
        for how in [{"SKIPS": "*remote_releases.sh"}, {"SKIPS_ALL": "*rolling_upgrade.sh"},
                    {"CRASHES": "*/ unit"}, {"SILENT": "*replay*"}]:
            self.assertEqual(self.run_in_tree(".ci/run", **how), 1, how)
            self.assertRegex(self.lines[-1], r"^\d+ passed, 1 failed$")
