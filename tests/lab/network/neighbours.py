#!/usr/bin/env python3
"""Datagrams for test_project_network.sh.

neighbours.py serve PORT        answers each datagram, also a multicast, with its sender's address
neighbours.py ask ADDRESS PORT  prints that answer, and the address that it came from
"""

import socket
import sys

GROUP = "239.1.2.3"


def serve(port: int) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind(("0.0.0.0", port))
        membership = socket.inet_aton(GROUP) + socket.inet_aton("0.0.0.0")
        server.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
        server.settimeout(900)
        while True:
            _, sender = server.recvfrom(2000)
            server.sendto(sender[0].encode(), sender)


def ask(address: str, port: int) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        client.settimeout(3)
        client.sendto(b"who", (address, port))
        answer, server = client.recvfrom(2000)
        print(answer.decode(), server[0])


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(int(sys.argv[2]))
    else:
        ask(sys.argv[2], int(sys.argv[3]))
