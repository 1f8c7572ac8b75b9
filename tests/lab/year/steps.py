"""What the operator does in a week. Each step checks that its commands did what they said."""

import re
import time
from collections import namedtuple

import backups
import judge
import registry
import website
from clients import answer_of
from faults import boot, nodes_are_ready
from hosts import (
    CHECKOUT,
    HOSTS,
    MANAGER,
    Command,
    containers,
    eventually,
    lab,
    require,
    run,
)
from person import UP, outcome_of, revisions
from shop import check_out, edited

SLOW_PULL_S = 8
CRASH_S = 8  # later than the monitor period


def rename(operator, role):
    operator.deploy(edited(operator.shop, role, name=f"{role}{operator.week}"), "--remove-orphans")
    if role == "web":  # The port passes from one service to another.
        take_failed_visits(operator)


def careless_rename(operator, role):
    """Forgets --remove-orphans. With another port, only the volume is a reason to refuse."""
    before = containers()
    check_out(edited(operator.shop, role, name=f"{role}{operator.week}", port=9000))
    command = operator.attempt(UP, status=1)
    check_out(operator.shop)
    require(command.status == 1 and "--remove-orphans" in command.text, command)
    require(containers() == before, f"the containers have changed, although {command}")


def mounts(operator, role):
    operator.deploy(edited(operator.shop, role, mount=f"/data{operator.week}"))


def image(operator, role):
    other = 2 if operator.shop[role].edition == 1 else 1
    operator.deploy(edited(operator.shop, role, edition=other))


def settings(operator, role):
    operator.deploy(edited(operator.shop, role, setting=operator.week))


def release(operator, role):
    operator.deploy(edited(operator.shop, role, edition=operator.week + 1), "--build")


def bad_release(operator, role):
    """Releases a program that cannot start, and rolls back."""
    check_out(edited(operator.shop, role, is_broken=True))
    command = operator.attempt(UP, status=1)
    require(command.status == 1, f"the program cannot start, but {command}")
    eventually(15, lambda: judge.health_names_outages(operator.shop))
    operator.expect(Command("swarmbox compose rollback").wait(), operator.shop)


def update_image(operator, role, image_name, options=""):
    """Starts a stop-first update. Unlike `compose up`, it leaves the pull to the task's node."""
    return Command(f"swarmbox service update {options} --image {image_name} "
                   f"shop_{operator.shop[role].name}")


def nobody_fails(operator, what, action):
    """Checks that no request of any client fails during the action."""
    judge.customers_are_served(operator.customers)
    before = [len(client.failures) for client in operator.customers.all]
    action()
    judge.customers_are_served(operator.customers)
    failures = [failure for client, count in zip(operator.customers.all, before, strict=True)
                for failure in client.failures[count:]]
    require(not failures, f"{len(failures)} requests failed {what}: {failures[:3]}")


def unpullable_release(operator, role):
    """Releases an image while its registry is down, in both ways. The old version must serve on."""
    edition = 100 + operator.week
    image_name = registry.publish(role, edition)

    def try_both_ways():
        with registry.being("down"):
            check_out(edited(operator.shop, role, edition=edition))
            commands = [Command(UP).wait(), update_image(operator, role, image_name).wait()]
            check_out(operator.shop)
            for command in commands:
                require(command.status == 1, f"no host can get the image, but {command}")
            judge.is_deployed(operator.shop)

    nobody_fails(operator, "for a release that could not be prepared", try_both_ways)
    operator.deploy(operator.shop)


def slow_release(operator, role):
    """Releases an image whose pull takes long. The old version must serve until it has arrived."""
    shop = edited(operator.shop, role, edition=100 + operator.week)
    image_name = registry.publish(role, shop[role].edition)
    with registry.being("slow"):
        started = []

        def begin_pull():
            started.append(update_image(operator, role, image_name, "--no-resolve-image"))
            time.sleep(SLOW_PULL_S)

        nobody_fails(operator, "while the new image was on its way", begin_pull)
    operator.expect(started[0].wait(), shop)
    operator.deploy(shop)


def late_crash(operator, role):
    """Releases a program that fails after its roll-out, then a worse one, and rolls back."""
    check_out(edited(operator.shop, role, life_s=CRASH_S))
    command = Command(UP).wait()
    require(command.status in (0, 1), command)
    number = revisions()[-1]
    eventually(90, lambda: require(outcome_of(number) == "failed",
                                   f"revision {number} keeps crashing, but has not failed"))
    eventually(60, lambda: judge.health_names([f"shop_{operator.shop[role].name}"],
                                              "its replicas keep crashing"))
    bad_release(operator, role)
    take_failed_visits(operator)


def rollback(operator, _role):
    """Returns to the last revision that differs, or else to the oldest one."""
    kept = [number for number in revisions() if number in operator.released]
    number = max((n for n in kept if operator.released[n] != operator.shop), default=kept[0])
    present, wanted = operator.shop["web"], operator.released[number]["web"]
    command = operator.attempt(f"swarmbox compose rollback {number}")
    is_other_build = (wanted.name, wanted.edition) != (present.name, present.edition)
    if (command.status == 1 and number in operator.pruned and is_other_build
            and re.search(rf"needs the image shop-{wanted.name}:\S+ which is gone", command.text)):
        report = judge.health()
        require(f"no running node has the image shop-{wanted.name}:" in report.text,
                f"{command}\nalthough {report}")
        return
    operator.expect(command, operator.released[number])
    if wanted.name != present.name:
        take_failed_visits(operator)


def has_data(operator, host):
    """Both services of the website mount something that they may write."""
    return (host in (operator.container_of("db").host, operator.container_of("files").host)
            or lab("d", host, "ps", "-q", "--filter", "label=com.docker.compose.project=site"))


def drain(operator, role):
    """Drains a service's host for a repair. Services with data there wait for its return."""
    host = operator.container_of(role).host
    empty_host(operator, host, "--wait", status=2 if has_data(operator, host) else 0)


def retire(operator, role):
    """Drains a service's host, and takes the data along."""
    host = operator.container_of(role).host
    empty_host(operator, host, "--wait --move-volumes", status=0)
    # A folder can return only to a free path.
    for folder in (f"{CHECKOUT}/media", website.DATA):
        lab("x", host, "sh", "-c", f"[ ! -e {folder} ] || mv {folder} {folder}.{operator.week}")


def gather_web(operator, host):
    """Brings all replicas of web to one host, as the outages of the others would."""
    others = [f"h{other}" for other in HOSTS if other != host]
    for other in others:
        run(f"swarmbox node update --availability pause {other}")
    run(f"swarmbox service update --force shop_{operator.shop['web'].name}")
    for other in others:
        run(f"swarmbox node update --availability active {other}")


def patch(operator, _role):
    """Drains and reboots each host in turn, as the manual says. The visits avoid that host."""
    def reboot(host):
        lab("crash", host)
        boot(host)
        eventually(30, nodes_are_ready)
        eventually(30, lambda: answer_of("web", host))

    customers = operator.customers
    for host in HOSTS:
        customers.entry = host % len(HOSTS) + 1
        gather_web(operator, host)
        empty_host(operator, host, "--wait", status=2 if has_data(operator, host) else 0,
                   repair=reboot)
        judge.customers_are_served(customers)
    customers.entry = MANAGER


def empty_host(operator, host, options, status, repair=None):
    def promise():
        left = [container.name for container in containers() if container.host == host]
        require(not left, f"h{host} still runs {left}")
        judge.is_deployed(operator.shop if status == 0 else {"web": operator.shop["web"]})

    line = f"swarmbox node update --availability drain {options} h{host}"
    operator.verify(operator.attempt(line, status), promise, status)
    eventually(15, lambda: judge.health_names_outages(operator.shop))
    if repair:
        repair(host)
    run(f"swarmbox node update --availability active h{host}")


def prune(operator, socket):
    """Prunes all hosts at once, as cron does. Only swarmbox's socket spares what is needed."""
    line = {"engine": "docker system prune -af",
            "swarmbox": "docker -H unix:///run/swarmbox/docker.sock system prune -af --volumes"}
    for host in HOSTS:
        run(f"tar c -T /dev/null | docker import - rubbish:{operator.week}", host)
    others = {host: Command(line[socket], host) for host in HOSTS if host != MANAGER}
    commands = {MANAGER: operator.attempt(line[socket])} | {h: c.wait() for h, c in others.items()}
    for host, command in commands.items():
        if command.status == 0:
            require(not lab("d", host, "images", "-q", "rubbish"),
                    f"h{host} keeps an unused image, although {command}")
        else:
            require(operator.fault.fails_command, command)
    if socket == "engine":
        operator.pruned.update(revisions()[:-1])


def stopped_prune(operator, _role):
    """Stops the shop over a night on which cron prunes at swarmbox's socket."""
    run("swarmbox compose stop")
    prune(operator, "swarmbox")
    run("swarmbox compose start")
    eventually(30, lambda: judge.is_deployed(operator.shop))
    take_failed_visits(operator)


def take_failed_visits(operator):
    """Waits until all clients are served. Returns the failed visits to web since the last call."""
    judge.customers_are_served(operator.customers)
    visitor = operator.customers.visitor
    failures, visitor.failures = visitor.failures, []
    return failures


# A step stops the server that is its target. meets_faults: the step lasts long enough for a fault
# to hit it.
Step = namedtuple("Step", "take targets meets_faults", defaults=[True])
STEPS = {
    "rename": Step(rename, ("db", "files", "web")),
    "careless-rename": Step(careless_rename, ("db", "files"), meets_faults=False),
    "mounts": Step(mounts, ("db", "files")),
    "image": Step(image, ("db", "files")),
    "settings": Step(settings, ("db", "files", "web")),
    "release": Step(release, ("web",)),
    "bad-release": Step(bad_release, ("db", "files", "web")),
    "unpullable-release": Step(unpullable_release, ("db", "files"), meets_faults=False),
    "slow-release": Step(slow_release, ("db", "files"), meets_faults=False),
    "late-crash": Step(late_crash, ("web",), meets_faults=False),
    "website": Step(website.release, ("author", "colleague", "ci"), meets_faults=False),
    "rollback": Step(rollback, ("",)),
    "drain": Step(drain, ("db", "files", "web")),
    "retire": Step(retire, ("db", "files")),
    "patch": Step(patch, ("",), meets_faults=False),
    "prune": Step(prune, ("engine", "swarmbox")),
    "stopped-prune": Step(stopped_prune, ("",), meets_faults=False),
    "backup": Step(backups.back_up, ("",), meets_faults=False),
    "restore": Step(backups.restore, ("",)),
}
