"""Web hooks that accept and refuse as the chat services do, at their usual paths.

    chats.py PORT           prints what people would read, as "SERVICE: LINE"
    chats.py 0 COMMAND      the same while this shell command runs, with the address in $CHATS
"""
import base64
import html
import http.server
import json
import os
import re
import subprocess
import sys
import threading
import urllib.parse


class RefusedError(Exception):
    """Has the status and the body."""


def query_of(request):
    return dict(urllib.parse.parse_qsl(request.path.partition("?")[2]))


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
    blocks = [block for card in cards if card["type"] == "AdaptiveCard" for block in card["body"]]
    return 202, "\n".join("".join(run["text"] for run in block["inlines"])
                          for block in blocks if block["type"] == "RichTextBlock")


def ntfy(request, body):
    login = "Basic " + base64.b64encode(b"ann:p@ss").decode()
    if request.path.endswith("/private") and request.headers["Authorization"] != login:
        raise RefusedError(403, '{"code":40301,"http":403,"error":"forbidden"}')
    if len(body) > 4096:
        raise RefusedError(
            400, '{"code":40014,"http":400,"error":"invalid request: attachments not allowed"}')
    return 200, body.decode()


def google_error(message):
    error = {"code": 400, "message": message, "status": "INVALID_ARGUMENT"}
    return json.dumps({"error": error}, indent=2)


def google_chat(request, body):
    message = parse(request, body, google_error("Invalid JSON payload received."))
    for name in message:
        if name not in ("text", "cardsV2", "thread", "markupSyntax"):
            raise RefusedError(400, google_error(
                f'Invalid JSON payload received. Unknown name "{name}": Cannot find field.'))
    if not message.get("text"):
        raise RefusedError(400, google_error("Message cannot be empty."))
    if len(body) > 32000:
        raise RefusedError(400, google_error("Message is too long."))
    return 200, re.sub(r"(?s)```\n(.*?)\n```", r"\1", message["text"])


def gotify_error(status, description):
    return json.dumps({"error": http.HTTPStatus(status).phrase, "errorCode": status,
                       "errorDescription": description})


def gotify(request, body):
    if query_of(request).get("token") != "AppToken":
        raise RefusedError(401, gotify_error(
            401, "you need to provide a valid access token or user credentials to access this api"))
    required = gotify_error(400, "Field 'message' is required")
    message = parse(request, body, required)
    if not message.get("message"):
        raise RefusedError(400, required)
    if not isinstance(message.get("priority", 0), int):
        raise RefusedError(400, gotify_error(400, "json: cannot unmarshal into int"))
    return 200, message["message"]


def telegram_error(status, description, **more):
    return RefusedError(
        status, json.dumps({"ok": False, "error_code": status, "description": description, **more}))


def telegram(request, body):
    """The group -7 has become the supergroup -1007. The URL's parameters override the body's."""
    if not request.path.startswith("/bot123:sesame/"):
        raise telegram_error(401, "Unauthorized")
    message = parse(request, body, "Bad Request") | query_of(request)
    text, chat = message.get("text", ""), str(message.get("chat_id", ""))
    if message.get("parse_mode") == "HTML":
        text = re.sub(r"(?s)<pre>(.*?)</pre>", r"\1", text)
        if "<" in text:
            raise telegram_error(400, "Bad Request: can't parse entities: Unsupported start tag")
        text = html.unescape(text)
    if not text:
        raise telegram_error(400, "Bad Request: message text is empty")
    if not chat:
        raise telegram_error(400, "Bad Request: chat_id is empty")
    if chat == "-7":
        raise telegram_error(400, "Bad Request: group chat was upgraded to a supergroup chat",
                             parameters={"migrate_to_chat_id": -1007})
    if chat != "-1007":
        raise telegram_error(400, "Bad Request: chat not found")
    if len(text) > 4096:
        raise telegram_error(400, "Bad Request: message is too long")
    return 200, text


def unknown(request, _body):
    raise RefusedError(404, f"Cannot POST\n{request.path}")


SERVICES = {
    r"/services/T\w+/B\w+/\w+|/api/webhooks/\d+/\w+/slack": slack,
    r"/api(/v\d+)?/webhooks/\d+/\w+": discord,
    r".*/workflows/\w+/triggers/manual/paths/invoke": teams,
    r"/v1/spaces/[-\w]+/messages": google_chat,
    r"(/\w+)?/message": gotify,
    r"/bot[^/]+/sendMessage": telegram,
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
