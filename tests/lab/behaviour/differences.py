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


# After a longer outage the container would have moved to another host, and the length of an outage
# must not decide whether it runs. Only `once` has an explicit restart: "no".
@difference("a container that ended with its engine or host starts again", "restart-engine|reboot")
def _(facts, unchanged):
    for (replica, aspect), state in list(facts.items()):
        if replica == "once-1":
            continue
        if aspect == "state" and state.startswith("exited") and (replica, "/root") in unchanged:
            service = replica.split("-")[0]
            facts.update({k: v for k, v in unchanged.items() if k[0] == replica or v == service})
            facts[replica, "container"] = "restarted"


# Only the scene with `write` has this step. Other nodes need the new copy.
@difference("up replaces a container whose read-only bind has changed", ".* up -d --no-deps web")
def _(facts, unchanged):
    facts["web-1", "container"] = "new"
    facts["web-1", "/root"] = "empty"


# The volume binds its replica to a host. Only `down -v`, `rm -v` and `up -V` delete data.
@difference(
    "a replica finds its anonymous volume again",
    "(?:compose|print|docker-start) (?!.*--renew-anon-volumes).*",
)
def _(facts, unchanged):
    for replica, aspect in facts.keys() - unchanged.keys():
        if aspect == "/anonymous" and ("volume", replica) in unchanged:
            facts[replica, aspect] = "kept"
