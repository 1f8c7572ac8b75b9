"""on_terminal.py COMMAND...: prints the bytes that COMMAND sends to its terminal."""
import contextlib
import os
import subprocess
import sys
import tty

master, slave = os.openpty()
tty.setraw(slave)
with subprocess.Popen(sys.argv[1:], stdin=slave, stdout=slave, stderr=slave) as command:
    os.close(slave)
    with contextlib.suppress(OSError):  # EIO is the end
        while piece := os.read(master, 4096):
            sys.stdout.buffer.write(piece)
            sys.stdout.flush()
sys.exit(command.returncode)
