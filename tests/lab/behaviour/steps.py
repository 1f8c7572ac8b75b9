"""Which steps a seed takes. A step is a line, whose first word names a method do_... in sides.py:

    compose ARG...                   the command, in the project's folder
    change | add | drop SERVICE      edits the compose file
    write TEXT                       changes a file in a read-only bind
    exit REPLICA STATUS              the process ends; 137: it is killed
    docker-kill REPLICA              `docker kill`, at the engine
    fail-check | pass-check REPLICA  decides its health checks from now on
    restart-engine, reboot           the latter is a power cut
    reset                            the first files, and `down -v`

A step about a replica that does not run is left out. The seed chooses one word of {a,b}.
"""

import random
import re

SERVICE = "{db,web,worker,plain}"

# Every seed plays each scene, which begins with one running replica of each service. So a
# difference that a scene shows with any choice of words is met by every seed.
SCENES = [
    "compose up {-d,--wait}",
    f"change {SERVICE}; compose up -d --no-recreate; compose up -d",
    "change web; compose up -d",
    "compose up -d --force-recreate",
    "compose up -d --force-recreate --renew-anon-volumes db",
    "compose up -d --scale worker=3; compose up -d --scale worker=2; compose up -d",
    "compose up -d --scale db=2 db; compose up -d --scale db=1 db",
    "compose up -d --scale worker=2; exit worker-1 0; compose up -d --scale worker={2,3}",
    "compose up -d --scale worker=3; exit worker-1 0; compose up -d --scale worker={1,2}",
    "compose up --no-start",
    "add extra; compose up -d; drop extra; compose up -d; compose up -d --remove-orphans",
    "add slow; compose up -d slow; drop slow; compose up -d --remove-orphans",
    "write second; compose up -d --no-deps web",
    "compose down; compose up -d web",
    "compose down {web,worker,plain}",
    "compose down db",
    "compose exec -T web true; compose exec -T db false; compose up -d unknown",
    f"compose stop {SERVICE}; compose up -d",
    "exit plain-1 0; compose start plain",
    f"compose restart {SERVICE}",
    f"compose kill {SERVICE}",
    "compose pause worker; compose unpause worker",
    "exit plain-1 3; compose rm -f plain",
    "compose down plain; compose create plain",
    f"compose run --rm -T --no-deps {SERVICE} {{true,false}}",
    "compose scale worker=2",
    "exit db-1 {0,3,137}; exit web-1 {0,3,137}",
    "exit worker-1 {3,137}; exit worker-1 0",
    "exit plain-1 {0,3,137}; compose exec -T plain true; compose up -d",
    "docker-kill {db,web,worker}-1",
    "fail-check db-1; pass-check db-1",
    "fail-check plain-1; pass-check plain-1",
    "restart-engine",
    "reboot",
    "compose stop web; {restart-engine,reboot}",
    "docker-kill {db,web,worker}-1; {restart-engine,reboot}",
]

# A walk takes these in any order, in whatever state the project is.
MOVES = [
    "compose up {-d,--wait}",
    f"compose up -d {SERVICE}",
    f"compose up -d --force-recreate --no-deps {SERVICE}",
    "compose up -d --scale worker={0,2,3}",
    f"change {SERVICE}",
    f"change {SERVICE}; compose up -d",
    "compose down {web,worker,plain,--volumes,--remove-orphans}",
    f"compose {{stop,start,restart}} {SERVICE}",
    f"compose exec -T {SERVICE} true",
    f"exit {SERVICE}-1 0",
    f"exit {SERVICE}-1 {{3,137}}",
    "{fail-check,pass-check} {db,plain}-1",
    "{restart-engine,reboot}",
]
WALK_MOVES = 8


def choose(seed, walks):
    """Returns all scenes and this many walks, each as steps with semicolons between them."""
    chance = random.Random(seed)
    series = list(SCENES)
    for _ in range(walks):
        series.append("; ".join([*chance.choices(MOVES, k=WALK_MOVES), "compose up -d"]))
    chance.shuffle(series)
    return [re.sub("{(.*?)}", lambda m: chance.choice(m[1].split(",")), text) for text in series]
