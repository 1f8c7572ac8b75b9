"""Writes an archive like that of applets/daemon/transfer/images/layers.c. With the argument "forged", its layer
is not the layer that its configuration names."""
import hashlib
import io
import json
import sys
import tarfile


def archive(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for name, data in files.items():
            info = tarfile.TarInfo(name)
            info.size = len(data)
            tar.addfile(info, io.BytesIO(data))
    return out.getvalue()


digest = "sha256:" + hashlib.sha256(archive({"file": b"true"})).hexdigest()
config = {"architecture": "amd64", "os": "linux", "config": {},
          "rootfs": {"type": "layers", "diff_ids": [digest]}}
manifest = [{"Config": "config", "RepoTags": ["lab/forged:1"], "Layers": ["0"]}]
sys.stdout.buffer.write(archive({"0": archive({"file": sys.argv[1].encode()}),
                                 "config": json.dumps(config).encode(),
                                 "manifest.json": json.dumps(manifest).encode()}))
