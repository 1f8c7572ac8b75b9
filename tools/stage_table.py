"""Reads and checks tests/stages.txt, whose head explains the columns. Starts nothing."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path

PATH = Path("tests/stages.txt")
LABS = Path("tests/lab")
PREPARATION = "-"
GATE = ("gate1", "gate2", "gate3", "gate4", "gate5")
TIERS = ("check", *GATE, "hunt")
CI = ("check", "gate1")  # what .ci/run runs
# The minutes that these tiers may take, one after the other, on a clean clone with two cores.
# CI must stay under 40 minutes even on a machine that is a quarter slower than the table's costs.
BUDGETS: dict[tuple[str, ...], int] = {
    ("check",): 6, CI: 32, **{(part,): 60 for part in GATE if part not in CI}}
CORES = 2
LABS_PER_CORE = 4
# The share of the time in which the cores have work. The rest goes to packages and the last labs.
BUSY = 0.9
MARKS = {"disk", "skips", "weekly"}
LAB_COMMAND = re.compile(r"((?:\w+=(?:\"[^\"]*\"|\S*)\s+)*)lab\s+(\S+)(?:\s+#.*)?")


class TableError(Exception):
    """A mistake in the table, or a name that it lacks; the text says which."""


@dataclass(frozen=True)
class Stage:
    name: str
    tier: str
    subject: str
    seconds: int
    cpu: int
    is_measured: bool
    needs: tuple[str, ...]
    marks: frozenset[str]
    command: str
    line: int
    file: Path | None = None  # a lab's test

    @property
    def lane(self) -> str:
        """Stages of one lane share its places in the queue."""
        if self.tier == PREPARATION:
            return self.subject
        return "lab" if self.file else "test"


Table = dict[str, Stage]


def as_lab(stage: Stage, variables: str, test: str) -> Stage:
    """Adds what each lab needs: the product, and the engine that tests/lab/stage will choose."""
    named = re.search(r"\bENGINE=(\S+)", variables)
    engine = named[1] if named else "26"
    needs: tuple[str, ...] = () if "build-dev" in stage.needs else ("build",)
    if engine != "host":
        needs += (f"engine-{engine}", "docker-cli")
    file = Path(test) if "/" in test else LABS / stage.subject / f"test_{test}.sh"
    return replace(stage, file=file, needs=needs + stage.needs,
                   command=f"{variables}tests/lab/stage {file}")


def parse(text: str, line: int) -> Stage:
    columns = text.split(maxsplit=6)
    if len(columns) < 7 or not all(re.fullmatch(r"~?[0-9]+", cost) for cost in columns[3:5]):
        raise TableError(f"{PATH}:{line}: write NAME TIER SUBJECT SECONDS CPU NEEDS COMMAND")
    name, tier, subject, seconds, cpu, needs, command = columns
    if tier not in (*TIERS, PREPARATION):
        raise TableError(f"{PATH}:{line}: '{tier}' is not a tier; use one of {', '.join(TIERS)}")
    if tier == PREPARATION and subject not in ("build", "download"):
        raise TableError(f"{PATH}:{line}: without a tier, the subject must be build or download")
    words = [] if needs == "-" else needs.split(",")
    if "" in words:
        raise TableError(f"{PATH}:{line}: write the needs with commas, and without blanks")
    stage = Stage(name, tier, subject, int(seconds.lstrip("~")), int(cpu.lstrip("~")),
                  "~" not in seconds + cpu, tuple(word for word in words if word not in MARKS),
                  frozenset(MARKS.intersection(words)), command, line)
    lab = LAB_COMMAND.fullmatch(command)
    if name.startswith("lab-") and not lab:
        raise TableError(f"{PATH}:{line}: a lab's command is: [VARIABLE=VALUE...] lab NAME")
    return as_lab(stage, lab[1], lab[2]) if lab else stage


def read() -> Table:
    """A stage comes after those that it needs, so there is no cycle."""
    table: Table = {}
    for line, text in enumerate(PATH.read_text("utf-8-sig", "replace").splitlines(), 1):
        if not text.strip() or text.lstrip().startswith("#"):
            continue
        stage = parse(text.strip(), line)
        if stage.name in table:
            raise TableError(f"{PATH}:{line}: {stage.name} is there twice; rename or delete one")
        for need in stage.needs:
            if need not in table or table[need].tier != PREPARATION:
                raise TableError(f"{PATH}:{line}: '{need}' must be a build or download above it")
        table[stage.name] = stage
    return table


def of_tiers(table: Table, tiers: Iterable[str]) -> list[Stage]:
    return [stage for stage in table.values() if stage.tier in tiers]


def with_needs(table: Table, stages: Iterable[Stage]) -> list[Stage]:
    """Returns these stages and all that they need, once and in the table's order."""
    wanted = {stage.name for stage in stages}
    for stage in reversed(table.values()):
        if stage.name in wanted:
            wanted.update(stage.needs)
    return [stage for stage in table.values() if stage.name in wanted]


def chains(stages: list[Stage]) -> dict[str, int]:
    """Returns the seconds of each stage, plus those of the longest chain that waits for it."""
    seconds: dict[str, int] = {}
    for stage in reversed(stages):
        later = [seconds[other.name] for other in stages if stage.name in other.needs]
        seconds[stage.name] = stage.seconds + max(later, default=0)
    return seconds


def minutes(stages: list[Stage], cores: int = CORES) -> float:
    """Estimates one run of the queue: the cores, the labs' places or one chain decide its time."""
    cpu = sum(stage.cpu for stage in stages) / cores / BUSY
    labs = sum(stage.seconds for stage in stages if stage.file) / (LABS_PER_CORE * cores)
    return max(cpu, labs, *chains(stages).values()) / 60


def minutes_of_tiers(table: Table, tiers: Iterable[str]) -> float:
    done: list[Stage] = []
    total = 0.0
    for tier in tiers:
        needed = with_needs(table, of_tiers(table, [tier]))
        stages = [stage for stage in needed if stage not in done]
        total += minutes(stages)
        done += stages
    return total


def record(costs: dict[str, tuple[int, int]]) -> None:
    """Writes these stages' seconds and CPU seconds into the table."""
    text = PATH.read_text(errors="surrogateescape")
    for name, (seconds, cpu) in costs.items():
        row = re.search(rf"(?m)^\s*{re.escape(name)}\s+\S+\s+\S+(\s+\S+\s+\S+)", text)
        if row:
            numbers = f" {seconds} {cpu:5}".rjust(len(row[1]))
            text = text[:row.start(1)] + numbers + text[row.end(1):]
    PATH.write_text(text, errors="surrogateescape")


def row_advice(file: Path) -> str:
    test = file.stem.removeprefix("test_")
    return f"add to {PATH}: lab-{test} gate2 {file.parent.name} ~60 ~20 - lab {test}"


def mistakes() -> list[str]:
    """For tools/tidy: each lab's file has its stage, and the tiers fit their budgets."""
    try:
        table = read()
    except TableError as error:
        return [f"{error} [stages]"]
    found = []
    for file in sorted(LABS.rglob("test_*.sh")):
        name = "lab-" + file.stem.removeprefix("test_")
        if name not in table or table[name].file != file:
            found.append(f"{file}: no tier runs it; {row_advice(file)}")
    budgeted = with_needs(table, of_tiers(table, ("check", *GATE)))
    for stage in table.values():
        if stage.file and not stage.file.is_file():
            found.append(f"{PATH}:{stage.line}: there is no {stage.file}")
        if stage in budgeted and not stage.is_measured:
            found.append(f"{PATH}:{stage.line}: its tier's budget needs its measured cost; "
                         f"run tools/check --record {stage.name}")
    for tiers, budget in BUDGETS.items():
        needed = minutes_of_tiers(table, tiers)
        if needed > budget:
            found.append(f"{PATH}: {' with '.join(tiers)} needs {needed:.1f} minutes of {budget}; "
                         "make a stage cheaper, or move it to another tier")
    return [f"{line} [stages]" for line in found]
