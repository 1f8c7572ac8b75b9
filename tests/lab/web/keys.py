"""keys.py SWARMBOX: types into `top`, in the swarm of test_web.sh."""
import os
import pty
import re
import signal
import sys

pid, terminal = pty.fork()
if pid == 0:
    os.execv(sys.argv[1], ["swarmbox", "top"])
signal.alarm(30)
for keys, wanted in [("", r"SERVICE \^.*7mnowhere.*web +2/2"), ("r", r"SERVICE v.*7mweb"),
                     ("\033[C", r"REPLICAS v"), ("\033[B", r"7mnowhere"),
                     ("/we\r", r"UPDATE[^\n]*\n[^\n]*web[^\n]*\n[^\n]*Filter: we$"),
                     ("\r", r"ERROR[^\n]*\n[^\n]*web\.1 +running +h2"), ("1", r"h2 +ready +\d+%"),
                     ("q", r"\?1049l")]:
    print(repr(keys), flush=True)
    os.write(terminal, keys.encode())
    screen = ""
    while not re.search(wanted, screen, re.S):
        screen = (screen + os.read(terminal, 65536).decode()).split("\033[H")[-1]
assert os.waitpid(pid, 0)[1] == 0
