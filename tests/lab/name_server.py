"""A DNS server and a client for the lab, over UDP and TCP.

    name_server.py serve ADDRESS ANSWER   *.test and "printer" have the address ANSWER
    name_server.py moody ADDRESS ANSWER   likewise, but labels of the name change the answer:
        msN: N ms late; codeN: that error; long: only over TCP; lost: none;
        once: only at the first time
    name_server.py silent ADDRESS         takes questions, and answers none
    name_server.py ask udp|tcp SERVER NAME   prints the first address, or the answer's code
"""

import re
import socket
import socketserver
import struct
import sys
import threading
import time


def wire(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def reply(question, address):
    end = question.index(b"\0", 12) + 1
    name = question[12:end].lower()
    known = name.endswith(wire("test")) or name == wire("printer")
    count = int(known and question[end : end + 2] == b"\0\1")
    head = question[:2] + struct.pack("!5H", 0x8180 if known else 0x8183, 1, count, 0, 0)
    record = b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 600, 4) + socket.inet_aton(address)
    return head + question[12 : end + 4] + record * count


def framed(message):
    return struct.pack("!H", len(message)) + message


def unframed(stream):
    return stream.read(int.from_bytes(stream.read(2), "big"))


def serve(at, address):
    class Datagram(socketserver.BaseRequestHandler):
        def handle(self):
            self.request[1].sendto(reply(self.request[0], address), self.client_address)

    class Stream(socketserver.StreamRequestHandler):
        def handle(self):
            self.wfile.write(framed(reply(unframed(self.rfile), address)))

    socketserver.TCPServer.allow_reuse_address = True
    udp = socketserver.UDPServer((at, 53), Datagram)
    threading.Thread(target=udp.serve_forever, daemon=True).start()
    socketserver.TCPServer((at, 53), Stream).serve_forever()


def moody(at, address):
    seen = set()

    def answer(question, is_stream):
        end = question.index(b"\0", 12)
        name = question[12:end].lower()
        mood = b"" if b"once" in name and name in seen else name
        seen.add(name)
        if late := re.search(rb"ms(\d+)", mood):
            time.sleep(int(late[1]) / 1000)
        code = re.search(rb"code(\d)", mood)
        if code or (b"long" in mood and not is_stream):
            flags = 0x8180 | int(code[1]) if code else 0x8380
            return question[:2] + struct.pack("!5H", flags, 1, 0, 0, 0) + question[12 : end + 5]
        return None if b"lost" in mood else reply(question, address)

    class Datagram(socketserver.BaseRequestHandler):
        def handle(self):
            if message := answer(self.request[0], False):
                self.request[1].sendto(message, self.client_address)

    class Stream(socketserver.StreamRequestHandler):
        def handle(self):
            self.wfile.write(framed(answer(unframed(self.rfile), True)))

    udp = socketserver.ThreadingUDPServer((at, 53), Datagram)
    threading.Thread(target=udp.serve_forever, daemon=True).start()
    socketserver.ThreadingTCPServer((at, 53), Stream).serve_forever()


def silent(at):
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.bind((at, 53))
        while True:
            s.recv(512)


def ask(protocol, server, name):
    question = struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + wire(name) + b"\0\1\0\1"
    with socket.socket(type=socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM) as s:
        s.settimeout(15)
        s.connect((server, 53))
        s.send(framed(question) if protocol == "tcp" else question)
        answer = unframed(s.makefile("rb")) if protocol == "tcp" else s.recv(4096)
    at = answer.find(b"\0\1\0\1", len(question)) + 10
    print(socket.inet_ntoa(answer[at : at + 4]) if answer[7] else f"code {answer[3] & 15}")


{"serve": serve, "moody": moody, "silent": silent, "ask": ask}[sys.argv[1]](*sys.argv[2:])
