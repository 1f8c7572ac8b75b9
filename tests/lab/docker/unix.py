"""Requests to a unix socket, for the scripts of this folder."""
import http.client
import json
import socket

API = "/run/swarmbox/docker.sock"


def connect():
    s = socket.socket(socket.AF_UNIX)
    s.connect(API)
    s.settimeout(60)
    return s


def ask(method, target, body=None):
    """Returns the status and the answer: decoded if it is JSON, of a stream its first line."""
    c = http.client.HTTPConnection("d")
    c.sock = connect()
    c.request(method, target, body if body is None or isinstance(body, bytes) else json.dumps(body),
              {"Content-Type": "application/json", "X-Swarmbox-Level": "255"})
    answer = c.getresponse()
    text = answer.read().decode(errors="replace")
    c.close()
    is_json = text and answer.getheader("Content-Type") == "application/json"
    return answer.status, json.JSONDecoder().raw_decode(text)[0] if is_json else text
