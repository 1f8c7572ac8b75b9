"""lb's ciphers, its choice of certificates, and their dates, as OpenSSL's clients see them."""
import glob
import re
import signal
import socket
import ssl
import subprocess
import time
from pathlib import Path

from stage import SWARMBOX, Stage, certificate, dial, eventually, get, rest, sh, stats, write

EC = "ec -pkeyopt ec_paramgen_curve:P-256"
REQUEST = b"GET / HTTP/1.0\r\nHost: a.test\r\n\r\n"


def context(ciphers="DEFAULT"):
    c = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    c.check_hostname, c.verify_mode = False, ssl.CERT_NONE
    c.maximum_version = ssl.TLSVersion.TLSv1_2
    c.set_ciphers(ciphers)
    return c


def shown(options, port=443):
    """Returns the common name of the certificate that s_client gets with these options."""
    said = sh(f"openssl s_client -connect 127.0.0.1:{port} {options}")
    return (re.findall(r"subject=CN ?= ?(\S+)", said) or [said])[0]


def dated(name, hosts, begin_s, end_s):
    """Makes NAME.pem, valid between these seconds from now."""
    begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + s))
                  for s in (begin_s, end_s))
    write("index", "")
    write("ca.conf", "[ca]\ndefault_ca=d\n[d]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\n"
          "policy=p\ndefault_md=sha256\ncopy_extensions=copy\n[p]\ncommonName=supplied\n")
    sh(f"openssl req -new -nodes -newkey {EC} -subj /CN={name} -addext 'subjectAltName={hosts}' "
       f"-keyout {name}.key -out request && openssl ca -batch -notext -config ca.conf -selfsign "
       f"-keyfile {name}.key -in request -startdate {begin} -enddate {end} -out {name}.crt && "
       f"cat {name}.crt {name}.key >{name}.pem")


def thread_times(pid):
    """Returns the CPU time of each thread, the loop's first."""
    files = sorted(glob.glob(f"/proc/{pid}/task/*/schedstat"), key=lambda f: int(f.split("/")[4]))
    return [int(Path(f).read_text().split()[0]) for f in files]


class Ciphers(Stage):
    def test_each_cipher_carries_a_large_answer_and_the_fastest_is_preferred(self):
        certificate("ec", "DNS:a.test")
        self.lb("@1 --certificate ec.pem")
        for name in "AES128-GCM-SHA256", "AES256-GCM-SHA384", "CHACHA20-POLY1305":
            s = context("ECDHE-ECDSA-" + name).wrap_socket(dial(443), suppress_ragged_eofs=False)
            s.sendall(REQUEST.replace(b"/ ", b"/big?300000 "))
            self.assertEqual(len(rest(s).partition(b"\r\n\r\n")[2]), 300000)
        flags = Path("/proc/cpuinfo").read_text().split()
        if "aes" in flags and "pclmulqdq" in flags:
            self.assertIn("AES128", context().wrap_socket(dial(443)).cipher()[0])

    def test_each_curve_and_small_records_work(self):
        certificate("rsa", "DNS:a.test", "rsa:2048")
        self.lb("@1 --certificate rsa.pem")
        for options in ("-curves X25519", "-curves P-256", "-curves P-384", "-maxfraglen 512",
                        "-maxfraglen 4096", "-sigalgs RSA+SHA384"):
            said = sh(r"printf 'GET /big?50000 HTTP/1.0\r\n\r\n' | openssl s_client -quiet -tls1_2 "
                      f"-connect 127.0.0.1:443 {options} 2>/dev/null | wc -c")
            self.assertGreater(int(said), 50000, options)

    def test_rsa_signatures_take_no_time_from_the_loop(self):
        certificate("rsa", "DNS:a.test", "rsa:3072")
        lb = self.lb("@1 --certificate rsa.pem")
        before = thread_times(lb.pid)
        waiting = [context().wrap_socket(dial(443), do_handshake_on_connect=False)
                   for _ in range(40)]
        for s in waiting:
            s.setblocking(False)
            try:
                s.do_handshake()
            except ssl.SSLWantReadError:
                s.settimeout(socket.getdefaulttimeout())
        for s in waiting[::2]:  # these leave while they wait for their turn, or have it
            s.close()
        for s in waiting[1::2]:
            s.sendall(REQUEST)
            self.assertIn(b"200", rest(s))
        loop, signer = (now - then for now, then in zip(thread_times(lb.pid), before, strict=True))
        self.assertGreater(signer, loop / 2)
        if b"__asan_init" not in Path(SWARMBOX).read_bytes():
            for status in glob.glob(f"/proc/{lb.pid}/task/*/status"):
                self.assertIn("Seccomp:\t2", Path(status).read_text())


class Certificates(Stage):
    def test_a_port_shows_only_the_certificates_of_its_routes(self):
        dated("address", "IP:127.0.0.1", -9, 86400)
        dated("name", "DNS:a.test", -9, 2 * 86400)
        dated("other", "DNS:*.w.test", -9, 3 * 86400)
        self.lb(self.routes("""
            a: { backend: "@1", certificate: [address.pem, name.pem] }
            b: { backend: "@2", certificate: other.pem, listen-tls: 444 }"""))
        self.assertEqual(shown("-noservername"), "address")
        self.assertEqual(shown("-servername x.w.test"), "name")
        self.assertEqual(shown("-servername a.test", 444), "other")

    def test_a_valid_wildcard_beats_the_name_outside_its_dates(self):
        dated("old", "DNS:a.test", -86400, -60)
        dated("future", "DNS:b.test", 86400, 9 * 86400)
        dated("ending", "DNS:c.test", -86400, 3600)
        dated("wild", "DNS:*.test", -9, 86400)
        self.lb("@1 --certificate old.pem --certificate future.pem --certificate ending.pem "
                "--certificate wild.pem")
        for host, name in ("a", "wild"), ("b", "wild"), ("c", "ending"):
            self.assertEqual(shown(f"-servername {host}.test"), name)
        self.assertRegex(sh("cat log"), r"(?s)ending.pem expires at 2.*future.pem is not valid "
                         r"before 2.*old.pem expired at 2")
        self.assertNotIn("wild.pem", sh("cat log"))
        end = re.search(rb'expiry_timestamp_seconds{certificate="wild.pem"} (\d+)',
                        get("/metrics", port=99).body)
        self.assertEqual(int(end[1]), ssl.cert_time_to_seconds(
            sh("openssl x509 -noout -enddate -in wild.crt").strip().partition("=")[2]))

    def test_a_host_that_no_certificate_covers_is_logged_once(self):
        certificate("wild", "DNS:*.shop.test")
        certificate("other", "DNS:other.test")
        lb = self.lb(self.routes("""
            a: { backend: "@1", certificate: wild.pem, host: [a.shop.test, shop.test] }
            b: { backend: "@1", certificate: other.pem,
                 host: [b.shop.test, "*.shop.test", 127.0.0.1] }"""))
        loads = sh("cat log").count("loaded")
        lb.send_signal(signal.SIGHUP)
        eventually(lambda: sh("cat log").count("loaded") > loads and stats())
        self.assertEqual(re.findall(r"certificate (\S+) lacks the name ([^,]+)", sh("cat log")),
                         [("wild.pem", "shop.test")])

    def test_files_with_a_byte_order_mark_or_without_a_last_line_break_load(self):
        certificate("a", "DNS:a.test")
        certificate("b", "DNS:b.test")
        for mark in "", "\ufeff":
            for files in ("a.crt", "b.crt", "a.key"), ("a.key", "a.crt", "b.crt"):
                with open("joined", "w", encoding="utf-8") as joined:
                    joined.writelines(mark + sh("cat " + name).strip() for name in files)
                self.lb("@1 --certificate joined")
                self.assertEqual(sh("openssl s_client -connect 127.0.0.1:443 -showcerts")
                                 .count("BEGIN CERTIFICATE"), 2)
                self.doCleanups()

    def test_the_other_labels_of_openssl_load(self):
        certificate("a", "DNS:a.test")
        certificate("b", "DNS:b.test")
        sh("openssl x509 -in a.crt -addtrust serverAuth -setalias shop -trustout >joined")
        sh("sed 's/ CERTIFICATE/ X509&/' b.crt | cat - a.key >>joined")
        self.lb("@1 --certificate joined")
        shown = sh("openssl s_client -connect 127.0.0.1:443 -showcerts")
        for name in "a.crt", "b.crt":
            self.assertIn(sh("cat " + name).strip(), shown)

    def test_a_wrong_key_is_refused_with_both_names(self):
        certificate("a", "DNS:a.test")
        certificate("b", "DNS:b.test")
        self.assertIn("a.crt:b.key: the key does not belong",
                      sh(f"{SWARMBOX} lb --backend 127.0.0.1:1 --certificate a.crt:b.key"))

    def test_a_certificate_that_expires_while_lb_runs_is_logged(self):
        dated("short", "DNS:a.test", -9, 2)
        self.lb("@1 --certificate short.pem")
        eventually(lambda: "short.pem expired at" in sh("cat log"), 50)

    def test_a_client_gets_ecdsa_if_it_can_check_that_and_else_rsa(self):
        certificate("ec", "DNS:a.test")
        certificate("rsa", "DNS:a.test", "rsa:2048 -days 90")
        self.lb("@1 --certificate ec.pem --certificate rsa.pem")
        for options, name in (("", "ec"), ("-tls1_2 -cipher aRSA", "rsa"),
                              ("-tls1_2 -cipher aECDSA", "ec"),
                              ("-sigalgs RSA+SHA256:RSA-PSS+SHA256", "rsa")):
            self.assertEqual(shown("-servername a.test " + options), name, options)

    def test_a_long_chain_and_a_large_certificate_are_sent_whole(self):
        hosts = ",".join(f"DNS:{'h' * 50}{i}.test" for i in range(300))
        certificate("0", "DNS:root")
        for i in range(1, 7):
            leaf = " -addext basicConstraints=CA:false" if i == 6 else ""
            certificate(str(i), hosts + ",DNS:a.test" if leaf else "DNS:issuer",
                        f"{'rsa:2048' if leaf else EC} -CA {i - 1}.crt -CAkey {i - 1}.key{leaf}")
        sh("cat 6.pem 5.crt 4.crt 3.crt 2.crt 1.crt >chain.pem")
        self.lb("@1 --certificate chain.pem")
        self.assertIn("GET /", sh("curl -sS --connect-to ::127.0.0.1: --cacert 0.crt https://a.test"))
        sh("cat 6.key" + " 1.crt" * 17 + " >endless.pem")
        said = subprocess.run([SWARMBOX, "lb", "--backend", "127.0.0.1:1", "--certificate",
                               "endless.pem"], capture_output=True, text=True, check=False)
        self.assertIn("endless.pem: the chain has more than 16 certificates", said.stderr)
