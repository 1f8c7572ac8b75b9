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


# ---- the list ----


# swarmbox restarts such a container: after a longer outage it would have moved to another host, and
# the length of an outage must not decide whether it runs. Only the service `once`, which has an
# explicit restart: "no", stays stopped.
@difference("a container that ended with its engine or host starts again", "restart-engine|reboot")
def _(facts, unchanged):
    for (replica, aspect), state in list(facts.items()):
        if replica == "once-1":
            continue
        if aspect == "state" and state.startswith("exited") and (replica, "/root") in unchanged:
            service = replica.split("-")[0]
            facts.update({k: v for k, v in unchanged.items() if k[0] == replica or v == service})
            facts[replica, "container"] = "restarted"


# swarmbox replaces the container, because other nodes need a new copy of the changed files. Only
# the scene with `write` (steps.py) has this step.
@difference("up replaces a container whose read-only bind has changed", ".* up -d --no-deps web")
def _(facts, unchanged):
    facts["web-1", "container"] = "new"
    facts["web-1", "/root"] = "empty"


# swarmbox keeps a replica's anonymous volume, which also pins the replica to its host. Only `down
# -v`, `rm -v` and `up -V` delete the data.
@difference(
    "a replica finds its anonymous volume again",
    "(?:compose|print|docker-start) (?!.*--renew-anon-volumes).*",
)
def _(facts, unchanged):
    for replica, aspect in facts.keys() - unchanged.keys():
        if aspect == "/anonymous" and ("volume", replica) in unchanged:
            facts[replica, aspect] = "kept"
