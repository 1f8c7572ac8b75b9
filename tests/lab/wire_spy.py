"""Tells what is readable between the lab's hosts. Run it on the wire.

    wire_spy.py WORD,... ADDRESS,... COMMAND...

Runs the command, and prints the words that some packet from one of the addresses to another has
contained; "nothing" if no word passed. It fails if the command fails, if the hosts exchanged no
UDP packet, or if the capture has lost a packet.
"""

import socket
import struct
import subprocess
import sys

ALL_PROTOCOLS = 3
SO_RCVBUFFORCE = 33
SOL_PACKET, PACKET_STATISTICS = 263, 6
UDP = 17


def read_header(frame):
    """Returns the source, the destination and the protocol; None for what is not IP."""
    if frame[12:14] == b"\x08\x00":
        return frame[26:30], frame[30:34], frame[23]
    if frame[12:14] == b"\x86\xdd":
        return frame[22:38], frame[38:54], frame[20]
    return None, None, None


def main():
    words = sys.argv[1].split(",")
    hosts = {
        socket.inet_pton(socket.AF_INET6 if ":" in text else socket.AF_INET, text)
        for text in sys.argv[2].split(",")
    }
    capture = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
    capture.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 256 << 20)
    subprocess.run(sys.argv[3:], stdout=sys.stderr, check=True)
    capture.setblocking(False)
    seen, datagrams = set(), 0
    while True:
        try:
            frame = capture.recv(1 << 17)
        except BlockingIOError:
            break
        source, destination, protocol = read_header(frame)
        if source in hosts and destination in hosts:
            datagrams += protocol == UDP
            seen.update(word for word in words if word.encode() in frame)
    lost = struct.unpack("II", capture.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))[1]
    if lost or not datagrams:
        sys.exit(f"the capture has lost {lost} packets, and has {datagrams} of UDP between hosts")
    print(" ".join(word for word in words if word in seen) or "nothing")


main()
