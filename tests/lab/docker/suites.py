"""suites.py DOCKER.xml SWARMBOX.xml: compares two runs of another project's tests (JUnit's format)."""
import sys
from xml.etree import ElementTree


def results(path):
    return {f"{case.get('classname')} {case.get('name')}": "".join(
        (e.get("message") or e.text or e.tag)[:300] for e in case if e.tag in ("failure", "error", "skipped"))
        for case in ElementTree.parse(path).iter("testcase")}


theirs, ours = map(results, sys.argv[1:3])
worse = [name for name in theirs if not theirs[name] and ours.get(name) != ""]
for name in worse:
    print(name, ours.get(name))
passed = [sum(not why for why in run.values()) for run in (theirs, ours)]
print(f"of {len(theirs)} tests, Docker passes {passed[0]}, swarmbox {passed[1]}; only Docker: {len(worse)}")
sys.exit(bool(worse) or not passed[0])
