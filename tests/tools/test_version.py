"""The version that make gives to the compiler and to a release, in a scratch repository."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]


class Version(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory())) / "tree"
        (self.top / "tools/release").mkdir(parents=True)
        for name in ["Makefile", "tools/release/version-text", "tools/release/ARCHIVED",
                     "tools/release/.gitattributes"]:
            shutil.copy(TREE / name, self.top / name)
        (self.top / "tools/release/VERSION").write_text("7.1\n")
        (self.top / "source").write_text("first")
        self.output("git init")
        self.first = self.commit()

    def output(self, command):
        return subprocess.run(command.split(), cwd=self.top, env={"PATH": os.environ["PATH"]},
                              text=True, capture_output=True, check=True).stdout.strip()

    def commit(self):
        self.output("git add source")
        self.output("git -c user.name=a -c user.email=a@example.org commit --allow-empty -m next")
        return self.output("git rev-parse HEAD")[:8]

    def built(self, settings=""):
        self.output(f"make build/obj/version {settings}")
        return (self.top / "build/obj/version").read_text().strip()

    def test_each_commit_has_its_own_text(self):
        self.assertEqual(self.built(), f"7.1-dev.{self.first}")
        second = self.commit()
        self.assertEqual(self.built(), f"7.1-dev.{second}")

    def test_only_the_unchanged_commit_with_the_numbers_tag_is_the_release(self):
        self.output("git tag 7.0")
        self.assertEqual(self.built(), f"7.1-dev.{self.first}")
        for tag in ["7.1", "v7.1"]:
            commit = self.commit()
            self.assertEqual(self.built(), f"7.1-dev.{commit}")
            self.output(f"git tag {tag}")
            self.assertEqual(self.built(), "7.1")
            (self.top / "source").write_text(tag)
            self.assertEqual(self.built(), f"7.1-dev.{commit}.dirty")

    def test_a_tree_without_git_knows_its_number_even_inside_another_repository(self):
        (self.top / ".git").rename(self.top.parent / ".git")
        self.assertEqual(self.built(), "7.1")

    def archived(self):
        tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output(f"git archive -o {tree}/all.tar HEAD")
        self.output(f"tar -xf {tree}/all.tar -C {tree}")
        return self.output(f"{tree}/tools/release/version-text")

    def test_a_git_archive_is_the_release_only_with_the_numbers_tag(self):
        self.output("git add tools")
        for tag in ["7.1", "v7.1"]:
            commit = self.commit()
            self.assertEqual(self.archived(), f"7.1-dev.{commit}")
            self.output(f"git tag {tag}-rc1")
            self.assertEqual(self.archived(), f"7.1-dev.{commit}")
            self.output(f"git tag {tag}")
            self.assertEqual(self.archived(), "7.1")

    def test_a_release_has_the_bare_number_or_the_given_text(self):
        for goal in ["dist", "release"]:
            for settings, wanted in [("", "7.1"), ("VERSION=7.2", "7.2")]:
                commands = self.output(f"make -n {goal} {settings}")
                self.assertEqual(set(re.findall(r"'(7\..*?)'", commands)), {wanted})
        self.assertEqual(self.built("VERSION=mine"), "mine")
