"""The list of all known differences between `swarmbox compose` and Docker's Compose.

An entry has a pattern for the steps after which it shows, and a function that edits Compose's facts
(sides.py) into exactly those of swarmbox. It also gets the facts as they would be if the step had
done nothing, and the pattern's groups. Entries apply in this order.

Whoever mends a difference deletes its entry. A new entry needs a scene in steps.py that shows it.
"""

import re

DIFFERENCES = {}


def difference(name, steps):
    def register(edit):
        DIFFERENCES[name] = steps, edit

    return register


def predict(step, theirs, unchanged, without=None):
    """Returns the facts that swarmbox should show, and the entries that make them differ."""
    facts, names = dict(theirs), []
    for name, (steps, edit) in DIFFERENCES.items():
        match = re.fullmatch(steps, step)
        if match and name != without:
            earlier = dict(facts)
            edit(facts, unchanged, *match.groups())
            if facts != earlier:
                names.append(name)
    return facts, names


def aspects(facts, replica):
    return [aspect for subject, aspect in facts if subject == replica]


def count_workers(facts):
    return len({subject for subject, _ in facts if subject.startswith("worker-")})


def has_ended_worker(facts):
    """Returns whether the first worker has ended while the second runs."""
    return [facts.get((f"worker-{n}", "state")) for n in (1, 2)] == ["exited 0", "running"]


def replace(facts, replica):
    facts[replica, "container"] = "new"
    if (replica, "/root") in facts:
        facts[replica, "/root"] = "empty"


def replace_restarted(facts):
    for (replica, _), value in list(facts.items()):
        if value == "restarted":
            replace(facts, replica)


def silence(facts, service):
    for key, value in list(facts.items()):
        if key[0] in ("name", "port") and value == service:
            del facts[key]


def end(facts, replica, status):
    facts[replica, "state"] = f"exited {status}"
    del facts[replica, "/root"]
    silence(facts, replica.split("-")[0])


# ---- the list ----

for command in "create kill pause restart rm run scale start stop unpause".split():

    @difference(f"the command {command} is missing", f"compose {command}(?: .*)?")
    def _(facts, unchanged):
        facts.clear()
        facts.update(unchanged)
        facts["command", "status"] = "125"


@difference("scaling down removes a replica that has ended, not the last one", "compose up .*")
def _(facts, unchanged):
    count = count_workers(facts)
    if has_ended_worker(unchanged) and 0 < count < count_workers(unchanged):
        first, next_one = "worker-1", f"worker-{count + 1}"
        is_recreated = facts[first, "container"] == "new"
        for aspect in aspects(facts, first):
            value = facts.pop((first, aspect))
            facts[next_one, aspect] = value if is_recreated else unchanged[next_one, aspect]


@difference("up does not start a replica that has ended while another runs", "compose up .*")
def _(facts, unchanged):
    if has_ended_worker(unchanged) and facts.get(("worker-1", "container")) == "restarted":
        del facts["worker-1", "/root"]
        for aspect in aspects(unchanged, "worker-1"):
            facts["worker-1", aspect] = unchanged["worker-1", aspect]


@difference("up replaces a container that has ended", "compose up .*")
def _(facts, unchanged):
    replace_restarted(facts)


@difference("a restart policy replaces the container", "exit .*")
def _(facts, unchanged):
    replace_restarted(facts)


@difference("the engine's restart replaces containers", "restart-engine")
def _(facts, unchanged):
    replace_restarted(facts)


@difference("a reboot replaces containers", "reboot")
def _(facts, unchanged):
    replace_restarted(facts)


@difference("a restart policy also applies after docker kill", r"docker-kill ((?!plain).*)")
def _(facts, unchanged, replica):
    facts.update(unchanged)
    replace(facts, replica)


@difference("an unhealthy container with a restart policy is replaced", "fail-check db-1")
def _(facts, unchanged):
    facts["db-1", "state"] = "running"
    replace(facts, "db-1")


@difference("an unhealthy container without a restart policy is stopped", "fail-check plain-1")
def _(facts, unchanged):
    end(facts, "plain-1", 0)


@difference("names and ports are closed until the first health check", "compose up -d slow")
def _(facts, unchanged):
    silence(facts, "slow")


@difference("a read-only bind does not show changes", "write .*")
def _(facts, unchanged):
    facts["web-1", "/bound"] = unchanged["web-1", "/bound"]


@difference("up --no-start removes all containers", "compose up --no-start")
def _(facts, unchanged):
    facts.clear()
    facts["command", "status"] = "0"


@difference("scaling from or to one replica empties its anonymous volume", ".* --scale db=[12] db")
def _(facts, unchanged):
    replace(facts, "db-1")
    facts["db-1", "/anonymous"] = "empty"
