# SPDX-License-Identifier: Apache-2.0
"""Image archives as `docker save` writes them, or as a dishonest client would, and their upload."""
import gzip
import hashlib
import io
import json
import tarfile

OCI = "application/vnd.oci.image.%s.v1+json"
PIECE_BYTES = 256 << 10


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def blob_path(name):
    return "blobs/" + name.replace(":", "/")


def pack(files):
    """A tar archive of the dictionary @files."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(data), 0o755
            archive.addfile(entry, io.BytesIO(data))
    return out.getvalue()


def describe(kind, data):
    return {"mediaType": kind, "digest": digest(data), "size": len(data)}


def make_index(*descriptors):
    return json.dumps({"schemaVersion": 2, "mediaType": OCI % "index", "manifests": descriptors}).encode()


class Image:
    """@layers are tar archives.  @claimed: the digests that its configuration lists instead of theirs."""

    def __init__(self, layers, claimed=None, is_compressed=False, **config):
        self.digests = claimed or [digest(layer) for layer in layers]
        self.blobs = [gzip.compress(layer, mtime=0) if is_compressed else layer for layer in layers]
        self.config = json.dumps({"architecture": "amd64", "os": "linux",
                                  "config": {"Entrypoint": ["/bin/kit", "serve"]},
                                  "rootfs": {"type": "layers", "diff_ids": self.digests}, **config}).encode()
        self.id = digest(self.config)
        kind = "application/vnd.oci.image.layer.v1.tar" + ("+gzip" if is_compressed else "")
        self.manifest = json.dumps({"schemaVersion": 2, "mediaType": OCI % "manifest",
                                    "config": describe(OCI % "config", self.config),
                                    "layers": [describe(kind, blob) for blob in self.blobs]}).encode()

    def name(self, deployment):
        return "jaco.local/%s/web:%s" % (deployment, self.id[7:31])

    def archive(self, omit=0, index=None):
        """Without the files of the @omit lowest layers.  @index: another index.json."""
        files = {blob_path(digest(data)): data for data in (self.config, self.manifest, *self.blobs[omit:])}
        listed = [{"Config": blob_path(self.id), "Layers": [blob_path(digest(blob)) for blob in self.blobs]}]
        return pack({**files, "oci-layout": b'{"imageLayoutVersion":"1.0.0"}',
                     "index.json": index or make_index(describe(OCI % "manifest", self.manifest)),
                     "manifest.json": json.dumps(listed).encode()})


def upload(rpc, name, image_id, archive, layers=()):
    """Returns the layers that the node has offered.  A refusal is an RpcError."""
    put = rpc.request("image.put", session="s", image=name, id=image_id, layers=list(layers))
    first = rpc.recv()
    assert first[0] == 2 and "id" not in first[2][0]["event"], first
    for at in range(0, len(archive), PIECE_BYTES):
        rpc.request("image.send", session="s", data=archive[at:at + PIECE_BYTES])
    rpc.request("image.send", session="s", end=True)
    rpc.reply(put)
    return first[2][0]["event"].get("layers", [])
