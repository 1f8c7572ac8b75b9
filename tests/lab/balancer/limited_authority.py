"""limited_authority.py PORT PEBBLE_PORT PEM: Pebble with a rate limit, which it lacks itself.

Each order for limited.test is printed, and answered as Let's Encrypt's documentation says. PEM has
the key and the certificate of both servers.
"""
import base64
import http.client
import http.server
import json
import ssl
import sys

port, pebble_port, pem = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
LIMIT = {"type": "urn:ietf:params:acme:error:rateLimited", "status": 429,
         "detail": "too many certificates (5) already issued"}


class Handler(http.server.BaseHTTPRequestHandler):
    def ask_pebble(self, body):
        trust = ssl.create_default_context(cafile=pem)
        trust.check_hostname = False
        pebble = http.client.HTTPSConnection("127.0.0.1", pebble_port, context=trust)
        pebble.request(self.command, self.path, body, dict(self.headers))
        answer = pebble.getresponse()
        own = ("content-length", "transfer-encoding")
        return answer.status, [h for h in answer.getheaders() if h[0].lower() not in own], \
            answer.read()

    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        payload = base64.urlsafe_b64decode(json.loads(body)["payload"] + "==") if body else b""
        if b'"limited.test"' in payload:
            print("refused", flush=True)
            status, headers, body = 429, [("Retry-After", "100000")], json.dumps(LIMIT).encode()
        else:
            status, headers, body = self.ask_pebble(body)
        self.send_response_only(status)
        for name, value in [*headers, ("Content-Length", str(len(body)))]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_POST = answer


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(pem)
server = http.server.ThreadingHTTPServer(("", port), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
