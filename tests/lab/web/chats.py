"""Web hooks that accept and refuse as Slack, Discord, Teams and ntfy do, at their usual paths.

    chats.py PORT           prints what people would read, as "SERVICE: LINE"
    chats.py 0 COMMAND      the same while this shell command runs, with the address in $CHATS
"""
import base64
import http.server
import json
import os
import re
import subprocess
import sys
import threading


class RefusedError(Exception):
    """Has the status and the body."""


def parse(request, body, refusal):
    if request.headers.get_content_type() != "application/json":
        raise RefusedError(400, refusal)
    try:
        return json.loads(body)
    except ValueError:
        raise RefusedError(400, refusal) from None


def slack(request, body):
    text = parse(request, body, "invalid_payload").get("text")
    if not text:
        raise RefusedError(400, "no_text")
    return 200, text


def discord(request, body):
    invalid = '{"message": "The request body contains invalid JSON.", "code": 50109}'
    text = parse(request, body, invalid).get("content")
    if not text:
        raise RefusedError(400, '{"message": "Cannot send an empty message", "code": 50006}')
    if len(text) > 2000:
        raise RefusedError(400, '{"content": ["Must be 2000 or fewer in length."]}')
    return 200 if "wait=true" in request.path else 204, text


def teams(request, body):
    """A workflow answers before it runs, and then drops all but Adaptive Cards."""
    message = parse(request, body, '{"error":{"code":"InvalidRequestContent"}}')
    cards = [a["content"] for a in message.get("attachments", [])
             if a["contentType"] == "application/vnd.microsoft.card.adaptive"]
    if message.get("type") != "message" or len(body) > 28000:
        cards = []
    return 202, "\n".join(block["text"] for card in cards if card["type"] == "AdaptiveCard"
                          for block in card["body"] if block["type"] == "TextBlock")


def ntfy(request, body):
    login = "Basic " + base64.b64encode(b"ann:p@ss").decode()
    if request.path.endswith("/private") and request.headers["Authorization"] != login:
        raise RefusedError(403, '{"code":40301,"http":403,"error":"forbidden"}')
    if len(body) >= 4096:
        raise RefusedError(
            400, '{"code":40014,"http":400,"error":"invalid request: attachments not allowed"}')
    return 200, body.decode()


def unknown(request, _body):
    raise RefusedError(404, f"Cannot POST\n{request.path}")


SERVICES = {
    r"/services/T\w+/B\w+/\w+|/api/webhooks/\d+/\w+/slack": slack,
    r"/api(/v\d+)?/webhooks/\d+/\w+": discord,
    r".*/workflows/\w+/triggers/manual/paths/invoke": teams,
    r"/[-\w]+": ntfy,
    r".*": unknown,
}


class Chats(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        service = next(s for path, s in SERVICES.items()
                       if re.fullmatch(path, self.path.partition("?")[0]))
        try:
            (status, text), answer = service(self, body), ""
        except RefusedError as refusal:
            (status, answer), text = refusal.args, ""
        for line in text.splitlines():
            print(f"{service.__name__}: {line}", flush=True)
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer.encode())


server = http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Chats)
if len(sys.argv) == 2:
    server.serve_forever()
threading.Thread(target=server.serve_forever, daemon=True).start()
os.environ["CHATS"] = f"127.0.0.1:{server.server_port}"
sys.exit(subprocess.call(["sh", "-c", sys.argv[2]]))
