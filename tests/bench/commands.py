"""The rows of the first table of tests/bench/compose: each command, its peer, and its check.

Without a row are the commands that Compose has nothing like, such as `move`, and `wait`, whose
time is the container's."""

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from sides import (
    Check,
    Json,
    Place,
    Result,
    Side,
    expect,
    leaves,
    prints,
    prints_bytes,
    prints_lines,
    removes_all,
    starts,
    wait_until,
)

MB = 1_000_000
LINE_BYTES = 80
REGISTRY = "127.0.0.1:5000"
PORTS = {"ours": 8001, "theirs": 8002, "stacked": 8003}


@dataclass(frozen=True, eq=False)
class Row:
    title: str  # empty for a step that only prepares another
    ours: str
    theirs: "str | Row"  # a command, or the row of the same cycle whose peer is this one's, too
    check: Check | None = None
    stdin: Path | None = None
    change: Json = field(default_factory=dict)  # keys that the file's services have meanwhile
    until: Check | None = None  # the time runs on until this holds


@dataclass(frozen=True)
class Cycle:
    """Rows that begin and end with the running project, so that each round repeats them all."""

    rows: Sequence[Row]
    is_daily: bool = True
    before: Sequence[Row] = ()  # steps before the first round


def both(
    title: str, words: str, check: Check | None = None, stdin: Path | None = None
) -> Row:
    return Row(title, f"compose {words}", f"compose {words}", check, stdin)


def plain(words: str, check: Check) -> Row:
    return both(f"`{words}`", words, check)


def relative(peer: Row, command: str, check: Check | None = None) -> Row:
    """A command that only swarmbox has, with the check of its peer's row unless it has its own."""
    title = f"`{' '.join(command.split()[:2])}`, beside {peer.title}"
    return Row(title, command, peer, check or peer.check)


def for_stack(check: Check) -> Check:
    return lambda side, result: check(replace(side, name="stacked"), result)


def prepare(path: Path, script: str) -> Row:
    """A step that makes an input unless it exists, and leaves nothing to be written back."""
    whole = f"[ -e {path} ] || {{ {script} && sync {path}; }}"
    return Row("", shlex.join(["sh", "-ec", whole]), "true")


class Project:
    """The project of one size in one place. Its first service has a volume, a port and the logs."""

    def __init__(self, size: float, place: Place) -> None:
        self.place = place
        self.count = max(3, round(11 * size))
        self.log_lines = max(100, round(150_000 * size))
        self.file_bytes = max(1, round(200 * size)) * MB
        self.archive_bytes = max(1, round(512 * size)) * MB
        self.up = Row(
            f"`up` of {self.count} services",
            f"compose up -d --home {place.host}",
            "compose up -d",
            starts(self.count, self.count),
        )
        self.down = plain("down -v", removes_all)
        self.clear = both("", "down -v --remove-orphans", removes_all)

    def file(self, name: str, change: Json) -> Json:
        """A stack has no home, and further replicas would leave it, so both need a constraint."""
        here = {"deploy": {"placement": {"constraints": [f"node.hostname=={self.place.host}"]}}}
        services: Json = {f"s{i}": {"image": "lab/box"} for i in range(self.count)}
        services["s0"] |= {
            "ports": [f"{PORTS[name]}:80"],
            "volumes": ["data:/data"],
            "logging": {"driver": "json-file", "options": {"max-size": "10g"}},
        }
        for service in services if name == "stacked" else ["s2"]:
            services[service] |= here
        for service, keys in change.items():
            services[service] = services.get(service, {}) | keys
        return {"services": services, "volumes": {"data": {}}}

    def cycles(self) -> list[Cycle]:
        parts = self.lists, self.streams, self.archives, self.images, self.of_one, self.of_all
        return [cycle for part in parts for cycle in part()]

    def lists(self) -> list[Cycle]:
        each = prints("lab/box", self.count)
        again = both("`up` without a change", "up -d", starts(0, self.count))
        config, ps = plain("config", each), plain("ps", each)
        ls = plain("ls", prints(rf"^NAME +running\({self.count}\)", 1))
        volumes = plain("volumes", prints("NAME_data", 1))
        revision = prints(r"^1 .* succeeded", 1)
        return [
            Cycle([again]),
            Cycle([config, relative(config, "stack config -c stack.yaml")]),
            Cycle([
                ps,
                relative(ps, "service ls"),
                relative(ps, "stack ps ours"),
                relative(ps, "stack services ours"),
                relative(ps, "service ps ours_s1", prints("lab/box", 1)),
                relative(ps, "service inspect ours_s1", prints('"Name": "ours_s1"', 1)),
            ]),
            Cycle([plain("top", prints("httpd", self.count))]),
            Cycle([plain("stats --no-stream", prints(r"NAME-s\d+-1 .*%", self.count))]),
            Cycle([
                ls,
                relative(ls, "stack ls", prints(f"^ours +{self.count}", 1)),
                relative(ls, "compose history", revision),
                relative(ls, "stack history ours", revision),
            ], is_daily=False),
            Cycle([volumes, relative(volumes, "volume ls")], is_daily=False),
            Cycle([plain("images", each)], is_daily=False),
            Cycle([both("`port`", "port s0 80", prints(r":800\d$"))], is_daily=False),
            Cycle([plain("version", prints("Compose version", 1))], is_daily=False),
        ]

    def streams(self) -> list[Cycle]:
        ran = prints("^ran$", 1)
        # The sleep gives the engine time to store the last line after the pipe has accepted it.
        talk = f"yes {'0' * (LINE_BYTES - 1)} | head -n {self.log_lines} >/proc/1/fd/1; sleep 0.5"
        logs = both(
            f"`logs` of {self.log_lines * LINE_BYTES / MB:g} MB",
            "logs",
            prints_lines(self.log_lines, LINE_BYTES),
        )
        tail = plain("logs --tail 100", prints_lines(100, LINE_BYTES))
        echo = both("`exec`", "exec -T s1 echo ran", ran)
        line = Path("line").absolute()
        job = {"image": "lab/box", "stdin_open": True, "command": ["head", "-n", "1"]}
        attach = [
            both("", "up -d job"),
            # Compose detaches at the end of its input, so only the job's exit shows that the input
            # has arrived.
            replace(
                both("`attach`", "attach job", stdin=line),
                until=leaves(running=self.count, exited=1),
            ),
            both("", "rm -fs job", leaves(running=self.count)),
        ]
        return [
            Cycle(
                [logs, relative(logs, "service logs ours_s0"), tail],
                before=[both("", f"exec -T s0 sh -c '{talk}'")],
            ),
            Cycle([echo, relative(echo, "service exec ours_s1 echo ran")]),
            Cycle([both("`run --rm`", "run --rm -T s1 echo ran", ran)]),
            *self.bulk(),
            Cycle([both("`export`", "export s1", prints_bytes(MB, 10 * MB))], is_daily=False),
            Cycle(
                [replace(row, change={"job": job}) for row in attach],
                is_daily=False,
                before=[prepare(line, f"echo ran >{line}")],
            ),
        ]

    def bulk(self) -> list[Cycle]:
        size, source = self.file_bytes, Path("random").absolute()
        make = [prepare(source, f"head -c {size} /dev/urandom >{source}")]
        amount, whole = f"{size / MB:g} MB", prints_bytes(size, size)
        # dd counts the bytes, because BusyBox's wc would be slower than the stream.
        swallow = "sh -c 'dd of=/dev/null bs=100000 iflag=fullblock 2>&1'"
        counted = prints(rf"^{size // 100_000}\+0 records in", 1)

        def has_copy(side: Side, _: Result) -> None:
            expect("bytes", (side.folder / "copy").stat().st_size, size)
            (side.folder / "copy").unlink()

        return [
            Cycle([
                both(f"{amount} into `exec`", f"exec -T s1 {swallow}", counted, source),
            ], before=make),
            # The first row has no check: the second row reads the file back, and so verifies it.
            Cycle([
                both(f"`cp` of {amount} in", f"cp {source} s1:/tmp/big"),
                both(f"{amount} out of `exec`", "exec -T s1 cat /tmp/big", whole),
                both(f"`cp` of {amount} out", "cp s1:/tmp/big copy", has_copy),
                both("", "exec -T s1 rm /tmp/big"),
            ], before=make),
        ]

    def archives(self) -> list[Cycle]:
        size, source = self.archive_bytes, Path("archive.tar").absolute()
        folder = "/var/lib/docker/volumes/theirs-archive/_data"

        def there(script: str) -> str:
            return shlex.join([*self.place.shell, script])

        def is_stored(side: Side, _: Result) -> None:
            """Also waits for the staged archive, whose removal would disturb the next turn."""
            path = folder.replace("theirs", side.name)
            expect("bytes", int(side.run(there(f"stat -c %s {path}/big")).text), size)
            staged = there("find /var/lib/swarmbox -name 'archive*' -o -name 'spent*' || true")
            if side.name == "ours":
                wait_until("the staged archive is gone", lambda: not side.run(staged).size)

        def is_gone(side: Side, _: Result) -> None:
            names = [one["Name"] for one in side.place.get("/volumes")["Volumes"]]
            expect("such volumes", names.count(f"{side.name}-archive"), 0)

        pack = f"head -c {size} /dev/urandom >big && tar --remove-files -cf {source} big"
        unpack = there(f"tar -C {folder} -xf - && sync {folder}/big")
        create = Row("", "true", "docker volume create theirs-archive")
        load = Row(
            f"`volume import` of {size / MB:g} MB, beside tar through a pipe, and a sync",
            f"volume import -q --node {self.place.host} ours-archive {source}",
            shlex.join(["sh", "-c", f"cat {source} | {unpack}"]),
            is_stored,
        )
        export = Row(
            "`volume export`, beside tar",
            "volume export -q ours-archive",
            there(f"tar -C {folder} -cf - ."),
            prints_bytes(size, size + 20_000),
        )
        remove = Row(
            "`volume rm`, beside Docker's",
            "volume rm ours-archive",
            "docker volume rm theirs-archive",
            is_gone,
        )
        around_export = [create, replace(load, title=""), export, replace(remove, title="")]
        return [
            Cycle([create, load, remove], before=[prepare(source, pack)]),
            Cycle(around_export, is_daily=False, before=[prepare(source, pack)]),
        ]

    def images(self) -> list[Cycle]:
        """swarmbox builds and pulls on the manager, wherever the containers run."""
        if self.place.title != "manager":
            return []
        dockerfile = Path("context/Dockerfile").absolute()
        text = r"FROM lab/box\nRUN head -c 1000000 /dev/urandom >/built\n"
        write = f"mkdir {dockerfile.parent} && printf '{text}' >{dockerfile}"
        built = {"image": REGISTRY + "/${COMPOSE_PROJECT_NAME}", "build": str(dockerfile.parent)}

        def has_image(side: Side, _: Result) -> None:
            image = side.place.get(f"/images/{REGISTRY}/{side.name}/json")
            base = side.place.get("/images/lab/box/json")
            expect("layers", len(image["RootFS"]["Layers"]), len(base["RootFS"]["Layers"]) + 1)

        remove = Row("", f"docker rmi {REGISTRY}/ours", f"docker rmi {REGISTRY}/theirs")
        # The push has no check: the pull fetches the image, and so verifies it.
        rows = [
            both("`build` of one layer", "build --no-cache built", has_image),
            both("`push`", "push built"),
            remove,
            both("`pull`", "pull built", has_image),
            remove,
        ]
        return [
            Cycle(
                [replace(row, change={"built": built}) for row in rows],
                is_daily=False,
                before=[prepare(dockerfile, write)],
            )
        ]

    def of_one(self) -> list[Cycle]:
        count = self.count
        one_starts, one_exits = starts(1, count), leaves(running=count - 1, exited=1)
        restart = both("`restart` of one", "restart s1", one_starts)
        stop = both("`stop` of one", "stop s1", one_exits)
        start = both("`start` of one", "start s1", one_starts)
        scale = both("`scale`", "scale s2=2", starts(1, count + 1))
        shrink = both("", "scale s2=1", leaves(running=count))
        here = f"--constraint node.hostname=={self.place.host}"
        daily = Cycle([restart, relative(restart, "service restart ours_s1")])
        cycles = [
            [
                stop,
                start,
                relative(stop, "service stop ours_s1"),
                relative(start, "service start ours_s1"),
            ],
            [
                both("`kill` of one", "kill s1", one_exits),
                both("`rm` of one", "rm -f s1", leaves(running=count - 1)),
                both("`create` of one", "create s1", leaves(running=count - 1, created=1)),
                replace(start, title=""),
            ],
            [
                Row(
                    "`service create`, beside `docker run`",
                    f"service create -q --name ours-lone --no-resolve-image {here} lab/box",
                    "docker run -d --name theirs-lone lab/box",
                    starts(1, count + 1),
                ),
                Row(
                    "`service rm`, beside `docker rm`",
                    "service rm ours-lone",
                    "docker rm -f theirs-lone",
                    until=leaves(running=count),
                ),
            ],
            [
                scale,
                shrink,
                relative(scale, "service scale -q ours_s2=2"),
                replace(shrink, theirs=shrink),
            ],
        ]
        return [daily, *(Cycle(rows, is_daily=False) for rows in cycles)]

    def of_all(self) -> list[Cycle]:
        count, up, down = self.count, self.up, self.down
        deploy = "stack deploy -q --resolve-image never -c stack.yaml stacked"
        again = both("", "up -d", starts(0, count))
        events = "events --since 10m --until 0s"
        hidden_up, hidden_down = replace(up, title=""), replace(down, title="")
        update = replace(
            both("`up` with one change", "up -d", starts(1, count)),
            change={"s1": {"environment": {"CHANGED": "yes"}}},
        )
        ordered = {f"s{i}": {"depends_on": [f"s{i // 2}"]} for i in range(1, count)}
        return [
            Cycle([
                plain("pause", leaves(paused=count)),
                plain("unpause", leaves(running=count)),
                # Compare with `docker events`, because Compose's own `events` fails with --until.
                Row(
                    "`events`, beside Docker's",
                    f"compose {events}",
                    f"docker {events} --filter label=com.docker.compose.project=theirs",
                    prints("container unpause"),
                ),
            ], is_daily=False),
            Cycle([both("`restart` of all", "restart", starts(count, count))], is_daily=False),
            Cycle([plain("stop", leaves(exited=count)), plain("start", starts(count, count))]),
            Cycle([down, up]),
            # This cycle leaves the containers of former tasks behind, so a `down` must come next.
            Cycle([
                update,
                Row("`rollback`, beside `up`", "compose rollback", "compose up -d", update.check),
                relative(update, "service update -q --env-add CHANGED=yes ours_s1"),
                relative(update, "service rollback -q ours_s1"),
            ], is_daily=False),
            Cycle([
                hidden_down,
                hidden_up,
                again,
                Row("`stack deploy`, beside `up`", deploy, hidden_up,
                    for_stack(starts(count, count))),
                Row("`stack deploy` without a change", deploy, again, for_stack(starts(0, count))),
                Row("`stack diff`, beside that `up`", "stack diff -c stack.yaml stacked", again,
                    prints_bytes(0, 0)),
                Row("`stack rm`, beside `down -v`", "stack rm stacked", hidden_down,
                    for_stack(removes_all)),
                Row("", "volume rm stacked_data", again),
            ], is_daily=False),
            Cycle([
                hidden_down,
                replace(up, title="`up` with `depends_on`", change=ordered),
            ], is_daily=False),
        ]
