"""Which steps a seed takes. A step is a line, whose first word names a method do_... in sides.py:

    compose ARG...                   the command, in the project's folder
    print ARG... [| PATTERN]         likewise, and compares its output
    await [OPTION] SERVICE           `up -d`, and at once `wait`
    take FILE                        compares and removes a file there
    change | add | drop SERVICE      edits the compose file
    write TEXT                       changes a file in a read-only bind
    exit REPLICA STATUS              the process ends; 137: it is killed
    docker-kill REPLICA              `docker kill`, at the engine
    docker-start SERVICE             `docker start`, likewise
    fail-check | pass-check REPLICA  decides its health checks from now on
    restart-engine, reboot           the latter is a power cut
    reset                            the first files, and `down -v`

A step about a replica that does not run is left out. The seed chooses one word of {a,b}, and
whether to give each [option].
"""

import random
import re

SERVICE = "{db,web,worker,plain}"

# A scene is a sequence of steps that begins with one running replica of each service. Every seed
# plays each scene, and only picks among the words in braces. So if a scene shows a difference from
# Compose for every choice of words, every seed finds it.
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
    "exit plain-1 3; compose rm -f plain",
    "compose down plain; compose create plain",
    "compose scale worker=1; compose create --scale worker=2 worker",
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
    "add once; compose up -d; exit plain-1 3; restart-engine; compose start; exit plain-1 3;"
    " reboot; compose up -d; compose down once; drop once",
    "exit plain-1 3; compose rm plain",
    "compose stop web db; {restart-engine,reboot}; change web; compose up -d",
    "compose stop db; change web; compose up -d",
    "change db; change web; compose up -d",
    "compose down; compose create; docker-start db; docker-start plain; compose up -d",
    "docker-kill {db,web,worker}-1; {restart-engine,reboot}",
]

RUN = (
    "[--no-deps] [-T] [-i] [-e A=given] [--env-from-file variables] [-u 5] [-w /tmp] [-l a=b]"
    " [-v ./bound:/more:ro] [--cap-add NET_ADMIN] [--cap-drop CHOWN] [--name once] [-p 8090:80]"
    " [--build] [--pull {missing,never}] [--quiet-pull] [--quiet-build] [--remove-orphans]"
)

# The everyday commands. Every seed runs each command with all its options; random walks use only
# some of the options.
COMMANDS = [
    f"print run --rm {RUN} {SERVICE} sh -c PROBE",
    f"print run --rm [--no-deps] --entrypoint cat {SERVICE}",
    "compose run -d [-q] [--use-aliases] worker; compose down --remove-orphans",
    "compose down plain; compose run -d --service-ports plain; compose down --remove-orphans",
    "compose run worker {true,false}; compose up -d --remove-orphans",
    f"print exec [-T] [-e A=given] [-u 5] [-w /tmp] [--index 1] {SERVICE} sh -c PROBE",
    f"print exec {SERVICE} cat; compose exec -d [--privileged] {SERVICE} false",
    f"compose stop [--timeout 60] {SERVICE}; compose start [--wait --wait-timeout 600]",
    f"compose restart [--no-deps] [--timeout 60] {SERVICE}",
    f"compose kill [--remove-orphans] [-s {{KILL,TERM}}] {SERVICE}",
    "compose pause worker; compose unpause worker",
    f"compose rm -f [--stop] [--volumes] {SERVICE}",
    "compose create [{--force-recreate,--no-recreate}] [{--build,--no-build}] [--pull never] [-y]"
    " [--quiet-pull] [--remove-orphans] [--scale worker=2] {worker,plain}",
    "compose scale [--no-deps] worker={0,2,3}; compose scale --no-deps web=2",
    f"change {SERVICE}; compose up -d --timeout 60",
    f"compose down --timeout 60 {SERVICE}",
    "compose cp [--all] [-a] [-L] sent worker:/tmp; compose cp [--index 1] worker:/tmp/sent back;"
    " take back",
    "compose cp {unknown:/etc,db:/missing,--index 7 db:/etc/passwd} back; take back",
    "print ls [--all] [--filter name=p] -q; print ls --format json | 'running.[0-9]+'",
    f"print top [{SERVICE}] | '(?m)(httpd -f -h /www) *$'",
    "print port [--index 1] [--protocol tcp] {web,plain} 80; compose port web 81",
    f"print images -q [{SERVICE}]; print images --format json | 'ContainerName.:.[-a-z0-9]+'",
    "print volumes -q [db]; print volumes --format json | 'Name.:.[_a-z]+'",
    f"compose events [--json] --since 1m --until 0s [{SERVICE}]",
    "compose version [--short]; print version --format json | '^..version.:'",
    "add brief; await [--down-project] brief; compose down brief; drop brief",
    "add built; add gone; compose build built;"
    " compose push [-q] [--include-deps] [--ignore-push-failures] built;"
    " compose pull [-q] [--include-deps] [--policy {always,missing}] built;"
    " compose pull --ignore-buildable [--ignore-pull-failures] built gone; drop built; drop gone",
    f"compose --dry-run {{stop,restart,kill,rm -fs,down,create --force-recreate}} {SERVICE}",
    "compose {stop,start,restart,kill,pause,rm -f,create,pull,push,run,wait} unknown",
]

# A random walk takes these steps in any order, whatever the project's state is.
MOVES = [
    *COMMANDS,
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
OPTION = r" \[(.*?)\]"


def choose(seed, walks):
    """Returns all scenes and this many walks, each as steps with semicolons between them."""
    chance = random.Random(seed)
    series = SCENES + [re.sub(OPTION, r" \1", text) for text in COMMANDS]
    for _ in range(walks):
        series.append("; ".join([*chance.choices(MOVES, k=WALK_MOVES), "compose up -d"]))
    chance.shuffle(series)
    series = [re.sub(OPTION, lambda m: chance.choice(["", " " + m[1]]), text) for text in series]
    return [re.sub("{(.*?)}", lambda m: chance.choice(m[1].split(",")), text) for text in series]
