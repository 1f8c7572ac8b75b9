"""The shop's checkout: ../shop/project, and a compose file that extends its services.

A shop is a dictionary with a Service for each of four roles:

    db      PostgreSQL on a volume. It stops only when its last client has left.
    files   takes uploads into a volume and into ./media. It also finishes its requests first.
    web     two built replicas with a route, which are updated with start-first.
    proxy   nginx before web. The operator never edits it.

In the project, web has the uploads. Here `files` takes them with web's code, so that web must
serve through each drain, and a second writer of the files is a violation.

Each server tells its clients all that the operator can edit.
"""

import json
from dataclasses import dataclass, replace

from hosts import MANAGER, checkout

GRACE_S = 10
REPLICAS = {"db": 1, "files": 1, "web": 2, "proxy": 1}
PORTS = {"db": 5432, "files": 8081, "web": 8080, "proxy": 8088, "route": 80}
STORES = ("uploads", "media")
PROJECT_FILE = "project.yaml"
ALERTS = {"deploy": {"labels": {"swarmbox.alert-after": "5s"}}}


@dataclass(frozen=True)
class Service:
    name: str
    port: int
    edition: int = 1  # of the image
    setting: int = 0
    mount: str = "/data"  # where the container has its data
    is_broken: bool = False  # the program exits at once
    life_s: int = 9999999  # web's program fails after so long

    def answer(self):
        return f"{self.name} {self.edition} {self.setting} {self.mount} {self.life_s}"


class Proxy(Service):
    def answer(self):
        return "proxy 1"


FIRST = {
    "db": Service("db", PORTS["db"], mount="/var/lib/postgresql/data"),
    "files": Service("files", PORTS["files"]),
    "web": Service("web", PORTS["web"]),
    "proxy": Proxy("proxy", PORTS["proxy"]),
}


def edited(shop, role, **changes):
    return shop | {role: replace(shop[role], **changes)}


# A shell prelude that takes the version from variables and files, so that all versions of a service
# have the same command, as with a public image.
PRELUDE = """
[ -z "$BROKEN" ] || exit 1
[ ! -e /www/version ] || read -r EDITION </www/version
ANSWER="$NAME $EDITION $SETTING $MOUNT $LIFE"
"""
DB = 'exec docker-entrypoint.sh postgres -c cluster_name="$ANSWER"'
# Each running server appends its signature to each store's journal. Two writers at once show as
# alternating signatures.
FILES = """
echo "$ANSWER" >/www/answer
httpd -p 80 -h /www
signature="$NAME@$(cat /proc/sys/kernel/random/uuid)" told=
trap told=yes TERM
while [ -z "$told" ] || pidof slow >/dev/null; do
    for store in uploads media; do echo $signature >>$MOUNT/$store/journal; done
    sleep 0.2
done
"""
WEB = """
echo "$ANSWER" >/www/answer
httpd -p 80 -h /www
trap 'sleep 1; exit' TERM
sleep $LIFE & wait
exit 1
"""
SCRIPTS = {
    "writers": "uniq $MOUNT/$QUERY_STRING/journal",
    "slow": "head -c $CONTENT_LENGTH >/dev/null\necho done",
}


def common_keys(service, program, port, **variables):
    return {
        "command": ["/bin/sh", "-c", (PRELUDE + program).replace("$", "$$")],
        "environment": {"NAME": service.name, "SETTING": str(service.setting),
                        "MOUNT": service.mount, "BROKEN": "yes" if service.is_broken else "",
                        "LIFE": str(service.life_s)} | variables,
        "ports": [f"{service.port}:{port}"],
        "restart": "unless-stopped",
        "stop_signal": "SIGTERM",
        "stop_grace_period": f"{GRACE_S}s",
    } | ALERTS


def extending(role):
    """Without depends_on, each service must run wherever the others are down."""
    return {"extends": {"file": PROJECT_FILE, "service": role}, "depends_on!": []}


def compose_file(shop):
    """A key that ends in "!" replaces the project's value, instead of adding to it."""
    db, files, web = shop["db"], shop["files"], shop["web"]
    postgres = {"PGDATA": db.mount, "POSTGRES_INITDB_ARGS": "--data-checksums",
                "POSTGRES_HOST_AUTH_METHOD": "trust"}
    services = {
        db.name: extending("db") | common_keys(db, DB, 5432, **postgres) | {
            "image": f"$REGISTRY/postgres:{db.edition}",
            "volumes!": [f"rows:{db.mount}", "./db/init:/docker-entrypoint-initdb.d:ro"],
        },
        files.name: common_keys(files, FILES, 80) | {
            "image": f"$REGISTRY/base:{files.edition}",
            "volumes": [f"uploads:{files.mount}/uploads", f"./media:{files.mount}/media",
                        "./scripts:/www/cgi-bin:ro"],
        },
        web.name: extending("web") | common_keys(web, WEB, 80, PGHOST=db.name) | {
            "volumes!": [],
            # Check a short-lived program's health often, so that its rollout ends before it fails.
            "healthcheck": {"interval": "1s"} if web.life_s < Service.life_s else {},
        },
        "proxy": extending("proxy") | ALERTS,
    }
    text = json.dumps({"services": services, "volumes": {"rows": {}, "uploads": {}}}, indent=2)
    return text.replace('!": ', '": !override ')


def set_project_aside():
    (checkout(MANAGER) / "compose.yaml").rename(checkout(MANAGER) / PROJECT_FILE)


def check_out(shop):
    """Writes the files that differ, as git does."""
    texts = {
        "compose.yaml": compose_file(shop),
        "web/app/version": f"{shop['web'].edition}\n",
        "scripts/shop": (checkout(MANAGER) / "web/app/cgi-bin/shop").read_text(),
    }
    for name, script in SCRIPTS.items():
        texts[f"scripts/{name}"] = f"#!/bin/sh\nprintf 'Content-Type: text/plain\\n\\n'\n{script}\n"
    for name, text in texts.items():
        path = checkout(MANAGER) / name
        if not path.exists() or path.read_text() != text:
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
            path.chmod(0o755 if text.startswith("#!") else 0o644)
