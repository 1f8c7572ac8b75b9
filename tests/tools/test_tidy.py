"""tools/tidy in a scratch tree: folders depend one way, and only one file starts programs."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]


def header(guard, body=""):
    return f"/* Pure. */\n#ifndef SB_{guard}_H\n#define SB_{guard}_H\n{body}#endif\n"


def function(name, body=""):
    return f"void {name}(void)\n{{\n{body}}}\n"


TOOLS = ["tools/tidy", "tools/parts", "tools/parts_table.py", "tools/stage_table.py"]
TABLE = """core/base/ rank=0
core/io/ rank=6 edge
applets/ uses=spec,cli
applets/cli/ -uses=spec
applets/box/ edge uses=all
applets/daemon/ edge untangled wired
applets/daemon/daemon.c wiring
applets/daemon/managing/ uses=manager
"""
CLEAN = {
    "tools/parts.txt": TABLE,
    "applets/manager/manager.c": function("manager_step"),
    "applets/daemon/daemon.h": header("DAEMON", "void daemon_run(void);\n"),
    "applets/daemon/daemon.c": "struct daemon;\n" + function("daemon_run", "\tdisk_run();\n"),
    "applets/daemon/managing/disk.h": header("DISK"),
    "applets/daemon/managing/disk.c": function("disk_run", "\tmanager_step();\n\tqueue_run();\n"),
    "applets/daemon/events/queue.c": '#include "applets/daemon/daemon.h"\n' + function("queue_run"),
    "applets/lib/model/level.h":
        header("MODEL_LEVEL", "enum { LEVEL_FIRST = 1, LEVEL_OLDEST = 6 };\n"),
    "include/base/buf.h": header("BASE_BUF"),
    "include/io/spawn.h": header("IO_SPAWN", '#include "base/buf.h"\n'),
    "core/io/spawn.c": function("spawn_start", "\tfork();\n"),
    "tests/unit/support/unit.h": header("UNIT"),
    "tests/unit/test.c": '#include "applets/box/all.h"\n' + function("test_all", "\tfork();\n"),
    "applets/box/all.h": header("ALL", '#include "applets/lb/lb.h"\nextern const int all[];\n'),
    "applets/box/all.c": "const int all[] = { 0 };\n" + function("all_run", "\tlb_run();\n"),
    "applets/cli/cli.h": header("CLI"),
    "applets/spec/spec.h": header("SPEC", '#include "applets/cli/cli.h"\n'),
    "applets/machine/world.h": header("WORLD"),
    "applets/lb/lb.h": header("LB", "struct lb {\n\tint all, (*all_run)(void);\n};\n"),
    "applets/lb/lb.c": '#include <stdio.h>\n#include "lb.h"\n#include "applets/spec/spec.h"\n'
    + function("lb_run", '\tint all = lb->fork + lb.all_run();\t/* fork() */\n\tsay("fork()");\n'),
}
WRONG_DIRECTION = [
    ("applets/lb/x.c", '#include "applets/box/all.h"'),
    ("applets/lb/x.c", '#include "applets/machine/world.h"'),
    ("applets/lb/main.c", '#include "applets/machine/world.h"'),
    ("applets/daemon/x.c", '#include "applets/box/all.h"'),
    ("applets/daemon/x.c", "void manager_step(void);"),
    ("applets/daemon/events/x.c", "void manager_step(void);"),
    ("applets/cli/x.c", '#include "applets/spec/spec.h"'),
    ("applets/new/x.c", '#include "applets/lb/lb.h"'),
    ("applets/lb/x.c", "#include <applets/machine/world.h>"),
    ("applets/lb/x.c", '#include "../machine/world.h"'),
    ("applets/lb/deep/x.c", '#include "../../machine/world.h"'),
    ("applets/lb/x.c", '#include "applets/lb/../machine/world.h"'),
    ("applets/lb/x.c", "#include <base/../../applets/machine/world.h>"),
    ("applets/lb/x.c", ' #  include"./applets//machine/world.h"'),
    ("applets/lb/x.c", '#inc\\\nlude <applets/machine/world.h>'),
    ("applets/lb/x.c", '#include "applets/machine/world.h" /* tidy: direction: only once */'),
    ("applets/lb/x.c", "#include <io/spawn.h>"),
    ("core/io/x.c", '#include "applets/cli/cli.h"'),
    ("core/base/x.c", "#include <io/spawn.h>"),
    ("applets/lb/x.c", "extern const int all[];"),
    ("applets/lb/x.c", "extern const int other[],\n\tall[];"),
    ("applets/lb/x.c", "void all_run(void);"),
    ("applets/lb/x.c", "void (all_run)(void);"),
    ("applets/lb/x.c", "void x_run(void)\n{\n\tvoid all_run(void);\n}"),
    ("core/base/x.c", "void lb_run(void);"),
]
HIDDEN = [
    "#include HEADER",
    "#include_next <applets/machine/world.h>",
    "%:include <applets/machine/world.h>",
    '#/**/include "applets/machine/world.h"',
    '#include "applets/box/all.c"',
    "#include <unit.h>",
]
STARTS = [
    "fork()", "vfork ()", "(fork)()", "start = fork", "clone(f, s, 0, 0)", "daemon(0, 0)",
    "posix_spawn(p)", "posix_spawnp(p)", "execl(p)", "execlp(p)", "execv(p)", "execve(p)",
    "execvpe(p)", "fexecve(p)", "execveat(p)", "syscall(SYS_clone3)", "syscall(__NR_execve)",
    "fork(); /* tidy: spawn: only once */",
]


class Tidy(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in CLEAN.items():
            self.write(name, text)
        self.write("tests/stages.txt", "")
        for name in TOOLS:
            shutil.copy(TREE / name, self.top / name)

    def write(self, name, text):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)

    def tidy(self, *names):
        return subprocess.run([sys.executable, self.top / "tools/tidy", *names],
                              capture_output=True, text=True, check=False)

    def assert_refused(self, name, text, rule, *names):
        self.write(name, text + "\n")
        done = self.tidy(*names)
        (self.top / name).unlink()
        self.assertRegex(done.stdout, rf"(?m)^{name}:\d+: .* \[{rule}\]$", text + done.stderr)
        self.assertEqual(done.returncode, 1)

    def test_each_lab_has_a_stage_and_each_tier_fits_its_budget(self):
        self.write("tests/lab/web/test_a.sh", "")
        build = "build - build 60 120 - make\n"
        good = build + "lab-a gate4 web 10 10 - ENGINE=host lab a\n"
        self.write("tests/stages.txt", good + "b gate1 code 9 3200 - x\nc hunt code ~9 ~99999 - x")
        self.assertEqual(self.tidy().returncode, 0)
        labs = "".join(f"lab-{n} gate2 web 3000 1 - ENGINE=host lab a\n" for n in range(10))
        for table, finding in [
                (build, "no tier runs it"), (good + labs, "gate2 needs 62.5 minutes of 60"),
                (good + "b gate1 code 9 3200 - x\nc check code 9 400 - x",
                 "gate1 needs 33.3 minutes"),
                (good + "b gate3 code 3600 1 build x", "gate3 needs 61.0 minutes"),
                (good + "b gate1 code ~1 1 - x", "measured cost"), (good + build, "twice"),
                (good + "b gate2 code ~1 1 - x", "measured cost"),
                (good + "b gate1 web 1 1 - ENGINE=host lab b", "no tests/lab/web/test_b.sh"),
                (good + "b soon code 1 1 - x", "not a tier"),
                (good + "b gate1 code 1 - x", "write"),
                (good + "b gate1 code 1 1 lab-a x", "must be a build")]:
            self.write("tests/stages.txt", table)
            done = self.tidy()
            self.assertRegex(done.stdout, rf"(?m){finding}.* \[stages\]$")
            self.assertEqual(done.returncode, 1)

    def test_the_judge_includes_nothing_of_the_product_but_its_lowest_layers(self):
        self.write("tests/sim/judge/rule.c", '#include "../disk.h"\n')
        self.write("tests/sim/disk.h", header("DISK", '#include "base/buf.h"\n'))
        self.assertEqual(self.tidy().returncode, 0)
        for name in ("applets/manager/state.h", "applets/worker/state.h"):
            self.write(name, header("STATE"))
            self.write("tests/sim/disk.h", header("DISK", f'#include "{name}"\n'))
            done = self.tidy()
            self.assertEqual(done.returncode, 1)
            self.assertIn(f"the judge includes {name}, by way of tests/sim/disk.h", done.stdout)

    def test_a_header_begins_with_its_own_name(self):
        own = header("X").replace("Pure.", "x.h - does x. Pure.")
        self.assert_refused("applets/lb/x.h", own.replace("x.h", "y.h"), "header")
        self.write("applets/lb/x.h", own)
        self.assertEqual(self.tidy().returncode, 0)

    def test_only_the_store_of_the_sets_writes_a_volume(self):
        for call in ("txn_put(txn, OBJECT_VOLUME, v)", "txn_remove(txn, OBJECT_VOLUME, id, 1)"):
            self.assert_refused("applets/lb/x.c", function("x_run", f"\t{call};\n"), "volumes")

    def test_a_command_picks_no_part_of_an_object_by_name(self):
        for call in ('json_get(e, "Spec")', 'json_get(json_first(all),\n\t\t "Status")'):
            self.assert_refused("applets/cli/x.c", function("x_run", f"\t{call};\n"), "typed")

    def test_only_a_migration_asks_about_an_old_level(self):
        old = ["enum { X_LEVEL = 5 }", "state_level(s) >= 2", "if (4 > node_level(find(s, id)))",
               "n->level == 3", "x(SINCE(6))", "x(4 << FIELD_LEVEL_SHIFT)", "x.level = 1",
               "state_level(s) > LEVEL_FIRST", "x < LEVEL_OLDEST - 1"]
        for text in old:
            self.assert_refused("applets/lb/x.c", function("x_run", f"\t{text};\n"), "level")
        new = ["enum { X_LEVEL = 7 }", "x(SINCE(7))", "n->level < LEVEL_OLDEST", "n->level == 0"]
        for name, texts in ("applets/manager/migrate/x.c", old), ("applets/lb/x.c", new):
            body = "".join(f"\t{text};\n" for text in texts)
            self.write(name, function(f"run_{len(texts)}", body))
        self.assertEqual(self.tidy().returncode, 0)

    def test_the_allowed_direction_passes(self):
        done = self.tidy()
        self.assertEqual(done.stdout, f"{len(CLEAN) + len(TOOLS)} passed, 0 failed\n")
        self.assertEqual(done.returncode, 0)

    def test_a_wrong_include_or_declaration_fails_however_it_is_written(self):
        for name, text in WRONG_DIRECTION:
            self.assert_refused(name, text, "direction")

    def test_a_link_does_not_hide_the_folder_of_a_header(self):
        (self.top / "applets/lb/world.h").symlink_to("../machine/world.h")
        self.assert_refused("applets/lb/x.c", '#include "world.h"', "direction")

    def test_a_single_file_is_checked_against_the_whole_tree(self):
        name = "applets/lb/x.c"
        self.assert_refused(name, "void all_run(void);", "direction", f"./{name}")

    def test_an_include_that_cannot_be_followed_fails(self):
        for text in HIDDEN:
            self.assert_refused("applets/lb/x.c", text, "include")

    def test_a_cycle_fails_even_if_the_table_allows_it(self):
        self.write("tools/parts.txt", TABLE + "applets/cli/ uses=lb\n")
        self.assert_refused("applets/cli/x.c", '#include "applets/lb/lb.h"', "cycle")

    def test_an_upward_call_between_subfolders_fails(self):
        name = "applets/daemon/events/x.c"
        for text in ["disk_run()", "daemon_run()", "later(1, disk_run)", "x->run = disk_run"]:
            self.assert_refused(name, function("x_run", f"\t{text};\n"), "cycle")
        self.assert_refused(name, '#include "applets/daemon/managing/disk.h"', "cycle")

    def test_six_files_may_call_each_other_but_not_seven(self):
        for i in range(6):
            self.write(f"applets/daemon/events/f{i}.c",
                       function(f"run_{i}", f"\trun_{i + 1}();\n\trun_0();\n"))
        self.assertEqual(self.tidy().returncode, 0)
        self.assert_refused("applets/daemon/events/x.c", function("run_6", "\trun_0();\n"), "cycle")

    def test_only_the_wiring_sees_the_struct_of_its_applet(self):
        self.assert_refused("applets/daemon/events/x.c", "void x_run(struct daemon *d);", "wiring")

    def test_the_wiring_has_at_most_25_members(self):
        members = "struct daemon {\n\tvoid (*f)(int a, int b);\n" + "\tint a, b;\n" * 12
        self.write("applets/daemon/daemon.c", members + "};\n")
        self.assertEqual(self.tidy().returncode, 0)
        self.assert_refused("applets/daemon/daemon.c", members + "\tint c;\n};", "wiring")

    def test_a_header_declares_at_most_40_functions(self):
        name, line = "applets/daemon/events/x.h", "const char *x_name(int a,\n\t\tint b);\n"
        self.write(name, header("X", line * 40))
        self.assertEqual(self.tidy().returncode, 0)
        self.assert_refused(name, header("X", line * 41), "wiring")

    def test_an_attribute_hides_no_declaration(self):
        name, line = "applets/daemon/events/x.h", "[[nodiscard]] int x_run(int a);\n"
        self.write(name, header("X", line * 40))
        self.assertEqual(self.tidy().returncode, 0)
        self.assert_refused(name, header("X", line * 41), "wiring")
        seven = line.replace("int a", "int a, " * 6 + "int b")
        self.assert_refused(name, header("X", seven), "params")

    def test_a_static_name_has_two_words_and_may_be_in_several_files(self):
        for name in ("applets/lb/one.c", "applets/lb/two.c"):
            self.write(name, "static " + function("send_answer"))
        self.assertEqual(self.tidy().returncode, 0)
        self.assert_refused("applets/lb/x.c", "static " + function("answer").rstrip(), "name")

    def test_a_static_function_is_not_taken_for_a_global_of_its_name(self):
        self.write("applets/lb/one.c", "static " + function("manager_step")
                   + function("one_run", "\tmanager_step();\n"))
        self.assertEqual(self.tidy().returncode, 0)

    def test_a_library_needs_its_word_in_the_table(self):
        self.assert_refused("applets/lb/x.c", "#include <zlib.h>", "library")

    def test_a_stale_row_or_an_unknown_word_fails(self):
        for row in ["applets/gone/ fast", "applets/lb/ fats"]:
            self.assert_refused("tools/parts.txt", TABLE + row, "parts")

    def test_only_one_file_starts_processes(self):
        for text in STARTS:
            self.assert_refused("applets/daemon/x.c", function("x_run", f"\t{text};\n"), "spawn")
        self.assert_refused("core/io/x.c", "#define START fork", "spawn")

    def test_only_one_file_prints(self):
        for text in ("printf(s)", "fprintf(stderr, s)", "puts(s)", "fwrite(s, 1, 1, stdout)"):
            self.assert_refused("applets/daemon/x.c", function("x_run", f"\t{text};\n"), "output")

    def test_only_one_file_reads_folders(self):
        for text in ("opendir(s)", "fdopendir(1)", "next = readdir64", "nftw(s, f, 1, 0)",
                     "scandir(s)", "glob(s)", "syscall(SYS_getdents64, 1)"):
            self.assert_refused("applets/daemon/x.c", function("x_run", f"\t{text};\n"), "listing")
