# SPDX-License-Identifier: Apache-2.0
"""Nodes of several architectures in one cluster."""
import os
import subprocess

import pytest

import lab
from lab import write_manifest
from lab_cluster import Cluster
from test_images import build


@pytest.fixture(scope="module")
def cluster():
    with Cluster(count=2, join=False) as made:
        made.n2.stop()
        made.n2.start("setarch", "i686")     # its daemons believe that
        made.n1.init()
        made.join(made.n2)
        yield made


def test_built_image_runs_only_on_nodes_of_its_architecture(cluster):
    path = write_manifest(cluster.n1, "mixed", "services: {web: {build: .}}\n", "deployment: mixed\nacme: off\n")
    with open(os.path.dirname(path) + "/Dockerfile", "w") as f:
        f.write("FROM jaco/test:1\nENV SAYS=mixed\n")
    build(cluster.n1, path, cluster.n1)
    with open(path, "a") as f:
        f.write("services: [{name: web, replicas: 2}]\n")
    cluster.n1.apply(path)  # keeps the image that was built before
    assert {r["node"] for r in cluster.n1.running("mixed/web", 2)} == {"n1"}
    cluster.n1.delete("mixed")


def test_each_node_runs_the_image_built_for_its_platform(cluster):
    path = write_manifest(cluster.n1, "both", "services: {web: {build: {context: ., platforms: "
                          "[linux/amd64, linux/386]}}}\n",
                          "deployment: both\nacme: off\nservices: [{name: web, replicas: 2}]\n")
    folder = os.path.dirname(path)
    lab.sh(os.path.join(lab.TOP, "tests", "images", "build"), "-o", folder, "test")
    with open(folder + "/Dockerfile", "w") as f:
        f.write("FROM scratch\nADD test-1.tar /\nENTRYPOINT [\"/bin/kit\"]\nCMD [\"http\"]\n")

    def platforms():
        rows = cluster.n1.running("both/web", 2)
        images = {r["node"]: getattr(cluster, r["node"]).api.inspect(r["container"])["Image"] for r in rows}
        return {node: getattr(cluster, node).api.call("GET", "/images/%s/json" % image)["Architecture"]
                for node, image in images.items()}

    build(cluster.n1, path, cluster.n1)
    assert platforms() == {"n1": "amd64", "n2": "386"}
    cluster.n1.apply(path)      # keeps both images
    assert platforms() == {"n1": "amd64", "n2": "386"}

    if subprocess.run(["docker", "buildx", "version"], capture_output=True).returncode:     # the legacy builder
        with open(folder + "/Dockerfile", "w") as f:
            f.write("FROM jaco/test:1\n")      # is for amd64 only
        with pytest.raises(AssertionError,
                           match="linux/386: service web: docker built the image for linux/amd64(.|\n)*buildx"):
            build(cluster.n1, path, cluster.n1, DOCKER_BUILDKIT="0")

    with open(folder + "/Dockerfile", "w") as f:
        f.write("FROM jaco/test:1\nRUN [\"/bin/missing\"]\n")
    with pytest.raises(AssertionError, match="linux/amd64: service web") as failed:
        build(cluster.n1, path, cluster.n1)
    assert "qemu" not in str(failed.value)
