"""turns.py LISTEN SOCKET FILE: relays a unix socket, and notes each round trip in FILE.

That is each new connection, which costs one through SSH or TCP, and each time that a client speaks
after the server. The line has the start of the client's request.
"""

import contextlib
import select
import socket
import sys
import threading
from pathlib import Path


def note(line):
    with Path(sys.argv[3]).open("ab") as file:
        file.write(line[:100] + b"\n")


def relay(client):
    note(b"connect")
    with client, socket.socket(socket.AF_UNIX) as server, contextlib.suppress(OSError):
        server.connect(sys.argv[2])
        speaker, sources = server, [client, server]
        while server in sources:
            source = select.select(sources, [], [])[0][0]
            sink = server if source is client else client
            data = source.recv(1 << 20)
            if data and source is client and speaker is server:
                note(data.splitlines()[0])
            speaker = source
            if data:
                sink.sendall(data)
            else:
                sources.remove(source)
                sink.shutdown(socket.SHUT_WR)


with socket.socket(socket.AF_UNIX) as listener:
    listener.bind(sys.argv[1])
    listener.listen()
    while True:
        threading.Thread(target=relay, args=(listener.accept()[0],), daemon=True).start()
