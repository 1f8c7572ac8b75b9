"""Each verdict of soak_report.py fails on a journal that deserves it."""
import tempfile
import unittest

from soak_report import KINDS, Run


def verdicts(*lines, kb=0, fds=0):
    """A good run with a pulled cable, and these lines. kb, fds: growth in 10 s."""
    with tempfile.NamedTemporaryFile("w") as file:
        print("0 start 1 x", "100 fault cut 2", "101 lost", "112 back", "130 recovered", *lines,
              *(f"10 served {kind} 5 1" for kind in KINDS),
              *(f"{n * 10} process 1 lb 7 {1000 + n * kb} {10 + n * fds}" for n in range(60)),
              sep="\n", file=file, flush=True)
        return [bool(holds) for holds, *_ in Run(file.name).verdicts()]


class Verdicts(unittest.TestCase):
    def test_failures_that_the_fault_explains(self):
        self.assertEqual(verdicts("110 failed lb 2 1 x", "102 failed lb 3 1 x"), [True] * 3)

    def test_a_lost_change(self):
        self.assertEqual(verdicts("50 wrong k1 x"), [False, True, True])

    def test_avoidable_failures(self):
        for line in "104 failed lb 3 1 x", "121 failed dns 2 1 x", "50 failed api 2 1 x":
            self.assertEqual(verdicts(line), [True, False, True])

    def test_leaks(self):
        self.assertEqual(verdicts(kb=30), [True, True, False])
        self.assertEqual(verdicts(fds=1), [True, True, False])


unittest.main()
