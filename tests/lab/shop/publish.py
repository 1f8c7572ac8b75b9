"""publish.py NAME:EDITION...: pushes images of $SHOP_IMAGES to $SHOP_REGISTRY, without an engine.

Editions differ in the variable EDITION. Each is an OCI index for two platforms. The foreign one
comes first and has no program, so a host that takes the wrong one cannot start it.
"""

import gzip
import hashlib
import io
import json
import os
import subprocess
import sys
import tarfile
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

OCI = "application/vnd.oci.image."


def digest_of(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def describe(kind, content):
    return {"mediaType": OCI + kind, "digest": digest_of(content), "size": len(content)}


def send(method, url, content=None, media_type="application/octet-stream"):
    with urlopen(Request(url, content, {"Content-Type": media_type}, method=method)) as answer:
        return answer.headers


def push_blob(repository, kind, content):
    blob = describe(kind, content)
    try:
        send("HEAD", f"{repository}/blobs/{blob['digest']}")
    except HTTPError:
        upload = send("POST", f"{repository}/blobs/uploads/")["Location"]
        send("PUT", f"{upload}&digest={blob['digest']}", content)
    return blob


def push_manifest(repository, kind, fields, tag=None):
    content = json.dumps({"schemaVersion": 2, "mediaType": OCI + kind} | fields).encode()
    send("PUT", f"{repository}/manifests/{tag or digest_of(content)}", content, OCI + kind)
    return describe(kind, content)


def push_platform(repository, architecture, settings, layer, diff_id):
    platform = {"os": "linux", "architecture": architecture}
    created = {"created": "2026-01-01T00:00:00Z"}
    config = platform | created | {"config": settings, "history": [created],
                                   "rootfs": {"type": "layers", "diff_ids": [diff_id]}}
    return {"platform": platform} | push_manifest(repository, "manifest.v1+json", {
        "config": push_blob(repository, "config.v1+json", json.dumps(config).encode()),
        "layers": [push_blob(repository, "layer.v1.tar+gzip", layer)],
    })


def foreign_layer():
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        archive.addfile(tarfile.TarInfo("foreign"))
    return gzip.compress(content.getvalue(), mtime=0), digest_of(content.getvalue())


def publish(name, edition):
    folder = Path(os.environ["SHOP_IMAGES"], name)
    repository = f"http://{os.environ['SHOP_REGISTRY']}/v2/{name}"
    settings = json.loads((folder / "settings.json").read_text())
    settings["Env"].append(f"EDITION={edition}")
    own = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    foreign = "amd64" if own == "arm64" else "arm64"
    push_manifest(repository, "index.v1+json", {"manifests": [
        push_platform(repository, foreign, settings, *foreign_layer()),
        push_platform(repository, own, settings, (folder / "layer.tar.gz").read_bytes(),
                      "sha256:" + (folder / "diff_id").read_text().strip()),
    ]}, edition)


if __name__ == "__main__":
    for image in sys.argv[1:]:
        publish(*image.split(":"))
