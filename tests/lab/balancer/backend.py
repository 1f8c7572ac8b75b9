"""backend.py PORT [NAME]: a web server that answers with its name and the bytes of the request.

/raw?HEX sends these bytes, /last?HEX then closes. /sleep?SECONDS, /big?BYTES. /die closes without an
answer. /sick makes /health fail, or work again. After an upgrade it echoes. SIGTERM lets it finish.
"""
import signal
import socket
import sys
import threading
import time

NAME = (sys.argv[2] if len(sys.argv) > 2 else socket.gethostname()).encode()
state = {"sick": False, "connections": 0}


def read_fields(f):
    text = line = f.readline()
    while line.strip():
        line = f.readline()
        text += line
    return text


def read_body(f, head):
    if b"\ncontent-length:" in head:
        return f.read(int(head.split(b"\ncontent-length:")[1].split()[0]))
    body = b""
    while b"\ntransfer-encoding:" in head:
        line = f.readline()
        size = int(line, 16)
        body += line + (f.read(size + 2) if size else read_fields(f))
        if not size:
            break
    return body


def answer(s, f, number):
    head = read_fields(f)
    path, _, query = head.split(b" HTTP/")[0].split()[-1].decode().partition("?")
    if b"100-continue" in head:
        s.sendall(b"HTTP/1.1 100 Continue\r\n\r\n")
    if path in ("/raw", "/last", "/die"):
        s.sendall(bytes.fromhex(query))
        return path == "/raw"
    if b"\nUpgrade:" in head:
        s.sendall(b"HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n")
        for piece in iter(f.read1, b""):
            s.sendall(piece)
        return s.sendall(b"bye")
    body = b"x" * int(query) if path == "/big" else head + read_body(f, head.lower())
    if path == "/sleep":
        time.sleep(float(query))
    state["sick"] ^= path == "/sick"
    s.sendall(b"HTTP/1.1 %d OK\r\nX-Name: %s\r\nX-Connection: %d\r\nContent-Length: %d\r\n\r\n%s" % (
        500 if path == "/health" and state["sick"] else 200, NAME, number, len(body),
        b"" if head.startswith(b"HEAD") else body))
    return b"Connection: close" not in head


def serve(s, number):
    with s, s.makefile("rb") as f:
        try:
            while answer(s, f, number):
                pass
        except (OSError, ValueError, IndexError):
            pass


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with socket.create_server(("", int(sys.argv[1])), backlog=1024) as listener:
    while True:
        state["connections"] += 1
        threading.Thread(target=serve, args=(listener.accept()[0], state["connections"])).start()
