# SPDX-License-Identifier: Apache-2.0
"""The first releases stored secrets as plain text."""
import base64
import json
import subprocess

import msgpack

from test_released import RELEASED, Node, jaco, pytestmark  # noqa: F401


def test_next_apply_encrypts_the_secrets_of_all_revisions_and_replaces_no_container(tmp_path):
    def call(method, **arguments):
        done = jaco("--root", root, "rpc", method, json.dumps(arguments))
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def read(key):
        return msgpack.unpackb(base64.b64decode(call("kv.get", key=key)["entry"]["value"]["base64"]))

    def read_specs():
        return {service["name"]: service["spec_hash"] for service in read("/deployment/app")["services"]}

    def find_plain():
        return [key for key in node.keys("/revision/app/") if b"topsecret" in read(key)["compose"]]

    root = tmp_path / "node"
    root.mkdir()
    subprocess.run(["tar", "-C", root, "-xJf", RELEASED / "1478897/lib.tar.xz"], check=True)
    with Node(root) as node:
        node.check(RELEASED / "1478897")
        specs, files = read_specs(), read("/revision/app/2")
        assert len(find_plain()) == 2
        call("deploy.apply", jaco=files["jaco"].decode(), compose=files["compose"].decode())
        assert not find_plain() and read_specs() == specs
        call("deploy.rollback", deployment="app", to=2)
        assert not find_plain() and read_specs() == specs
