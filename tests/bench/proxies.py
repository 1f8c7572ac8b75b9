"""What lb's two benchmarks share: the peers, the builds of lb, and equal settings for TLS."""

import os
import subprocess
import sys
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
PEERS = ("haproxy", "nginx")
# The TLS settings that lb prefers. With them, the other proxies send one session ticket instead of
# two, like lb.
OPENSSL_SETTINGS = """openssl_conf = all
[all]
ssl_conf = ssl
[ssl]
system_default = tls
[tls]
Groups = X25519MLKEM768:X25519:P-256
CipherString = ECDHE+AES128+AESGCM
Ciphersuites = TLS_AES_128_GCM_SHA256
NumTickets = 1
"""
NGINX_TLS = "ssl_ciphers ECDHE+AES128+AESGCM; ssl_prefer_server_ciphers on;"


def pinned(name: str) -> str:
    """Returns the path of a program of tools/pinned, or exits after its message."""
    found = subprocess.run([TREE / "tools/pinned", name], stdout=subprocess.PIPE, text=True,
                           check=False)
    return found.stdout.strip() or sys.exit(1)


def nginx_prefix() -> Path:
    return Path(pinned("nginx")).parents[1]


def peer_command(name: str, folder: str) -> list[str]:
    """Returns the beginning of a command that starts the peer with OPENSSL_SETTINGS."""
    settings = Path(folder, "openssl.cnf")
    settings.write_text(OPENSSL_SETTINGS)
    start = ["env", f"OPENSSL_CONF={settings}"]
    if name == "haproxy":
        return [*start, pinned(name), "-db", "-f"]
    return [*start, str(nginx_prefix() / "sbin/nginx"), "-p", folder, "-e", "stderr", "-c"]


def builds(small: str, tls: str) -> dict[str, str]:
    """Returns the builds of lb that have this version of TLS. The one with OpenSSL is in the
    folder openssl beside the small one, where make puts it."""
    path = Path(small).absolute()
    found = {"lb": str(path), "lb-openssl": str(path.parent / "openssl" / path.name)}
    if tls == "1.3":
        del found["lb"]
    for binary in found.values():
        if not os.access(binary, os.X_OK):
            sys.exit(f"{binary} is missing: run 'make all build/openssl/swarmbox'")
    return found
