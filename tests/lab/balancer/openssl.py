"""What only the binary of `make TLS=openssl` has. test_balancer.sh runs it."""
import ssl

from stage import Stage, certificate, dial, eventually, get, is_open, rest, sh
from tls import REQUEST, context


def newest():
    c = context()
    c.maximum_version = c.minimum_version = ssl.TLSVersion.TLSv1_3
    return c


def hello_with_key_share(group, size):
    """A hello of TLS 1.3 that offers only this group, with a key of zeros but for its end."""
    def sized(length, data):
        return len(data).to_bytes(length, "big") + data

    share = group + sized(2, bytes(size - 32) + bytes([9] + [0] * 31))
    extensions = b"".join(bytes([0, kind]) + sized(2, data) for kind, data in (
        (43, b"\2\3\4"), (10, sized(2, group)), (13, sized(2, b"\4\3")), (51, sized(2, share))))
    body = b"\3\3" + bytes(32) + b"\0" + sized(2, b"\x13\1") + b"\1\0" + sized(2, extensions)
    return b"\x16\3\1" + sized(2, b"\1" + sized(3, body))


class Newest(Stage):
    def test_both_kinds_of_keys_serve_and_resume(self):
        certificate("ec", "DNS:a.test")
        certificate("rsa", "DNS:b.test", "rsa:4096")
        self.lb("@1 --certificate ec.pem --certificate rsa.pem")
        for host in "a.test", "b.test":
            client, session = newest(), None
            for is_resumed in False, True:
                s = client.wrap_socket(dial(443), server_hostname=host, session=session,
                                       suppress_ragged_eofs=False)
                s.sendall(REQUEST.replace(b"/ ", b"/big?300000 "))
                first = s.recv(1)
                session = s.session
                self.assertEqual(s.session_reused, is_resumed)
                self.assertEqual(len((first + rest(s)).partition(b"\r\n\r\n")[2]), 300000)

    def test_a_second_hello_works_with_rsa(self):
        certificate("rsa", "DNS:a.test", "rsa:2048")
        self.lb("@1 --certificate rsa.pem")
        said = sh(r"printf 'GET / HTTP/1.0\r\n\r\n' | openssl s_client -ign_eof -msg -tls1_3 "
                  "-groups ffdhe2048:P-256 -connect 127.0.0.1:443")
        self.assertEqual(said.count("ClientHello"), 2)
        self.assertIn("200 OK", said)

    def test_the_post_quantum_key_exchange_is_accepted(self):
        certificate("ec", "DNS:a.test")
        self.lb("@1 --certificate ec.pem")
        x25519_mlkem768 = b"\x11\xec"
        with dial(443) as s:
            s.sendall(hello_with_key_share(x25519_mlkem768, 1184 + 32))
            self.assertIn(x25519_mlkem768 + (1088 + 32).to_bytes(2, "big"), s.recv(200))

    def test_a_backend_may_have_only_the_newest_version(self):
        certificate("rsa", "DNS:a.test", "rsa:2048")
        self.start("openssl s_server -accept 127.0.0.1:4 -tls1_3 -www -cert rsa.pem")
        eventually(lambda: is_open(4))
        self.lb(self.routes("\n".join(
            f'{name}: {{ path: /{name}, backend: "@4", backend-protocol: https, '
            f"backend-ca: rsa.crt, backend-name: {name}.test }}" for name in "ab")))
        self.assertIn(b"New, TLSv1.3", get("/a").body)
        self.assertEqual(get("/b").status, 502)
        self.assertIn("for another name", sh("cat log"))

    def test_a_route_can_require_the_newest_version(self):
        certificate("ec", "DNS:a.test,DNS:b.test,DNS:c.test,DNS:*.d.test")
        site = 'certificate: ec.pem, backend: "@1"'
        self.lb(self.routes(
            f'strict: {{ host: [a.test, "*.d.test"], {site}, require-tls13: true }}\n'
            f"open: {{ host: [b.test, c.test], {site} }}\n"
            f"part: {{ host: c.test, path: /in, {site}, require-tls13: true }}\n"))

        def status(client, name, host, path="/"):
            s = client.wrap_socket(dial(443), server_hostname=name)
            s.sendall(f"GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n".encode())
            return int(rest(s).split()[1])

        for name in "a.test", "A.test", "x.d.test":
            self.assertEqual(status(newest(), name, name), 200)
            self.assertRaisesRegex(ssl.SSLError, "PROTOCOL_VERSION", status, context(), name, name)
        self.assertEqual(status(context(), "b.test", "b.test"), 200)
        self.assertEqual(status(context(), "b.test", "a.test"), 421)
        self.assertEqual(status(context(), None, "a.test"), 421)
        self.assertEqual(status(context(), "c.test", "c.test"), 200)
        self.assertEqual(status(context(), "c.test", "c.test", "/in"), 421)
        self.assertEqual(status(newest(), "c.test", "c.test", "/in"), 200)
        said = sh("curl -sk --http2 --tls-max 1.2 --connect-to ::127.0.0.1: https://c.test/in "
                  "-w '%{http_code} by %{http_version}'")
        self.assertIn("421 by 2", said)

    def test_older_versions_and_ciphers_are_refused(self):
        certificate("rsa", "DNS:a.test", "rsa:2048")
        self.lb("@1 --certificate rsa.pem")
        for options in "-tls1_1 -cipher ALL:@SECLEVEL=0", "-tls1_2 -cipher AES128-GCM-SHA256:SHA1":
            said = sh(f"openssl s_client -connect 127.0.0.1:443 {options}")
            self.assertIn("SSL alert number", said)
