"""The faults that can meet a step's command.

Each one gets the operator, its target and a function that starts the command. It returns that
command when the fault is over. While the fault lasts, it checks what `health` says.
"""

import time
from collections import namedtuple
from functools import partial

import judge
import registry
from hosts import MANAGER, eventually, lab, mount_disk, pid_of, require, run, start_daemon
from shop import GRACE_S

NO_ANSWER, HOST_IS_OFF = 3, 125  # exit statuses of `health` and of tools/lab
REGISTRY_OUTAGE_S = 10


def slow_stop(operator, role, start):
    """A client stays connected, so the server uses up its grace period."""
    operator.afterwards.callback(operator.customers.stay(role, operator.container_of(role)))
    return start()


def hung_stop(operator, role, start):
    """The container's shim is suspended, so no signal reaches the server."""
    victim = operator.container_of(role)
    operator.afterwards.callback(operator.customers.stay(role, victim))
    shim = run(f"ps -o ppid= -p {pid_of(victim)}", victim.host)
    run(f"kill -STOP {shim}", victim.host)
    try:
        command = start()
        eventually(GRACE_S + 30, lambda: judge.health_names(
            [victim.id, victim.name], f"the container {victim.name} does not stop"))
    finally:
        run(f"kill -CONT {shim}", victim.host)
    return command


def killed_command(operator, _role, start):
    """The operator's terminal closes."""
    command = start()
    time.sleep(operator.chance.uniform(0, 2))
    command.kill()
    return command


def at_registry(state, _operator, _role, start):
    """The registry is down or slow from before the command, for its first seconds."""
    with registry.being(state):
        command, end = start(), time.monotonic() + REGISTRY_OUTAGE_S
        while not command.has_ended() and time.monotonic() < end:
            time.sleep(0.1)
    return command


def at_host(strike, mend):
    """Returns a fault that meets the host of a service, some time into the command."""
    def fault(operator, role, start):
        host = MANAGER if role == "manager" else operator.container_of(role).host
        command = start()
        time.sleep(operator.chance.uniform(0, 2))
        strike(host)
        began = time.monotonic()
        try:
            time.sleep(operator.chance.uniform(1, 5))
            eventually(30, lambda: health_notices(operator, host))
        finally:
            print(f"    the fault has met h{host} for {time.monotonic() - began:.0f} s")
            mend(host)
        eventually(30, nodes_are_ready)
        return command
    return fault


def health_notices(operator, host):
    if host != MANAGER:
        judge.health_names_outages(operator.shop, [f"h{host}"])
    elif judge.health().status not in (NO_ANSWER, HOST_IS_OFF):
        # When its own network cable is pulled, the manager can only report that the other nodes are
        # gone.
        judge.health_names_outages(operator.shop, ["node"])


def nodes_are_ready():
    states = run("swarmbox node ls --format '{{.Status}}'").split()
    require(set(states) == {"Ready"}, f"after the fault, the nodes are {states}")


def kill_daemon(host):
    """Kills the process that listens at the host's API socket."""
    run(r"kill -KILL $(ss -Hxlp src /run/swarmbox/docker.sock | grep -oP 'pid=\K\d+')", host)


def boot(host):
    lab("boot", host)
    mount_disk(host)
    start_daemon(host)


# A fault with the targets STOPPED hits the server with data that the step stops. is_violent: the
# fault itself may kill containers, and fail any request. fails_command: the command may fail, and
# the operator then repeats it.
Fault = namedtuple("Fault", "meet targets is_violent fails_command")
STOPPED = ("db", "files")
ANYWHERE = ("db", "files", "web", "manager")
NO_FAULT = Fault(lambda _operator, _role, start: start(), ("",), False, False)
FAULTS = {
    "slow-stop": Fault(slow_stop, STOPPED, False, False),
    "hung-stop": Fault(hung_stop, STOPPED, False, True),
    "killed-command": Fault(killed_command, ("",), False, True),
    "dead-registry": Fault(partial(at_registry, "down"), ("",), False, True),
    "slow-registry": Fault(partial(at_registry, "slow"), ("",), False, True),
    "killed-daemon": Fault(at_host(kill_daemon, start_daemon), ANYWHERE, True, True),
    "killed-engine": Fault(at_host(partial(lab, "kill"), partial(lab, "start")),
                           ANYWHERE, True, True),
    "pulled-cable": Fault(at_host(partial(lab, "cut"), partial(lab, "heal")), ANYWHERE, True, True),
    "power-cut": Fault(at_host(partial(lab, "crash"), boot), ANYWHERE, True, True),
}
