"""A second project, which never has a checkout on a host. People and CI jobs release it over SSH.

It has ./data, a Caddyfile without :ro, 20 MB of pictures and a build.
"""

import functools
import json
import os
import random
import shutil
import subprocess
from pathlib import Path
from urllib.request import urlopen

from hosts import HOSTS, MANAGER, PATIENCE_S, ViolationError, address, eventually, lab, require

PORT = 8082
DATA = "/var/lib/swarmbox-projects/site/project/data"  # ./data on a host
PICTURES, PICTURE_BYTES = 4, 5_000_000
UMASKS = {"author": 0o022, "colleague": 0o077, "ci": 0o002}
SERVED = {"Caddyfile": "Caddyfile", "site/index.html": "site/index.html", "web/edition": "edition"}
SERVICE = {"stop_signal": "SIGKILL", "restart": "unless-stopped"}


def top():
    return Path(os.environ["WEBSITE"])


def shell(folder, line, umask=0o022):
    """Runs a line on the users' computer, which must succeed."""
    variables = os.environ | {"PATH": f"{top()}/bin:{os.environ['PATH']}", "PWD": str(folder),
                              "SWARMBOX_HOST": f"ssh://root@{address(MANAGER)}"}
    script = ('swarmbox() { "$SWARMBOX" "$@"; }; '
              'git() { command git -c user.name=user -c user.email=user@example.org "$@"; }; ')
    done = subprocess.run(["sh", "-c", script + line], cwd=folder, env=variables, umask=umask,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=120 + PATIENCE_S, check=False)
    require(done.returncode == 0, f"'{line}' exited with {done.returncode}:\n{done.stderr}")
    return done.stdout.strip()


def start_sshd():
    """The manager forgets its server at each reboot."""
    lab("x", MANAGER, "sh", "-c",
        f"[ -e /run/website.pid ] || {{ mkdir -p /run/sshd && /usr/sbin/sshd -f /dev/null "
        f"-h {top()}/key -o AuthorizedKeysFile={top()}/key.pub -o StrictModes=no -o UsePAM=yes "
        "-o PidFile=/run/website.pid; }")


def write_first_checkout(folder):
    image = f"{os.environ['SHOP_REGISTRY']}/base:1"
    services = {
        "db": SERVICE | {"image": image, "command": "sleep 9999999", "volumes": ["./data:/data"]},
        "web": SERVICE | {"build": "web", "command": "httpd -f -h /www", "ports": [f"{PORT}:80"],
                          "volumes": ["./Caddyfile:/www/Caddyfile", "./site:/www/site:ro"]},
    }
    texts = dict.fromkeys(SERVED, "0") | {
        "compose.yml": json.dumps({"services": services}),
        "web/Dockerfile": f"FROM {image}\nCOPY edition /www/\n",
    }
    for name, text in texts.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    for number in range(PICTURES):
        (folder / f"site/{number}.jpg").write_bytes(random.Random(number).randbytes(PICTURE_BYTES))


@functools.cache
def open_website():
    (top() / "bin").mkdir(parents=True)
    shell(top(), "ssh-keygen -qt ed25519 -N '' -f key && git init -q --bare origin.git && "
                 f"echo {address(MANAGER)} $(cat key.pub) >known && "
                 "git clone -q origin.git author/site")
    ssh = top() / "bin/ssh"
    ssh.write_text(f"#!/bin/sh\nexec {shutil.which('ssh')} -F none -i {top()}/key "
                   f'-o UserKnownHostsFile={top()}/known "$@"\n')
    ssh.chmod(0o755)
    start_sshd()
    write_first_checkout(top() / "author/site")
    shell(top() / "author/site", "git add . && git commit -qm first && git push -qu origin HEAD && "
          "swarmbox compose up -d --wait --builder manager && "
          "swarmbox compose exec -T db sh -c 'echo rows >/data/rows'")


def fetch(name):
    try:
        with urlopen(f"http://{address(MANAGER)}:{PORT}/{name}", timeout=10) as answer:
            return answer.read()
    except OSError as error:
        raise ViolationError(f"the website does not serve {name}: {error}") from None


def database_containers():
    return [lab("d", host, "ps", "-q", "--filter", "name=site_db") for host in HOSTS]


def release(operator, user):
    """Changes one file, in a checkout of that user. A CI job's checkout vanishes afterwards."""
    open_website()
    start_sshd()
    folder = top() / user / "site"
    if not folder.exists():
        shell(top(), f"git clone -q origin.git {folder}", UMASKS[user])
    eventually(30, lambda: shell(folder, "swarmbox compose exec -T db true"))
    before = database_containers()
    name = operator.chance.choice(list(SERVED))
    shell(folder, f"git pull -q && printf {operator.week} >{name} && git commit -qam week && "
          "git push -q && swarmbox compose up -d --wait --build --builder manager", UMASKS[user])
    wanted = {path: (folder / name).read_bytes()
              for name, path in (SERVED | {"site/1.jpg": "site/1.jpg"}).items()}
    rows = shell(folder, "swarmbox compose exec -T db cat /data/rows")
    if user == "ci":
        shutil.rmtree(folder)
    for path, content in wanted.items():
        require(eventually(10, functools.partial(fetch, path)) == content,
                f"the website serves an old {path} after the release of {user}")
    require(rows == "rows", f"the website's data is '{rows}'")
    require(database_containers() == before, "the website's database has another container")
