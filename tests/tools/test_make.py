"""make help, and what make would compile for ONLY and TESTS."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]


def make(*arguments):
    with tempfile.TemporaryDirectory() as build:
        return subprocess.run(["make", f"BUILD={build}", "LTO=", *arguments], cwd=TREE, text=True,
                              env={"PATH": os.environ["PATH"]}, capture_output=True, check=False)


def compiled(*settings):
    return re.findall(r" -c (\S+\.c) ", make("-n", "unit", *settings).stdout)


class Make(unittest.TestCase):
    def test_help_names_every_target_for_people(self):
        phony = re.search(r"\.PHONY: FORCE all (.*?)\n\n", (TREE / "Makefile").read_text(), re.S)[1]
        targets = {name for name in re.findall(r"[\w-]+", phony) if not name.endswith("-bin")}
        self.assertEqual(targets - set(re.findall(r"[\w-]+", make("help").stdout)), set())

    def test_layers_bring_the_folders_that_they_use_but_not_their_tests(self):
        files = compiled("ONLY=base http")
        self.assertEqual({os.path.dirname(file) for file in files},
                         {"core/base", "core/codec", "core/http",
                          "tests/unit/base", "tests/unit/http", "tests/unit/support"})
        tests = [*TREE.glob("tests/unit/base/*.c"), *TREE.glob("tests/unit/http/*.c")]
        self.assertCountEqual([TREE / file for file in files if "/test_" in file], tests)

    def test_a_word_chooses_by_the_name_of_a_file_or_of_a_test(self):
        files = compiled("TESTS=base_cron a_master_answers_a_weaker")
        self.assertEqual([file for file in files if "/test_" in file],
                         ["tests/unit/base/test_base_cron.c", "tests/unit/lb/float/test_lb_vrrp.c"])

    def test_a_changed_header_counts_however_the_build_folder_is_spelled(self):
        with tempfile.TemporaryDirectory() as build:
            for path in build, os.path.relpath(build, TREE):
                done = make(f"BUILD={path}", "V=1", "LIBS_READY=",
                            "-W", "include/base/rng.h", f"{path}/obj/host/core/base/rng.o")
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertIn(" -c core/base/rng.c ", done.stdout)

    def test_a_removed_header_makes_its_users_stale(self):
        with tempfile.TemporaryDirectory() as build:
            header, target = Path(build, "extra.h"), f"{build}/obj/host/core/base/rng.o"
            header.touch()
            settings = [f"BUILD={build}", "LIBS_READY=", f"LIBS_INCLUDE=-include {header}", target]
            self.assertEqual(make(*settings).returncode, 0)
            header.unlink()
            self.assertIn("extra.h: No such file", make(*settings).stderr)

    def test_an_old_compiler_is_refused_in_one_line_where_one_is_needed(self):
        old = "gcc -U__GNUC__ -D__GNUC__=15"
        for settings in [[f"CC={old}", f"HOSTCC={old}", "all", "sim-bin"],
                         [f"HOSTCC={old}", "LIBS_READY=", "sim-bin"]]:
            done = make("-j2", *settings)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertRegex(done.stderr, r"\A.*needs GCC 16 or clang 22.*\n(make: .*\n)+\Z")
        for goal in "help", "clean":
            done = make(f"CC={old}", f"HOSTCC={old}", goal)
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_a_misspelled_choice_is_refused_in_one_line(self):
        for setting, why in [("ONLY=base htp", "'htp' is not a layer; .* http "),
                             ("TESTS=rfat", "no test has 'rfat'")]:
            done = make("-n", "unit", setting)
            self.assertEqual(done.returncode, 2)
            self.assertRegex(done.stderr, rf"\A.*{why}.*\n\Z")
