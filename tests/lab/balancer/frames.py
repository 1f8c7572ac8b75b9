"""A client of HTTP/2 that sends frames as the test gives them, also wrong ones."""
import struct

from stage import dial

DATA, HEADERS, PRIORITY, RESET, SETTINGS, PUSH, PING, GOAWAY, WINDOW, CONTINUATION = range(10)
END_STREAM, ACK, END_HEADERS = 1, 1, 4
PROTOCOL_ERROR, REFUSED_STREAM, CALM = 1, 7, 11


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


def text(value):
    """A string of HPACK, without Huffman's code (RFC 7541 5.1, 5.2)."""
    size, left = [min(len(value), 127)], len(value) - 127
    while left >= 0:
        size.append(left & 127 | (128 if left > 127 else 0))
        left = left >> 7 or -1
    return bytes(size) + value.encode("latin-1")


def block(*fields):
    return b"".join(b"\0" + text(name) + text(value) for name, value in fields)


def head(stream, fields, flags=END_STREAM):
    parts = [fields[i:i + 16384] for i in range(0, len(fields), 16384)]
    return b"".join(frame(CONTINUATION if i else HEADERS,
                          (0 if i else flags) | (END_HEADERS if i == len(parts) - 1 else 0),
                          stream, part) for i, part in enumerate(parts))


def start_of(path="/", method="GET"):
    return block((":method", method), (":scheme", "http"), (":authority", "h"), (":path", path))


def request(stream, path="/", *fields, method="GET", flags=END_STREAM):
    return head(stream, start_of(path, method) + block(*fields), flags)


def read_frames(file):
    """Yields kind, flags, stream and payload, until the connection ends."""
    while start := file.read(9):
        first, flags, stream = struct.unpack(">IBI", start)
        yield first & 255, flags, stream, file.read(first >> 8)


class Client:
    def __init__(self, test, **where):
        self.socket = test.enterContext(dial(**where))
        self.file = test.enterContext(self.socket.makefile("rb"))
        self.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0))

    def send(self, data):
        self.socket.sendall(data)

    def frames(self):
        return read_frames(self.file)

    def wait(self, wanted):
        """Returns the stream and the payload of the next frame of that kind."""
        return next(found[2:] for found in self.frames() if found[0] == wanted)

    def result(self, stream):
        """Returns the stream's body, or the code with which it or the connection has failed."""
        body = b""
        for kind, flags, number, payload in self.frames():
            if kind == GOAWAY and any(payload[4:8]):
                return payload[7]
            if number == stream and kind == RESET:
                return payload[3]
            if number == stream and kind in (DATA, HEADERS):
                body += payload if kind == DATA else b""
                if flags & END_STREAM:
                    return body
        return None
