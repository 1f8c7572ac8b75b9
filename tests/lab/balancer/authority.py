"""A certificate authority for ACME that behaves as Boulder's documentation says, with faults.

Like Boulder it reuses only a pending or ready order, answers a second "replaces" of a certificate
with 409, and has renewal information and profiles. It checks no signature; Pebble does (peers.py).
"""
import base64
import http.server
import json
import ssl
import threading
import time

from stage import certificate, get, sh, write

URL = "https://127.0.0.1:14001"
ERROR = "urn:ietf:params:acme:error:"


def decode(text):
    return base64.urlsafe_b64decode(text + "==")


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        payload = json.loads(decode(json.loads(body)["payload"]) or "{}") if body else {}
        status, headers, answer = self.server.take(self.path, payload)
        text = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
        self.send_response(status)
        for name, value in {"Replay-Nonce": "n", "Content-Length": len(text), **headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = answer

    def log_message(self, *_):
        pass


class Authority(http.server.HTTPServer):
    """faults: the first word of a path -> answers that replace its next ones."""

    def __init__(self, cleanup):
        super().__init__(("127.0.0.1", 14001), Handler)
        certificate("authority", "IP:127.0.0.1")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("authority.pem")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.faults, self.requests, self.orders, self.windows, self.issued = {}, [], [], {}, []
        self.poll_s, self.days = 0, 90
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()
        cleanup(self.server_close)
        cleanup(self.shutdown)

    def times(self, word):
        return [at for at, asked in self.requests if asked == word]

    def take(self, path, payload):
        word, _, name = path[1:].partition("/")
        self.requests.append((time.monotonic(), word))
        if self.faults.get(word):
            return self.faults[word].pop(0)
        return getattr(self, "on_" + word)(name, payload)

    def on_directory(self, *_):
        return 200, {}, {"newNonce": URL + "/nonce", "newAccount": URL + "/account",
                         "newOrder": URL + "/new", "renewalInfo": URL + "/window",
                         "meta": {"profiles": {"classic": "", "shortlived": ""}}}

    def on_nonce(self, *_):
        return 204, {}, ""

    def on_account(self, *_):
        return 200, {"Location": URL + "/account/1"}, {}

    def on_new(self, _, payload):
        for n, order in enumerate(self.orders):
            if order["status"] in ("pending", "ready"):
                return self.on_order(n)
            if "replaces" in payload and payload["replaces"] == order.get("replaces"):
                return 409, {}, {"type": ERROR + "alreadyReplaced"}
        n = len(self.orders)
        self.orders.append({**payload, "status": "pending", "finalize": f"{URL}/finalize/{n}",
                            "authorizations": [f"{URL}/authorization/{n}"]})
        return self.on_order(n)

    def on_order(self, n, _=None):
        order = self.orders[int(n)]
        if order["status"] == "processing" and len(self.times("order")) > order["polls"]:
            order.update(status="valid", certificate=f"{URL}/certificate/{n}")
        return 200, {"Location": f"{URL}/order/{n}", "Retry-After": self.poll_s}, order

    def on_authorization(self, n, _):
        status = self.orders[int(n)]["status"].replace("ready", "valid")
        return 200, {}, {"status": status, "challenges": [{
            "type": "http-01", "status": status, "url": f"{URL}/challenge/{n}",
            "error": {"detail": "no answer at port 80"}}]}

    def on_challenge(self, n, _):
        order = self.orders[int(n)]
        host = order["identifiers"][0]["value"]
        for _ in range(3000):  # lb reads the new account's thumbprint when it has the time
            if get("/.well-known/acme-challenge/token", Host=host).body.startswith(b"token."):
                break
            time.sleep(0.02)
        order["status"] = "invalid" if host.startswith("bad") else "ready"
        return 200, {}, {}

    def on_finalize(self, n, payload):
        order = self.orders[int(n)]
        if order["status"] != "ready":
            return 403, {}, {"type": ERROR + "orderNotReady"}
        with open("request.der", "wb") as f:
            f.write(decode(payload["csr"]))
        write("extensions", "authorityKeyIdentifier=keyid")
        serial = 0x80 + len(self.issued)  # DER gives it a leading zero
        order["chain"] = sh(
            "openssl x509 -req -inform der -in request.der -CA authority.crt -CAkey authority.key "
            f"-copy_extensions copy -extfile extensions -set_serial {serial} -days {self.days} "
            "2>/dev/null; cat" + " authority.crt" * 5)
        key_id = sh("openssl x509 -in authority.crt -noout -ext subjectKeyIdentifier").split()[-1]
        self.issued.append(encode(bytes.fromhex(key_id.replace(":", ""))) + "." +
                           encode(bytes([0, serial])))
        order.update(status="processing", polls=len(self.times("order")))
        return self.on_order(n)

    def on_certificate(self, n, _):
        return 200, {}, self.orders[int(n)]["chain"]

    def on_window(self, name, _):
        if name not in self.issued:
            return 404, {}, {"type": ERROR + "malformed"}
        days = self.windows.get(self.issued.index(name), 60)
        start, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + d * 86400))
                      for d in (days - 2, days))
        return 200, {"Retry-After": 21600}, {"suggestedWindow": {"start": start, "end": end}}
