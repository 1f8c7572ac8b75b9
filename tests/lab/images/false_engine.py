"""Makes a real worker send false layers: false_engine.py SOCKET ENGINE ORDER.

It stands before the worker's engine, and changes the last layer in each export of an image. The
file ORDER has a word of FORGERIES, or nothing. With `lent` after it, the image's configuration gets
that layer's diff id, too.

`false_engine.py zstd NAME` converts the export on standard input into an image with zstd layers.
"""

import contextlib
import gzip
import hashlib
import io
import json
import random
import socket
import socketserver
import subprocess
import sys
import tarfile
import threading
from pathlib import Path

MB = 1 << 20
OCI = "application/vnd.oci.image."
ZSTD_BLOCK = 1 << 17


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def path_of(content):
    return "blobs/" + digest(content).replace(":", "/")


def unpacked(content):
    return gzip.decompress(content) if content.startswith(b"\x1f\x8b") else content


def head_of(name, size):
    entry = tarfile.TarInfo(name)
    entry.size = size
    return entry.tobuf()


def pack(files):
    return b"".join(head_of(name, len(content)) + content + bytes(-len(content) % 512)
                    for name, content in files.items()) + bytes(1024)


def read_files(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        return {file.name: files.extractfile(file).read() for file in files if file.isfile()}


def as_zstd(content):
    """Returns a frame of raw blocks (RFC 8878, 3.1.1)."""
    frame = b"\x28\xb5\x2f\xfd\x00\x38"
    for at in range(0, len(content), ZSTD_BLOCK):
        block = content[at:at + ZSTD_BLOCK]
        is_last = at + ZSTD_BLOCK >= len(content)
        frame += (len(block) << 3 | is_last).to_bytes(3, "little") + block
    return frame


def junk():
    return pack({"junk": random.Random(1).randbytes(3 * MB)})


def zeros(megabytes):
    """Returns a layer with one such file. Its last gzip member tells a small size."""
    return (gzip.compress(head_of("zeros", megabytes * MB), mtime=0)
            + gzip.compress(bytes(MB), mtime=0) * megabytes + gzip.compress(bytes(1024), mtime=0))


FORGERIES = {
    "plain": junk,
    "gzip": lambda: gzip.compress(junk(), mtime=0),
    "unnamed": lambda: gzip.compress(junk(), mtime=0),  # the offer then has no digest for it
    "zstd": lambda: as_zstd(junk()),
    "bomb": lambda: zeros(10240),
    "large": lambda: zeros(100),
}


def forge(archive, kind, *options):
    files = read_files(archive)
    (image,) = json.loads(files["manifest.json"])
    layer = FORGERIES[kind]()
    image["Layers"][-1] = "layer" if kind == "unnamed" else path_of(layer)
    files[image["Layers"][-1]] = layer
    if options == ("lent",):
        config = json.loads(files[image["Config"]])
        config["rootfs"]["diff_ids"][-1] = digest(unpacked(layer))
        files[image["Config"]] = json.dumps(config).encode()
    return pack(files | {"manifest.json": json.dumps([image]).encode()})


def convert_to_zstd(archive, name):
    old, new = read_files(archive), {}

    def add(kind, content):
        new[path_of(content)] = content
        return {"mediaType": OCI + kind, "digest": digest(content), "size": len(content)}

    def add_document(kind, **members):
        document = {"schemaVersion": 2, "mediaType": OCI + kind, **members}
        return add(kind, json.dumps(document).encode())

    (image,) = json.loads(old["manifest.json"])
    config = json.loads(old[image["Config"]])
    manifest = add_document(
        "manifest.v1+json", config=add("config.v1+json", old[image["Config"]]),
        layers=[add("layer.v1.tar+zstd", as_zstd(unpacked(old[file]))) for file in image["Layers"]])
    manifest["platform"] = {"os": "linux", "architecture": config["architecture"]}
    index = add_document("index.v1+json", manifests=[manifest])
    index["annotations"] = {"io.containerd.image.name": name}
    new["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [index]}).encode()
    return pack(new | {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'})


def copy(read, to):
    with contextlib.suppress(OSError):
        while piece := read(65536):
            to.sendall(piece)
        to.shutdown(socket.SHUT_WR)


class FalseEngine(socketserver.StreamRequestHandler):
    def handle(self):
        line = self.rfile.readline()
        order = Path(sys.argv[3]).read_text().split()
        if b"/get " in line and order:
            while self.rfile.readline().strip():
                pass
            url = "http://engine" + line.split()[1].decode()
            honest = subprocess.check_output(["curl", "-sf", "--unix-socket", sys.argv[2], url])
            archive = forge(honest, *order)
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(archive))
            self.wfile.write(archive)
            return
        with socket.socket(socket.AF_UNIX) as engine:
            engine.connect(sys.argv[2])
            engine.sendall(line)
            answers = threading.Thread(target=copy, args=(engine.recv, self.request))
            answers.start()
            copy(self.rfile.read1, engine)
            answers.join()


class Server(socketserver.ThreadingUnixStreamServer):
    request_queue_size = 128


if sys.argv[1] == "zstd":
    sys.stdout.buffer.write(convert_to_zstd(sys.stdin.buffer.read(), sys.argv[2]))
else:
    Server(sys.argv[1], FalseEngine).serve_forever()
