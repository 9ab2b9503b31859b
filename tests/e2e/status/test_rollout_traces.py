# SPDX-License-Identifier: Apache-2.0
"""Metrics, and traces of a rollout over three real nodes whose leader goes in the middle, taken by a strict receiver.
"""
import collections
import json
import os
import subprocess
import sys

import pytest

from lab import TOP, begin, wait_for, write_manifest
from lab_cluster import SWIFT, Cluster

sys.path.insert(0, os.path.join(TOP, "tests", "integration"))
import otlp  # noqa: E402

WEB = """services:
  web:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
    environment: {VERSION: "%d"}
    expose: ["8080"]
"""
JACO = "deployment: web\nacme: off\nroutes:\n  - {domain: web.localhost, service: web, port: 8080}\n" \
       "services:\n  - {name: web, replicas: 3}\n"


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and engines")
    with Cluster(config=SWIFT + "otlp_endpoint: http://10.99.0.1:4318\notlp_metrics: 5s\n") as c:
        yield c


def test_rollout_is_one_trace_despite_a_leader_change(cluster, tmp_path):
    taken = tmp_path / "taken"
    receiver = begin(*cluster.n1.enter("/usr/bin/python3", otlp.__file__, "10.99.0.1:4318", str(taken)),
                     stdout=subprocess.PIPE, text=True)
    assert receiver.stdout.readline() == "up\n"

    def bodies(kind):
        lines = taken.read_text().splitlines() if taken.exists() else []
        return [body for body in map(json.loads, lines) if kind in body or "refused" in body]

    def traces():
        return bodies("resourceSpans")

    cluster.n2.apply(write_manifest(cluster.n2, "web", WEB % 1, JACO))
    wait_for("the trace of the first apply", lambda: len(traces()) == 1)
    leader = cluster.leader()
    follower = next(h for h in cluster if h is not leader)
    follower.do("apply", "--no-wait", write_manifest(follower, "web", WEB % 2, JACO))
    leader.kill("raftd")
    wait_for("the trace of the second", lambda: len(traces()) == 2)
    for body, old in zip(traces(), (0, 3)):
        spans = otlp.spans(body)
        count = collections.Counter(span["name"] for span in spans)
        assert count == dict({"deployment web": 1, "accept": 1, "place": 1},
                             **dict.fromkeys(("replica", "image", "create", "start", "health", "ingress"), 3),
                             **({"end replica": old} if old else {})), count
        assert len({span["traceId"] for span in spans}) == 1
        assert {span["node"] for span in spans if span["name"] == "replica"} == {"n1", "n2", "n3"}
    numbers = {key: value for body in bodies("resourceMetrics") for key, value in otlp.metrics(body).items()}
    for node in ("n1", "n2", "n3"):
        assert ({"daemon": "proxyd"}, 1.0) in numbers[node, "jaco_raftd_daemon_up"]
        assert numbers[node, "jaco_proxyd_http_requests_total"]
