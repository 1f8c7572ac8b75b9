"""Automatic certificates when the authority fails, says wait, or wants an early renewal."""
import json
import os
import time
from email.utils import formatdate
from pathlib import Path

from authority import ERROR, URL, Authority
from stage import Stage, eventually, sh, slow, write

RECORD = Path("certs/acme_order-shop.test")


def record():
    return json.loads(RECORD.read_text())


class Automatic(Stage):
    def setUp(self):
        super().setUp()
        sh("rm -rf certs")
        self.authority = Authority(self.addCleanup)
        self.running = None

    def restart(self, flags="--host shop.test"):
        """Ends lb and its child, if they run, as a crash would."""
        if self.running:
            os.killpg(self.running.pid, 9)
            self.running.wait()
        self.running = self.lb(f"@1 {flags} --certificate acme --acme-dir certs --acme-url "
                               f"{URL}/directory", before="env SSL_CERT_FILE=authority.crt",
                               start_new_session=True)

    def skip_the_wait(self):
        write(str(RECORD), json.dumps({**record(), "next": 0}))
        self.restart()

    def expect_served(self):
        eventually(lambda: "GET /" in sh(
            "curl -s --cacert authority.crt --connect-to ::127.0.0.1: https://shop.test"))
        eventually(lambda: not RECORD.exists())

    def test_failures_at_each_step_cost_no_second_certificate(self):
        steps = ["authorization", "finalize", "certificate"]
        self.authority.faults = {step: [(503, {}, "")] for step in steps}
        self.authority.poll_s = 1
        self.restart()
        for step in steps:
            eventually(lambda step=step: f"/{step}/0: status 503" in record()["error"])
            self.skip_the_wait()
        self.expect_served()
        self.assertEqual((len(self.authority.times("new")), len(self.authority.issued)), (1, 1))
        finalized = self.authority.times("finalize")[-1]
        self.assertGreaterEqual(min(t for t in self.authority.times("order") if t > finalized),
                                finalized + 1)

    def test_retry_after_outlasts_a_restart_until_its_record_is_removed(self):
        limited = {"type": ERROR + "rateLimited", "detail": "too many certificates"}
        self.authority.faults["new"] = [
            (429, {"Retry-After": formatdate(time.time() + 200000, usegmt=True)}, limited),
            (429, {"Retry-After": 86400}, limited)]
        self.restart()
        eventually(lambda: "too many certificates" in record()["error"])
        self.assertAlmostEqual(record()["next"], time.time() + 200000, delta=200)
        self.restart("--host shop.test --host z.test")  # z.test shows that the round has passed
        eventually(lambda: "no certificate for z.test" in sh("cat log"))
        self.assertEqual(len(self.authority.times("new")), 2)
        self.assertAlmostEqual(json.loads(Path("certs/acme_order-z.test").read_text())["next"],
                               time.time() + 86400, delta=200)
        RECORD.unlink()
        self.expect_served()

    @slow
    def test_a_failed_validation_gives_the_order_up(self):
        self.restart("--host bad.test")
        eventually(lambda: "no answer at port 80" in sh("cat log"))
        self.assertEqual(json.loads(Path("certs/acme_order-bad.test").read_text())["order"], "")

    @slow
    def test_the_authority_can_ask_for_an_early_renewal(self):
        self.authority.windows[0] = 0
        self.restart("--host shop.test --acme-profile shortlived")
        eventually(lambda: "new certificate" in sh("cat log") and record()["attempts"] == 1)
        eventually(lambda: self.authority.times("window"))
        # A certificate that is due for renewal at once is counted as a failure, so lb waits before
        # the next order.
        write(str(RECORD), json.dumps({**record(), "next": 0, "order": ""}))
        self.restart("--host shop.test --acme-profile shortlived")
        eventually(lambda: len(self.authority.issued) == 2)
        self.expect_served()
        self.assertEqual([(o.get("replaces"), o["profile"]) for o in self.authority.orders],
                         [(None, "shortlived"), (self.authority.issued[0], "shortlived")])

    @slow
    def test_an_address_gets_the_profile_that_lets_encrypt_demands(self):
        self.restart("--host 127.0.0.1")
        eventually(lambda: "GET /" in sh("curl -s --cacert authority.crt https://127.0.0.1"))
        self.assertEqual([(o["identifiers"], o["profile"]) for o in self.authority.orders],
                         [([{"type": "ip", "value": "127.0.0.1"}], "shortlived")])

    @slow
    def test_an_unknown_profile_is_named(self):
        self.restart("--host shop.test --acme-profile tiny")
        eventually(lambda: 'this authority has no profile "tiny"' in sh("cat log"))
        self.assertEqual(self.authority.orders, [])
