# SPDX-License-Identifier: Apache-2.0
"""otlp_logs in jacod.yaml: each log line of a container arrives at the OTLP receiver once, also after outages."""
import json
import os
import re
import signal
import subprocess
import sys
import time

import pytest

import otlp
from lab_daemon import Daemon
from lab_runtimed import CONFIG, WAIT_S, Lab, engine  # noqa: F401 - the fixture

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")

SHELL = """
services:
  app:
    image: jaco/test:1
    entrypoint: [/bin/sh, -c, %s]
    stop_grace_period: 1s
    restart: "no"
"""
COUNT = "i=0; while [ $i -lt %d ]; do i=$((i+1)); echo line $i; %s done; sleep 1000"


class Receiving(Lab):
    """A runtimed with otlp_logs, and a receiver next to it."""

    def __init__(self, engine, root):  # noqa: F811
        super().__init__(engine, root)
        self.taken = root / "taken"
        self.taken.touch()
        self.parsed, self.parsed_bytes = [], 0
        self.receiver = None
        self.receive()
        self.restart()

    def receive(self):
        self.receiver = subprocess.Popen(
            ["nsenter", "--net=/run/netns/" + self.engine.name, sys.executable, otlp.__file__, "127.0.0.1:4318",
             str(self.taken)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.receiver.stdout.readline() == "up\n"

    def leave(self):
        self.receiver.kill()
        self.receiver.wait()

    def answer(self, status):
        self.receiver.stdin.write(status + "\n")
        self.receiver.stdin.flush()
        assert self.receiver.stdout.readline() == "ok\n"

    def config(self, logs):
        return CONFIG % self.engine.socket + "otlp_endpoint: http://127.0.0.1:4318\notlp_logs: %s\n" % logs

    def restart(self, logs="true", faults="set100:export_report_ms"):
        if self.runtimed.process:
            self.runtimed.stop()
        self.runtimed = Daemon("runtimed", self.root, self.config(logs), netns=self.engine.name,
                               env={"JACO_FAULT": faults}).start()

    def run(self, script):
        self.apply(SHELL % json.dumps(script))
        rid = self.want("app")
        self.wait_state(rid, "running")
        return rid

    def docker(self, *args):
        return subprocess.run(["docker", "-H", "unix://" + self.engine.socket, *args], check=True,
                              stdout=subprocess.PIPE, text=True).stdout

    def remembered(self):
        with open(os.path.join(self.root, "cache", "runtimed", "replicas.json"), encoding="utf-8") as file:
            return file.read()

    def lines(self):
        """Parses each request once, since the tests call this in a loop."""
        with self.taken.open("rb") as file:
            file.seek(self.parsed_bytes)
            for request in file.read().split(b"\n")[:-1]:
                body = json.loads(request)
                assert "refused" not in body
                self.parsed += otlp.logs(body)
                self.parsed_bytes += len(request) + 1
        return list(self.parsed)

    def texts(self):
        return [line["text"] for line in self.lines()]

    def metric(self, name):
        text = self.runtimed.call("metrics")["text"]
        return float(re.search(r"^jaco_runtimed_%s (\S+)$" % name, text, re.M).group(1))

    def close(self):
        self.leave()
        super().close()


@pytest.fixture
def lab(engine, tmp_path):  # noqa: F811
    made = Receiving(engine, tmp_path)
    try:
        yield made
    finally:
        made.close()


def numbered(n):
    return ["line %d" % i for i in range(1, n + 1)]


def test_each_line_carries_its_stream_time_and_origin(lab):
    begun = time.time_ns()
    rid = lab.run(r"""echo 'say "hi"	\'; sleep 0.1; printf 'caf\303\251 \377\n' >&2; sleep 0.1; """
                  "head -c 40000 /dev/zero | tr '\\0' x; echo; echo end; sleep 1000")
    lab.wait(lambda: "end" in lab.texts(), "all arrive")
    lines = lab.lines()
    assert [(line["stream"], line["text"]) for line in lines] == [
        ("stdout", 'say "hi"\t\\'), ("stderr", "café \ufffd"), ("stdout", "x" * 40000), ("stdout", "end")]
    assert lines[0]["of"] == {
        "host.name": "n1", "service.name": "app", "service.namespace": "shop", "service.instance.id": rid,
        "container.id": lab.seen(rid)["container_id"], "jaco.cluster": "t"}
    times = [line["time"] for line in lines]
    assert begun < times[0] and times == sorted(times) and times[-1] < time.time_ns()
    assert lab.metric("log_lines_total") == 4


def test_lines_are_held_while_the_receiver_is_down(lab):
    """More lines than runtimed keeps in memory: the others stay in the engine's log files."""
    lab.answer("503 1")
    lab.run(COUNT % (20000, ""))
    lab.wait(lambda: "log lines are delayed: http://127.0.0.1:4318/...: it returned status 503" in
             lab.store.get("/obs/node/n1/engine").get("logs", ""), "the node says why")
    lab.leave()
    lab.wait(lambda: "onnect" in lab.store.get("/obs/node/n1/engine").get("logs", ""), "it says the new cause")
    lab.receive()
    lab.wait(lambda: "line 20000" in lab.texts(), "all arrive", 60)
    assert lab.texts() == numbered(20000)
    lab.wait(lambda: "logs" not in lab.store.get("/obs/node/n1/engine"), "it is over")
    assert lab.metric("dropped_log_lines_total") == 0


def test_a_restart_loses_nothing_and_repeats_nothing(lab):
    lab.run(COUNT % (300, "sleep 0.02;"))
    lab.wait(lambda: "line 50" in lab.texts(), "some arrive")
    lab.restart()
    lab.wait(lambda: "line 300" in lab.texts(), "the others arrive")
    assert lab.texts() == numbered(300)


def test_a_crash_repeats_at_most_two_seconds(lab):
    lab.run(COUNT % (300, "sleep 0.02;"))
    lab.wait(lambda: "line 150" in lab.texts(), "some arrive")
    lab.runtimed.kill()
    lab.runtimed.start()
    lab.wait(lambda: "line 300" in lab.texts(), "the others arrive")
    texts = lab.texts()
    assert sorted(set(texts), key=texts.index) == numbered(300)
    assert len(texts) <= 400


def test_refused_lines_are_dropped_and_counted(lab):
    lab.answer("400")
    lab.run("echo one; echo two; sleep 1000")
    lab.wait(lambda: lab.store.get("/obs/node/n1/engine").get("logs") ==
             "2 log lines were dropped: http://127.0.0.1:4318/...: it returned status 400", "the node says why")
    assert lab.metric("dropped_log_lines_total") == 2 and lab.metric("log_lines_total") == 0


def test_lines_from_before_export_was_enabled_are_not_sent(lab):
    lab.restart("false")
    rid = lab.run("echo old; while [ ! -e /tmp/on ]; do sleep 0.1; done; echo new; sleep 1000")
    lab.restart()
    lab.wait(lambda: re.search(r'"logged_ns": ?[1-9]', lab.remembered()), "its log is followed")
    lab.docker("exec", lab.seen(rid)["container_id"], "touch", "/tmp/on")
    lab.wait(lambda: lab.texts(), "the new one arrives", WAIT_S)
    assert lab.texts() == ["new"]


def test_lines_written_while_export_was_disabled_are_not_sent(lab):
    rid = lab.run("echo one; sleep 1000")
    lab.wait(lambda: lab.texts() == ["one"], "it arrives")
    lab.wait(lambda: re.search(r'"logged_ns": ?%d\b' % lab.lines()[0]["time"], lab.remembered()), "that is remembered")
    lab.runtimed.configure(lab.config("false"))
    lab.runtimed.process.send_signal(signal.SIGHUP)
    lab.wait(lambda: not re.search(r'"logged_ns": ?[1-9]', lab.remembered()), "its log is not followed")
    say = ["exec", lab.seen(rid)["container_id"], "sh", "-c"]
    lab.docker(*say, "echo two >/proc/1/fd/1")
    lab.restart()
    lab.wait(lambda: re.search(r'"logged_ns": ?[1-9]', lab.remembered()), "its log is followed")
    lab.docker(*say, "echo three >/proc/1/fd/1")
    lab.wait(lambda: "three" in lab.texts(), "the last one arrives")
    assert lab.texts() == ["one", "three"]


def test_lines_are_sent_after_the_clock_was_set_back(lab):
    """By an hour, soon after the log was opened."""
    lab.restart(faults="fail:export_clock*3")
    lab.run("while sleep 0.1; do echo line; done")
    lab.wait(lambda: lab.texts(), "they arrive", 60)


def test_intermittent_rejections_are_logged_once(lab):
    lab.restart(faults="set3000:export_report_ms")
    lab.run("while sleep 0.1; do echo line; done")
    for _ in range(4):
        for status, name in (("400", "dropped_log_lines_total"), ("200", "log_lines_total")):
            before = lab.metric(name)
            lab.answer(status)
            lab.wait(lambda: lab.metric(name) > before, "a request is answered")
    assert "log lines were dropped" in lab.store.get("/obs/node/n1/engine").get("logs", "")
    assert lab.runtimed.log().count("log lines are not delivered") == 1
    lab.wait(lambda: "logs" not in lab.store.get("/obs/node/n1/engine"), "it is over")


def test_a_removed_container_is_read_to_its_end(lab):
    """runtimed is late, so it reads the log without following it.  The last lines are written after that began."""
    rid = lab.run("until [ -e /tmp/go ]; do sleep 0.1; done; seq 20000 | sed 's,^,line ,'; "
                  "until [ -e /tmp/end ]; do sleep 0.1; done; echo line 20001; sleep 1000")
    container = lab.seen(rid)["container_id"]

    def write(name, last):
        lab.docker("exec", container, "touch", "/tmp/" + name)
        lab.wait(lambda: lab.docker("logs", "--tail=1", container) == "line %d\n" % last, "it is written")
    lab.wait(lambda: re.search(r'"logged_ns": ?[1-9]', lab.remembered()), "its log is followed")
    lab.runtimed.stop()
    write("go", 20000)
    written = time.monotonic()
    lab.answer("503 1")
    lab.wait(lambda: time.monotonic() > written + 1, "the lines are old")
    lab.runtimed.start()
    lab.wait(lambda: "logs" in lab.store.get("/obs/node/n1/engine"), "the lines wait")
    write("end", 20001)
    lab.unwant("app")
    lab.wait(lambda: not lab.api.containers(jaco__replica_id=rid), "its container is removed")
    lab.answer("200")
    lab.wait(lambda: "line 20001" in lab.texts(), "all arrive", 60)
    assert lab.texts() == numbered(20001)


@pytest.mark.parametrize("end", ["exit", "sleep 1000"])
def test_lines_rotated_during_an_outage_are_sent(lab, end):
    """More than two log files: an engine that only follows the log can skip one."""
    lab.answer("503 1")
    rid = lab.run("sleep 1; seq 1 25000 | sed 's/$/ %s/'; %s" % ("x" * 830, end))
    lab.wait(lambda: lab.docker("logs", "--tail=1", lab.seen(rid)["container_id"]).startswith("25000 "),
             "all are written", 60)
    lab.answer("200")
    lab.wait(lambda: lab.metric("log_lines_total") >= 25000, "all arrive", 60)
    assert [int(text.split()[0]) for text in lab.texts()] == list(range(1, 25001))
