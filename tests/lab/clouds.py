"""Providers for tests: the APIs of DigitalOcean, Hetzner and Amazon over TLS,
whose servers are hosts of the lab.

    clouds.py PORT CERT KEY SSHKEY ADDRESS...

Each new server gets the next ADDRESS; SSHKEY opens that host, to install new keys there.

digitalocean.json and hetzner.json have the forms of requests and answers from the providers' OpenAPI
descriptions, as JSON schemas. (Hetzner's description lists only names as ssh_keys; its own clients send
numbers.) A request with another form or an unknown member gets 422 and counts as a fault, and so does an
answer of ours. A server's name chooses what goes wrong:

    busy    429, then 500, before it answers        lost    created, but the connection breaks
    slow    answers take 2 s                        never   does not start

GET /left prints the number of servers, keys and faults, and the last fault.
"""
import json
import os
import re
import socket
import ssl
import subprocess
import sys
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit

from amazon import Amazon

import jsonschema

from amazon import Amazon

ssh_key, free = sys.argv[4], sys.argv[5:]
faults, numbers = [], iter(range(1000, 1 << 30))


class Refusal(Exception):
    """An answer's status, message and headers."""


def schemas(name):
    """{route: its schemas}, with each reference replaced by what it refers to."""
    with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), name + ".json"), encoding="utf-8") as f:
        whole = json.load(f)

    def resolve(value):
        if isinstance(value, list):
            return [resolve(v) for v in value]
        if not isinstance(value, dict):
            return value
        if "$ref" in value:
            return resolve(whole["definitions"][value["$ref"].split("/")[-1]])
        return {k: resolve(v) for k, v in value.items()}
    return resolve(whole["routes"])


def flat(schema):
    """The schema without combinations; of alternatives, the first."""
    result = dict(schema, properties=dict(schema.get("properties", {})), required=list(schema.get("required", [])))
    for part in schema.get("allOf", []) + schema.get("oneOf", [])[:1] + schema.get("anyOf", [])[:1]:
        part = flat(part)
        result["properties"].update(part["properties"])
        result["required"] += part["required"]
        result.setdefault("type", part.get("type", "object"))
    return result


def complete(schema, value):
    """The value with all members that the schema requires."""
    if value is None and {"type": "null"} in schema.get("anyOf", []):
        return None
    schema = flat(schema)
    kinds = schema.get("type", "object")
    kind = kinds[0] if isinstance(kinds, list) else kinds
    if value is None and "null" in kinds:
        return None
    if kind == "object":
        value = value or {}
        return dict(value, **{k: complete(v, value.get(k)) for k, v in schema["properties"].items()
                              if k in value or k in schema["required"]})
    if kind == "array":
        return [complete(schema["items"], v) for v in value or []]
    if value is not None:
        return value
    if "enum" in schema:
        return schema["enum"][0]
    if schema.get("format") == "date-time":
        return "2026-01-01T00:00:00Z"
    return {"string": "x", "boolean": False}.get(kind, schema.get("minimum", 1))


def fault(schema, value):
    """What is wrong with the form of the value; None: nothing."""
    unknown = set(value) - set(flat(schema)["properties"])
    error = jsonschema.exceptions.best_match(jsonschema.Draft4Validator(schema).iter_errors(value))
    return "unknown: %s" % sorted(unknown) if unknown else error and "%s: %s" % (list(error.path), error.message)


class Provider:
    """Keys, servers, and what goes wrong with them. `routes` names the function for each request, which gets
    the words of the path, the query and the body, and returns the answer's status and its important members."""
    images, unknown_image = (), ""

    def __init__(self, name=None):
        self.schemas, self.servers = name and schemas(name), {}
        self.keys = {7: {"id": 7, "name": "own", "public_key": "ssh-ed25519 own", "fingerprint": "41:d9:07"}}

    def find(self, text):
        """The route of "GET /v2/droplets/7", and the words in its path."""
        for route in self.schemas:
            match = re.match(re.sub(r"{\w+}", "([^/]+)", route) + "$", text)
            if match:
                return route, [unquote(word) for word in match.groups()]
        raise Refusal(404, "there is no " + text)

    def key(self, word):
        """The key with this number or fingerprint."""
        for key in self.keys.values():
            if word in (str(key["id"]), key["fingerprint"]):
                return key
        raise Refusal(404, "no such key")

    def server(self, word):
        if int(word) not in self.servers:
            raise Refusal(404, "no such server")
        return self.servers[int(word)]

    def add_key(self, body):
        number = next(numbers)
        self.keys[number] = dict(body, id=number, fingerprint="41:d9:%02x" % (number % 256))
        return self.keys[number]

    def add_server(self, body):
        """The host's cloud-init writes the keys."""
        if self.images and body["image"] not in self.images:
            raise Refusal(422, self.unknown_image)
        number, address = next(numbers), free.pop(0)
        for key in body["ssh_keys"]:
            if key != 7:
                subprocess.run(["ssh", "-i", ssh_key, "-o", "StrictHostKeyChecking=no", "-o", "LogLevel=ERROR",
                                "-o", "UserKnownHostsFile=/dev/null", "root@" + address, "cat >>.ssh/authorized_keys"],
                               input=self.keys[key]["public_key"].encode() + b"\n", check=True)
        self.servers[number] = {"id": number, "name": body["name"], "state": "new", "address": address, "asked": 0,
                                "labels": body.get("labels", {}), "region": body.get("region")}
        if body["name"] == "lost":
            raise ConnectionError
        return self.servers[number]

    def ask(self, word):
        """The server, which has started when it is asked again."""
        server = self.server(word)
        server["asked"] += 1
        if server["name"] == "busy" and server["asked"] < 3:
            raise Refusal(*[(429, "Too many requests", ("Retry-After", "1")), (500, "Server Error")]
                          [server["asked"] - 1])
        if server["name"] == "slow":
            time.sleep(2)
        if server["asked"] > 1 and server["name"] != "never" and server["state"] == "new":
            server["state"] = "on"
        return server

    def delete_server(self, word):
        free.append(self.servers.pop(self.server(word)["id"])["address"])


class DigitalOcean(Provider):
    images = ("debian-13-x64", "ubuntu-24-04-x64")      # debian-12-x64 is retired
    unknown_image = "You specified an invalid image for Droplet creation."

    def shown(self, server):
        """A droplet is in its region's default VPC. All VPCs have one range, as those of several accounts may."""
        private = "10.128.0." + server["address"].split(".")[-1]
        v4 = [] if server["state"] == "new" else [
            {"type": "private", "ip_address": private, "netmask": "255.255.0.0", "gateway": "nil"},
            {"type": "public", "ip_address": server["address"], "netmask": "255.255.255.0"}]
        return {"id": server["id"], "name": server["name"], "networks": {"v4": v4},
                "vpc_uuid": str(uuid.uuid5(uuid.NAMESPACE_DNS, server["region"])),
                "status": {"new": "new", "on": "active", "off": "off"}[server["state"]]}

    def image(self, slug):
        if slug not in self.images:
            raise Refusal(404, "no such image")
        return {"slug": slug, "public": True, "status": "available"}

    def page(self, query, member, values):
        """One on each page, so that the client must read them all."""
        page = int(query["page"])
        links = {"pages": {"next": "https://192.0.2.1/?page=%d" % (page + 1)}} if page < len(values) else {}
        return 200, {member: values[page - 1:page], "links": links, "meta": {"total": len(values)}}

    def act(self, word, kind):
        self.server(word)["state"] = "off" if kind in ("shutdown", "power_off") else "on"
        return 201, {"action": {"type": kind}}

    routes = {
        "GET /v2/regions": lambda p, w, q, b: p.page(q, "regions", [
            {"slug": slug, "available": True, "sizes": ["s-1vcpu-1gb"]} for slug in ("ams3", "nyc3")]),
        "GET /v2/sizes": lambda p, w, q, b: p.page(q, "sizes", [
            {"slug": "s-1vcpu-1gb", "available": True, "price_monthly": 6.0}]),
        "GET /v2/images": lambda p, w, q, b: p.page(q, "images", [p.image(slug) for slug in p.images]),
        "GET /v2/images/{image_id}": lambda p, w, q, b: (200, {"image": p.image(w[0])}),
        "GET /v2/account/keys": lambda p, w, q, b: p.page(q, "ssh_keys", list(p.keys.values())),
        "POST /v2/account/keys": lambda p, w, q, b: (201, {"ssh_key": p.add_key(b)}),
        "GET /v2/account/keys/{ssh_key_identifier}": lambda p, w, q, b: (200, {"ssh_key": p.key(w[0])}),
        "DELETE /v2/account/keys/{ssh_key_identifier}": lambda p, w, q, b: (204, p.keys.pop(p.key(w[0])["id"]) and None),
        "GET /v2/droplets": lambda p, w, q, b: p.page(q, "droplets", [p.shown(s) for s in p.servers.values()]),
        "POST /v2/droplets": lambda p, w, q, b: (202, {"droplet": p.shown(p.add_server(b))}),
        "GET /v2/droplets/{droplet_id}": lambda p, w, q, b: (200, {"droplet": p.shown(p.ask(w[0]))}),
        "DELETE /v2/droplets/{droplet_id}": lambda p, w, q, b: (204, p.delete_server(w[0])),
        "POST /v2/droplets/{droplet_id}/actions": lambda p, w, q, b: p.act(w[0], b["type"]),
    }

    def refusal(self, status, text):
        return {"id": "refused", "message": text}


class Hetzner(Provider):
    images, unknown_image = ("debian-12", "debian-13", "ubuntu-24.04"), "image not found"

    def shown(self, server):
        return {"id": server["id"], "name": server["name"], "public_net": {"ipv4": {"ip": server["address"]}},
                "labels": server["labels"],
                "status": {"new": "initializing", "on": "running", "off": "off"}[server["state"]]}

    def server_type(self, name, price, available):
        places = ("fsn1", "nbg1")
        return {"name": name, "architecture": "x86",
                "locations": [{"name": place, "available": available} for place in places],
                "prices": [{"location": place, "price_monthly": {"net": price}} for place in places]}

    def order(self, body):
        """cx23 is sold out, and fsn1 is closed, which only an order shows."""
        if body["location"] == "fsn1":
            raise Refusal(412, "server location disabled")
        if body["server_type"] != "cpx12":
            raise Refusal(412, "error during placement")
        return self.add_server(body)

    def named(self, query, member, values):
        return 200, {member: [v for v in values if v["name"] == query["name"]]}

    def act(self, word, state):
        self.server(word)["state"] = state
        return 201, self.action("running")

    def action(self, status):
        return {"action": {"id": 1, "status": status}}

    routes = {
        "GET /v1/server_types": lambda p, w, q, b: (200, {"server_types": [
            p.server_type("cx23", "3.4900000000", False), p.server_type("cpx12", "5.9900000000", True)]}),
        "GET /v1/images": lambda p, w, q, b: (200, {"images": [{"name": name} for name in p.images]}),
        "GET /v1/actions/{id}": lambda p, w, q, b: (200, p.action("success")),
        "GET /v1/servers": lambda p, w, q, b: p.named(q, "servers", [p.shown(s) for s in p.servers.values()]),
        "POST /v1/servers": lambda p, w, q, b: (201, dict(p.action("running"), server=p.shown(p.order(b)))),
        "GET /v1/servers/{id}": lambda p, w, q, b: (200, {"server": p.shown(p.ask(w[0]))}),
        "DELETE /v1/servers/{id}": lambda p, w, q, b: (200, p.delete_server(w[0]) or p.action("running")),
        "POST /v1/servers/{id}/actions/poweron": lambda p, w, q, b: p.act(w[0], "on"),
        "POST /v1/servers/{id}/actions/poweroff": lambda p, w, q, b: p.act(w[0], "off"),
        "POST /v1/servers/{id}/actions/shutdown": lambda p, w, q, b: p.act(w[0], "off"),
        "POST /v1/servers/{id}/actions/reboot": lambda p, w, q, b: p.act(w[0], "on"),
        "GET /v1/ssh_keys": lambda p, w, q, b: p.named(q, "ssh_keys", list(p.keys.values())),
        "POST /v1/ssh_keys": lambda p, w, q, b: (201, {"ssh_key": p.add_key(b)}),
        "GET /v1/ssh_keys/{id}": lambda p, w, q, b: (200, {"ssh_key": p.key(w[0])}),
        "DELETE /v1/ssh_keys/{id}": lambda p, w, q, b: (204, p.keys.pop(p.key(w[0])["id"]) and None),
    }

    def refusal(self, status, text):
        codes = {401: "unauthorized", 404: "not_found", 412: "resource_unavailable", 422: "invalid_input",
                 429: "rate_limit_exceeded", 500: "server_error"}
        return {"error": {"code": codes[status], "message": text}}


providers = {"/v2/": DigitalOcean("digitalocean"), "/v1/": Hetzner("hetzner"), "/": Provider()}
amazon = Amazon(providers["/"])


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def send(self, status, value, *headers):
        body = b"" if status == 204 else (value if isinstance(value, str) else json.dumps(value)).encode()
        self.send_response(status)
        for name, text in headers:
            self.send_header(name, text)
        if status != 204:
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def check(self, *arguments):
        found = fault(*arguments)
        if found:
            faults.append("%s %s: %s" % (self.command, self.path, found))
            raise Refusal(422, found)

    def serve(self, provider, path, query, body):
        """The answer's status and content."""
        if self.headers.get("Authorization") != "Bearer good":
            raise Refusal(401, "Unable to authenticate you")
        route, words = provider.find(self.command + " " + path)
        form = provider.schemas[route]
        self.check({"properties": form["query"]}, {k: int(v) if v.isdigit() else v for k, v in query.items()})
        if body or form.get("body"):
            self.check(form.get("body") or {}, body)
        status, value = provider.routes[route](provider, words, query, body)
        schema = form["answers"][str(status)]
        value = complete(schema, value) if schema else None
        if schema:
            self.check(schema, value)
        return status, value

    def handle_any(self):
        url = urlsplit(self.path)
        size = int(self.headers.get("Content-Length") or 0)
        body = self.rfile.read(size)
        if url.path == "/left":
            clouds = providers.values()
            self.send(200, [sum(len(p.servers) for p in clouds), sum(len(p.keys) - 1 for p in clouds), len(faults)] +
                      faults[-1:])
            return
        provider = providers[url.path[:4]]
        try:
            if url.path == "/":
                self.send(*amazon.serve(self.headers, body))
            else:
                self.send(*self.serve(provider, url.path, dict(parse_qsl(url.query)), json.loads(body or "{}")))
        except Refusal as why:
            self.send(why.args[0], provider.refusal(*why.args[:2]), *why.args[2:])
        except ConnectionError:
            self.close_connection = True

    do_GET = do_POST = do_DELETE = handle_any

    def log_message(self, form, *args):
        sys.stderr.write(form % args + "\n")


ThreadingHTTPServer.address_family = socket.AF_INET6 if ":" in free[0] else socket.AF_INET
server = ThreadingHTTPServer(("", int(sys.argv[1])), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[2], sys.argv[3])
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
