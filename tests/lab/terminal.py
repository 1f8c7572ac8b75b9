"""terminal.py COMMAND...: types into the remote shell that COMMAND opens in a terminal."""
import fcntl
import os
import select
import subprocess
import sys
import termios
import time

master, slave = os.openpty()
termios.tcsetwinsize(master, (31, 101))
modes = termios.tcgetattr(slave)
shell = subprocess.Popen(sys.argv[1:], stdin=slave, stdout=slave, stderr=slave, start_new_session=True,
                         preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))


def type_until(keys, wanted):
    """Repeats the keys, because a new size arrives a little later."""
    seen, end = b"", time.time() + 30
    while wanted not in seen:
        assert time.time() < end, (wanted, seen)
        if select.select([master], [], [], 0.2)[0]:
            seen += os.read(master, 4096)
        else:
            os.write(master, keys)


try:
    type_until(b"", b"# ")
    type_until(b"stty size\n", b"31 101")
    termios.tcsetwinsize(master, (40, 120))
    type_until(b"stty size\n", b"40 120")
    os.write(master, b"sh -c 'echo $((6*7)); exec sleep 100'\n")
    type_until(b"", b"42")
    type_until(b"\x03", b"# ")
    type_until(b"echo $((7*8))\n", b"56")
    os.write(master, b"exit 3\n")
    assert shell.wait(30) == 3
    assert termios.tcgetattr(slave) == modes, "the terminal was not restored"
finally:
    shell.kill()
