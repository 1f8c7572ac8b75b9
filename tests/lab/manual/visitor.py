"""visitor.py ADDRESS HOST AUTHORITIES STOP_FILE: a steady HTTPS client, for measuring an outage.

Until STOP_FILE exists, it asks for / over a new connection, checks the certificate, and waits
10 ms. For each request, it prints the time at which that request ended, and "ok" or the error.
"""

import socket
import ssl
import sys
import time
from pathlib import Path

address, host, authorities, stop_file = sys.argv[1:]
context = ssl.create_default_context(cafile=authorities)


def visit():
    with (socket.create_connection((address, 443), timeout=30) as plain,
          context.wrap_socket(plain, server_hostname=host) as connection):
        connection.sendall(f"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode())
        status = connection.makefile("rb").readline()
    return "ok" if status.startswith(b"HTTP/1.1 200 ") else repr(status)


while not Path(stop_file).exists():
    try:
        result = visit()
    except OSError as error:
        result = repr(error)
    print(f"{time.monotonic():.3f} {result}", flush=True)
    time.sleep(0.01)
