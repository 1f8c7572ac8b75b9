"""Each verdict of soak_report.py fails on a journal that deserves it."""
import tempfile
import unittest

from soak_report import KINDS, Run, page


# Both databases begin on host 2, and have three commits before its fault. The last copy has two.
DATABASES = [*(f"{line} {name} {words}" for name in ("ordinary", "copied") for line, words in (
    ("1 rows", "2 id"), ("80 commit", 1), ("90 commit", 2), ("99 commit", 3), ("135 commit", 5))),
    "85 copy 2", "95 copy 2", "140 copy 3"]


def verdicts(*lines, kb=0, fds=0, without=None):
    """A good run with a pulled cable, and these lines. kb, fds: growth in 10 s."""
    with tempfile.NamedTemporaryFile("w") as file:
        print("0 start 1 x", "100 fault cut 2", "101 lost", "112 back", "130 recovered",
              *(line for line in DATABASES if line != without), *lines,
              *(f"10 served {kind} 5 1" for kind in KINDS),
              *(f"{n * 10} process 1 lb 7 {1000 + n * kb} {10 + n * fds}" for n in range(60)),
              sep="\n", file=file, flush=True)
        run = Run(file.name)
    results = [bool(holds) for holds, *_ in run.verdicts()]
    assert "".join(page(run, "")).count("<p class=FAIL>") == results.count(False)
    return results


class Verdicts(unittest.TestCase):
    def test_failures_that_the_fault_explains(self):
        self.assertEqual(verdicts("110 failed lb 2 1 x", "102 failed lb 3 1 x"), [True] * 4)

    def test_a_lost_change(self):
        self.assertEqual(verdicts("50 wrong k1 x"), [False, True, True, True])

    def test_avoidable_failures(self):
        for line in "104 failed lb 3 1 x", "121 failed dns 2 1 x", "50 failed api 2 1 x":
            self.assertEqual(verdicts(line), [True, False, True, True])

    def test_leaks(self):
        self.assertEqual(verdicts(kb=30), [True, True, False, True])
        self.assertEqual(verdicts(fds=1), [True, True, False, True])

    def test_databases_that_keep_their_promises(self):
        for lines in (["120 rows ordinary 2 id 1-3", "200 rows ordinary 2 id 1-3 5-5"],
                      ["120 rows ordinary 2 id 1-4"],       # 4 was not acknowledged
                      ["120 rows copied 2 id 1-3"],
                      ["120 rows copied 3 id 1-2", "200 rows copied 3 id 1-2 5-5"],
                      ["119 copy 3", "120 rows copied 3 id 1-2"]):
            self.assertEqual(verdicts(*lines), [True] * 4, lines)

    def test_databases_that_lose_data(self):
        for lines in (["120 rows ordinary 2 id 1-2"],
                      ["120 rows ordinary 2 id 2-3"],
                      ["120 rows ordinary 2 id 1-1 3-3"],
                      ["120 rows ordinary 2 id"],
                      ["120 rows ordinary 3 id 1-2"],
                      ["120 rows copied 2 id 1-2"],         # at its home
                      ["120 rows copied 3 id 1-1"],         # from an older copy
                      ["120 rows copied 3 id 1-2", "200 rows copied 3 id 1-2"],
                      ["99.5 rows copied 3 id 1-2"],        # its home had no fault
                      ["50 rows ordinary 3 new"],           # empty, before the first commit
                      ["50 rows copied 2 new"]):
            self.assertEqual(verdicts(*lines), [True, True, True, False], lines)

    def test_databases_that_do_not_continue(self):
        for line in "135 commit ordinary 5", "135 commit copied 5", "140 copy 3":
            self.assertEqual(verdicts(without=line), [True, True, True, False], line)


unittest.main()
