"""Judges the soak: soak_report.py FOLDER reads FOLDER/journal, writes FOLDER/report.html, and prints
the verdicts. Exit status 1 unless all hold. soak_load.py describes most lines; `soak` adds these:

    start SEED VERSION
    fault KIND HOST         until `recovered` or `stuck`
    lost                    the host's tasks have vanished, since `losing` or the fault's start
    back                    the fault is over
"""
import collections
import dataclasses
import html
import math
import statistics
import sys

NOTICE_S = 2            # the other nodes need so long to notice a loss
RETURN_S = 5            # a host that is back needs so long for its networks
GROWTH, SLACK_KB, SLACK_FDS = 1.1, 128, 2
KINDS = {"port": "published port", "lb": "HTTP balancer", "vip": "virtual IP, encrypted", "dns": "DNS",
         "api": "API change"}
FAULTS = {"power": "power cut, boot in 1970", "blackout": "power cut of all", "kill": "daemon killed",
          "cut": "cable pulled", "deaf": "receives nothing", "loss": "3 % packet loss", "full": "disk full",
          "slow": "disk slow", "clock": "clock jumps", "engine": "engine restarts", "crash": "engine killed",
          "update": "service update", "upgrade": "swarmbox upgrade", "outage": "long power cut",
          "failover": "power cut, failover", "fence": "cable pulled, failover"}
TAKE_HOST = ["power", "blackout", "cut", "deaf", "outage", "failover", "fence"]
AWAY, UNNOTICED, AVOIDABLE = CAUSES = ("client's host was out", "while tasks vanished", "avoidable")
COLOURS = ["#0072b2", "#e69f00", "#009e73", "#cc79a7", "#555"]
LEFT, WIDTH = 150, 780
STYLE = """body{font:15px/1.5 system-ui,sans-serif;max-width:950px;margin:2em auto;padding:0 1em;color:#222}
h2{margin:1.6em 0 .3em}h3{font-size:1em;margin:1em 0 0}h3 span{font-weight:400;margin-left:1em}
svg{width:100%;margin-top:.5em;font-size:12px}line{stroke:#e4e4e4}polyline{fill:none;stroke-width:1.3}
table{border-collapse:collapse;width:100%}td,th{padding:.2em .6em;border-bottom:1px solid #ddd;text-align:right}
td:first-child,th:first-child{text-align:left}.ok,.FAIL{padding:.5em 1em;border-left:5px solid}
.ok{border-color:#009e73;background:#eefaf5}.FAIL{border-color:#c22;background:#fdf0f0}"""


@dataclasses.dataclass
class Fault:
    kind: str
    host: str
    began: float
    losing: float
    lost: float = -math.inf
    back: float = math.inf
    ended: float = math.inf


class Database:
    """Compares a database's acknowledged commits with the rows that it had later."""

    def __init__(self, run, name):
        self.name = name
        self.commits = {int(n): at for at, database, n in run.lines["commit"] if database == name}
        self.wrongs = []        # (time, what)
        self.failovers = []     # (time, lost commits, the seconds that they span)
        self.pauses = []        # seconds from the end of each fault to the next commit
        views = [(at, *words) for at, database, *words in run.lines["rows"] if database == name]
        owed = dict(self.commits)
        for (before, home, old_id, *_), (at, host, new_id, *ranges) in zip(views, views[1:]):
            spans = [tuple(map(int, text.split("-"))) for text in ranges]
            gaps = zip([0] + [last for _, last in spans], [first for first, _ in spans] + [max(owed, default=0) + 1])
            lost = [owed.pop(n) for last, first in gaps for n in range(last + 1, first) if owed.get(n, at) < at]
            if new_id != old_id:
                self.wrongs.append((at, f"starts empty on h{host}"))
            safe_until = at
            if name == "copied" and host != home and any(
                    f.host in (home, "all") and f.began < at and f.ended > before for f in run.faults):
                safe_until = max((t for t, source in run.lines["copy"] if source == home and t < at), default=at)
                self.failovers.append((at, len(lost), max(lost, default=0) - min(lost, default=0)))
            if count := sum(t < safe_until for t in lost):
                self.wrongs.append((at, f"has lost {count} commits between h{home} and h{host}"))
        if not self.commits or not views:
            self.wrongs.append((0, "has never answered"))
        for fault, end in zip(run.faults, [fault.began for fault in run.faults[1:]] + [math.inf]):
            again = min((at for at in self.commits.values() if fault.back < at < end), default=None)
            if again is None:
                self.wrongs.append((fault.began, f"does not answer after: {FAULTS[fault.kind]}"))
            else:
                self.pauses.append(again - fault.back)
            if name == "copied" and not any(fault.back < at < end for at, _ in run.lines["copy"]):
                self.wrongs.append((fault.began, f"is not copied after: {FAULTS[fault.kind]}"))

    def figures(self):
        text = f"{self.name}: {len(self.commits):,} commits, back within {max(self.pauses, default=0):.0f} s"
        if self.failovers:
            _, counts, seconds = zip(*self.failovers)
            text += (f", {len(counts)} failovers lost {sum(counts)} commits "
                     f"(at most {max(seconds):.1f} s of them at once)")
        return text


class Run:
    """The journal. Times are seconds since its start."""

    def __init__(self, path):
        self.lines = collections.defaultdict(list)
        self.faults = []
        self.lives = collections.defaultdict(list)
        with open(path) as file:
            rows = [line.split() for line in file]
        self.seconds = 1
        for at, what, *words in rows:
            at = float(at) - float(rows[0][0])
            self.seconds = max(self.seconds, at)
            if what == "fault":
                self.faults.append(Fault(*words, at, at))
            elif what in ("losing", "lost", "back", "recovered"):
                setattr(self.faults[-1], what.replace("recovered", "ended"), at)
            elif what == "process":
                self.lives[tuple(words[:3])].append((at, int(words[3]), int(words[4])))
            else:
                self.lines[what].append((at, *words))
        self.served = collections.Counter()
        for _, kind, count, _ in self.lines["served"]:
            self.served[kind] += int(count)
        self.failures = [(self.cause(at, at + float(took), kind, host), at, kind, host, " ".join(why))
                         for at, kind, host, took, *why in self.lines["failed"]]
        self.databases = [Database(self, name) for name in ("ordinary", "copied")]

    def cause(self, began, ended, kind, host):
        for fault in self.faults:
            # After a power cut of all hosts, there is no healthy task until the swarm has recovered.
            if ended < fault.began or began > (fault.ended if fault.kind == "blackout" else fault.back + RETURN_S):
                continue
            takes_client = TAKE_HOST + {
                "api": ["kill", "full"], "dns": ["engine", "crash"], "vip": ["engine", "crash"]}.get(kind, [])
            if fault.host in (host, "all") and fault.kind in takes_client:
                return AWAY
            if kind in ("port", "lb", "vip") and ended >= fault.losing and began <= fault.lost + NOTICE_S:
                return UNNOTICED
        return AVOIDABLE

    def trends(self):
        """Compares the middle and the last third of each long life; the first third warms up."""
        for (host, name, _), samples in sorted(self.lives.items()):
            seconds, third = samples[-1][0] - samples[0][0], len(samples) // 3
            if seconds < self.seconds / 3 or third < 3:
                continue
            parts = samples[third:-third], samples[-third:]
            kb = [sorted(sample[1] for sample in part)[len(part) * 9 // 10] for part in parts]
            fds = [statistics.median_low(sample[2] for sample in part) for part in parts]
            is_flat = kb[1] <= kb[0] * GROWTH + SLACK_KB and fds[1] <= fds[0] + SLACK_FDS
            yield (f"h{host} {name}", round(seconds / 60), "{:,} → {:,}".format(*kb), "{} → {}".format(*fds),
                   "flat" if is_flat else "grows")

    def verdicts(self):
        causes = collections.Counter(cause for cause, *_ in self.failures)
        trends = [row[-1] for row in self.trends()]
        if self.lines["stuck"]:
            yield False, "The swarm recovers", "not from the last fault"
        yield (self.served["api"] and not self.lines["wrong"], "No acknowledged change is lost",
               f"{len(self.lines['wrong'])} of {self.served['api']:,} lost")
        yield (all(self.served[kind] for kind in KINDS) and not causes[AVOIDABLE], "No request fails avoidably",
               f"{self.served.total():,} served, {causes[AVOIDABLE]:,} failed avoidably, "
               f"{causes[UNNOTICED]:,} {UNNOTICED}")
        yield (trends and "grows" not in trends, "Memory and file descriptors are flat",
               f"{trends.count('grows')} of {len(trends)} long-lived processes grow" if trends else
               "no process has lived long enough yet")
        wrongs = sum(len(database.wrongs) for database in self.databases)
        yield (not wrongs, "The databases keep their data",
               "; ".join([f"{wrongs} violations", *(database.figures() for database in self.databases)]))


def round_step(least):
    power = 10 ** math.floor(math.log10(max(least, 1)))
    return next(power * factor for factor in (1, 2, 5, 10) if power * factor >= least)


def place(run, at):
    return round(LEFT + WIDTH * min(at / run.seconds, 1), 1)


def frame(run, height, labels, shapes):
    """Returns a chart with the time axis. labels: (y, text)."""
    grid = [f'<line x1={LEFT} x2={LEFT + WIDTH} y1={y} y2={y} /><text x={LEFT - 8} y={y + 4} '
            f'text-anchor=end>{text}</text>' for y, text in labels]
    grid += [f'<text x={place(run, minute * 60)} y={height + 18} text-anchor=middle>{minute} min</text>'
             for minute in range(0, int(run.seconds / 60) + 1, round_step(run.seconds / 600))]
    return f'<svg viewBox="0 0 955 {height + 24}">{"".join(grid + shapes)}</svg>'


def timeline(run):
    rows = {text: [(f.began, f.ended, COLOURS[0]) for f in run.faults if f.kind == kind]
            for kind, text in FAULTS.items()}
    rows["certificate renewed"] = [(at, at, COLOURS[2]) for at, _ in run.lines["renewed"]]
    for cause, colour in zip(CAUSES, ("#999", COLOURS[1], "#c22")):
        rows[cause] = {(int(f[1]), int(f[1]), colour) for f in run.failures if f[0] == cause}
    return frame(run, 18 * len(rows), [(18 * n + 9, text) for n, text in enumerate(rows)], [
        f'<rect x={place(run, began)} y={18 * n + 3} height=12 fill="{colour}" '
        f'width={max(place(run, ended) - place(run, began), 1.5):.1f} />'
        for n, spans in enumerate(rows.values()) for began, ended, colour in spans])


def chart(run, title, curves):
    """curves: (name, [(time, value)]); curves with one name share a colour."""
    colours = dict(zip(dict(curves), COLOURS))
    step = round_step(max((value for _, points in curves for _, value in points), default=0) / 4)
    legend = "".join(f'<span><b style="color:{colour}">■</b> {name}</span>' for name, colour in colours.items())
    return f"<h3>{title}{legend}</h3>" + frame(run, 130, [(130 - 30 * n, f"{n * step:,}") for n in range(5)], [
        f'<polyline stroke="{colours[name]}" points="'
        + " ".join(f"{place(run, at)},{130 - 30 * value / step:.1f}" for at, value in points) + '"/>'
        for name, points in curves])


def table(head, rows):
    body = "".join("<tr>" + "".join("<td>" + (f"{cell:,}" if isinstance(cell, int) else html.escape(cell))
                                    for cell in row) for row in rows)
    return body and f"<p><table><tr><th>{'<th>'.join(head)}{body}</table>"


def page(run, summary):
    _, seed, *version = run.lines["start"][0]
    counts = collections.Counter((kind, cause) for cause, _, kind, *_ in run.failures)
    yield (f"<!doctype html><meta charset=utf-8><title>Soak</title><style>{STYLE}</style>"
           f"<h1>Soak of {' '.join(version)}</h1><p>Three managers and two workers: {summary}. Seed {seed}.")
    for holds, claim, figures in run.verdicts():
        yield f"<p class={'ok' if holds else 'FAIL'}><b>{'✓' if holds else '✗'} {claim}:</b> {figures}"
    yield table(["lost change", "second"], [(" ".join(why), int(at)) for at, *why in run.lines["wrong"][:20]])
    yield ("<h2>Faults</h2><p>A bar ends when all nodes and tasks are back. The last three rows are failed "
           "requests." + timeline(run))
    window = max([0] + [fault.lost - fault.losing + NOTICE_S for fault in run.faults])
    yield ("<h2>Requests</h2><p>Clients ask at every host, wait up to 10 s, and repeat no HTTP request. Two kinds "
           "of failures do not count as avoidable. First, the fault took the client's own host or container, until "
           f"{RETURN_S} s after its return. Second, a host or an engine was ending tasks without a warning, until "
           f"{NOTICE_S} s after that (here at most {window:.0f} s in all); other tasks were healthy then.")
    yield table(["", "served", *CAUSES], [(text, run.served[kind], *(counts[kind, cause] for cause in CAUSES))
                                          for kind, text in KINDS.items()])
    for title, column in ("Served in 10 s", 2), ("Longest, ms", 3):
        yield chart(run, title, [(text, [(row[0], int(row[column])) for row in run.lines["served"]
                                         if row[1] == kind]) for kind, text in KINDS.items()])
    yield table(["first avoidable failures", "host", "second", "last fault"], [
        (f"{KINDS[kind]}: {why}", "h" + host, int(at),
         next((f"{FAULTS[f.kind]} ({f.host})" for f in reversed(run.faults) if f.began <= at), ""))
        for cause, at, kind, host, why in run.failures if cause == AVOIDABLE][:20])
    yield ("<h2>Databases</h2><p>Two PostgreSQL servers get numbered commits. Neither may ever start empty, and "
           "both must answer after each fault. The server on the ordinary volume may lose no acknowledged commit. "
           "The server on the copied volume may lose commits only by leaving a host that had a fault, and only "
           "commits from after the last copy that the managers knew of. Its copies must continue after each fault.")
    yield table(["violation", "second"], [(f"{database.name} {what}", int(at)) for database in run.databases
                                          for at, what in database.wrongs[:20]])
    yield table(["failover at second", "lost commits", "their seconds"], [
        (int(at), count, f"{seconds:.1f}") for database in run.databases for at, count, seconds in database.failovers])
    yield ("<h2>Memory and file descriptors</h2><p>A line ends with its process. For each process that lived "
           "for a third of the run, the table compares the middle and the last third of its life: the 90th "
           "percentile of memory, which rises and falls with a manager's log, and the median of descriptors. "
           f"Flat means at most {GROWTH - 1:.0%} and {SLACK_KB} KB more anonymous memory, and {SLACK_FDS} more "
           "descriptors.")
    for program in "daemon", "lb", "dns", "tunnel", "standby":
        for unit, column in ("KB", 1), ("descriptors", 2):
            yield chart(run, f"{program}, {unit}", [
                ("h" + host, [(sample[0], sample[column]) for sample in samples])
                for (host, name, _), samples in sorted(run.lives.items()) if name == program])
    yield table(["process", "minutes", "KB", "descriptors", ""], run.trends())


def main(folder):
    run = Run(folder + "/journal")
    summary = (f"{run.seconds / 60:.0f} minutes, {len(run.faults)} faults, "
               f"{len(run.lines['renewed'])} renewed certificates")
    with open(folder + "/report.html", "w", encoding="utf-8") as file:
        file.write("\n".join(page(run, summary)))
    print(summary)
    for holds, claim, figures in run.verdicts():
        print(f"{'holds' if holds else 'FAILS'} {claim}: {figures}")
    return not all(holds for holds, *_ in run.verdicts())


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
