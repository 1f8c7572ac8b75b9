"""The web server and the clients of test_no_failed_request.sh.

    traffic.py serve            answers at port 80, 5 ms after each request, until SIGTERM; then it
                                closes each connection after the next answer, as good servers do
    traffic.py ask FOLDER COUNT RATE NAME PORT [SERVER]
                                connects to NAME, RATE times a second, each time with a new
                                connection, until FOLDER/stop exists. With the address of a DNS SERVER it first resolves
                                NAME or, every second time, tasks.NAME. Creates FOLDER/begun after
                                the first request, FOLDER/enough after COUNT. Prints the first failures; then the number of requests,
                                of failures, the longest request in ms, and when the last request that
                                failed began, in ms since 1970; then the failures without those of tasks.NAME,
                                and the refusals among these
"""
import asyncio
import os
import signal
import socket
import struct
import sys
import threading
import time

ANSWER_S = 0.005
PATIENCE_S = int(os.environ.get("TRAFFIC_PATIENCE_S", 5))       # of a client, for each step
DNS_AGAIN_S = 1         # when a resolver repeats its question
ENGINE_PATIENCE_S = 4   # then Docker's resolver answers an open question with SERVFAIL
SERVFAIL = 2
CLIENTS = 8             # threads


class Server(asyncio.Protocol):
    open = set()
    ending = False

    def connection_made(self, transport):
        self.transport, self.text = transport, b""
        self.open.add(self)

    def connection_lost(self, exc):
        self.open.discard(self)

    def data_received(self, data):
        self.text += data
        while b"\r\n\r\n" in self.text:
            head, self.text = self.text.split(b"\r\n\r\n", 1)
            asyncio.get_running_loop().call_later(ANSWER_S, self.answer, b"close" in head.lower())

    def answer(self, close):
        close = close or Server.ending
        self.transport.write(b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: %s\r\n\r\nok\n" %
                             (b"close" if close else b"keep-alive"))
        if close:
            self.transport.close()


async def serve():
    loop, end = asyncio.get_running_loop(), asyncio.Event()
    loop.add_signal_handler(signal.SIGTERM, end.set)
    listener = await loop.create_server(Server, "0.0.0.0", 80, backlog=1024)
    await end.wait()
    Server.ending = True
    listener.close()
    while Server.open:
        await asyncio.sleep(0.01)


def resolve(server, name):
    """The first address of a name. Repeats the question as resolvers do."""
    number = os.urandom(2)
    labels = b"".join(bytes([len(s)]) + s.encode() for s in name.split("."))
    question = number + b"\1\0\0\1\0\0\0\0\0\0" + labels + b"\0\0\1\0\1"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(DNS_AGAIN_S)
        s.connect((server, 53))
        begin = time.monotonic()
        for _ in range(PATIENCE_S // DNS_AGAIN_S):
            s.send(question)
            try:
                answer = s.recv(4096)
                # The engine has given the first question up. Resolvers then ask again.
                if answer[3] & 15 == SERVFAIL and time.monotonic() - begin >= ENGINE_PATIENCE_S:
                    s.send(question)
                    answer = s.recv(4096)
            except socket.timeout:
                continue
            if answer[:2] != number or answer[3] & 15 or not struct.unpack("!H", answer[6:8])[0]:
                raise OSError("no address for " + name)
            at = len(question)
            return socket.inet_ntoa(answer[at + 12:at + 16])
    raise OSError("no answer about " + name)


def fetch(address, port):
    with socket.create_connection((address, port), PATIENCE_S) as s:
        s.sendall(b"GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        answer = b""
        while not answer.endswith(b"ok\n"):
            more = s.recv(4096)
            if not more:
                raise OSError("the connection ended early")
            answer += more


class Clients:
    def __init__(self, folder, count, rate, name, port, server=None):
        self.stop, self.begun, self.enough = folder + "/stop", folder + "/begun", folder + "/enough"
        self.wanted, self.pause = int(count), CLIENTS / float(rate)
        self.name, self.port, self.server = name, int(port), server
        self.count, self.slowest, self.failures, self.balanced = 0, 0, [], []
        self.lock, self.begin = threading.Lock(), time.time()

    def request(self, number):
        address = self.name
        try:
            if self.server:
                address = resolve(self.server, ("tasks." if number % 2 else "") + self.name)
            fetch(address, self.port)
        except OSError as e:
            if not (self.server and number % 2):
                self.balanced.append(e)
            return "%s: %s" % (address, e)

    def run(self):
        number = 0
        while not os.path.exists(self.stop):
            begin, number = time.time(), number + 1
            why = self.request(number)
            took = time.time() - begin
            with self.lock:
                self.count += 1
                self.slowest = max(self.slowest, took)
                if why:
                    self.failures.append((begin - self.begin, took, why))
                if self.count == 1:
                    open(self.begun, "w").close()
                if self.count == self.wanted:
                    open(self.enough, "w").close()
            time.sleep(max(0, self.pause - took))

    def main(self):
        threads = [threading.Thread(target=self.run) for _ in range(CLIENTS)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        for at, took, why in sorted(self.failures)[:12]:
            print("after %.2f s, for %.0f ms: %s" % (at, took * 1000, why))
        last = max([self.begin + at for at, _, _ in self.failures], default=0)
        print("%d %d %d %d" % (self.count, len(self.failures), self.slowest * 1000, last * 1000),
              len(self.balanced), sum(isinstance(e, ConnectionRefusedError) for e in self.balanced))


if sys.argv[1] == "serve":
    asyncio.run(serve())
else:
    Clients(*sys.argv[2:]).main()
