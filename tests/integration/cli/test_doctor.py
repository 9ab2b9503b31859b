# SPDX-License-Identifier: Apache-2.0
"""jaco doctor on a machine whose engine has a disk of its own."""
import http.client
import json
import os
import socketserver
import subprocess
import threading

import pytest

from lab_daemon import BUILD

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root to mount a small disk")


def doctor(where, engine, config="", network=":"):
    """Its rows by check, beside an engine whose answer to a path is engine(path); None: it hangs up."""
    class Engine(socketserver.StreamRequestHandler):
        def handle(self):
            path = self.rfile.readline().split()[1].decode()
            self.rfile.read(int(http.client.parse_headers(self.rfile)["Content-Length"]))
            answer = engine(path)
            if answer:
                status = 500 if "message" in answer else 200
                self.wfile.write(b"HTTP/1.0 %d -\r\n\r\n%s" % (status, json.dumps(answer).encode()))

    (where / "jacod.yaml").write_text("engine_socket: %s/sock\n%s" % (where, config))
    with socketserver.ThreadingUnixStreamServer(str(where / "sock"), Engine) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        out = subprocess.run(["unshare", "--net", "--mount", "sh", "-ec",  # without the machine's own engine
                              'mount -t tmpfs none /run; ip link set lo up; %s; exec "$@"' % network, "sh",
                              os.path.join(BUILD, "cli/jaco"), "-o", "json", "doctor",
                              "--config", str(where / "jacod.yaml")], stdout=subprocess.PIPE).stdout
        server.shutdown()
    return {row["check"]: row for row in json.loads(out)}


def test_doctor_checks_the_engine_disk(tmp_path):
    root = str(tmp_path / "images")
    os.mkdir(root)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", root], check=True)
    try:
        disk = doctor(tmp_path, lambda path: {"Version": "24.0", "DockerRootDir": root})["disk"]
    finally:
        subprocess.run(["umount", root], check=True)
    assert disk["result"] == "failed" and root in disk["message"]


def test_doctor_reports_failing_docker_info_in_the_disk_check(tmp_path):
    rows = doctor(tmp_path, lambda path: None if path == "/info" else {"Version": "24.0"})
    assert rows["engine"]["result"] == "ok" and "docker info" in rows["disk"]["message"]


@pytest.mark.parametrize("on, time, result", [("true", "02:00", "warning"), ("true", "now", "ok"),
                                              ("false", "02:00", "ok")])
def test_doctor_warns_about_automatic_reboots_at_a_fixed_time(tmp_path, monkeypatch, on, time, result):
    (tmp_path / "apt.conf").write_text('Unattended-Upgrade {Automatic-Reboot "%s"; Automatic-Reboot-Time "%s";};'
                                       % (on, time))
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    assert doctor(tmp_path, lambda path: None)["reboots"]["result"] == result


def test_doctor_names_the_snap(tmp_path):
    info = {"Version": "28.1", "DockerRootDir": "/var/snap/docker/common/var-lib-docker"}
    found = doctor(tmp_path, lambda path: info)
    assert found["engine"]["result"] != "ok" and "snap remove docker" in found["engine"]["remedy"]


def test_doctor_fails_if_the_engine_starts_no_container_and_removes_it(tmp_path):
    paths = []

    def engine(path):
        paths.append(path)
        return {"message": "cannot mount proc"} if path.endswith("/start") else {"Version": "24.0"}

    found = doctor(tmp_path, engine)["containers"]
    assert found["result"] == "failed" and "cannot mount proc" in found["message"]
    assert [path.split("/")[1] for path in paths if path.endswith("?force=1")] == ["containers", "images"]


def test_doctor_tries_the_kernel_and_leaves_nothing(tmp_path):
    """/dev/net/tun is there, but it is no TUN device."""
    rows = doctor(tmp_path, lambda path: None, network='mount --bind /dev/null /dev/net/tun; "$@" || true; '
                  "{ ip -o link; nft list tables; } >%s/left; exit" % tmp_path)
    assert "accepts" in rows["nftables"]["message"] and rows["bridge"]["result"] == "ok"
    assert "userspace" not in rows["wireguard"]["message"]
    left = (tmp_path / "left").read_text()
    assert "lo:" in left and not any(word in left for word in ("bridge", "veth", "table"))


def test_doctor_rejects_a_cluster_addr_of_another_machine(tmp_path):
    found = doctor(tmp_path, lambda path: None, "cluster_addr: 198.51.100.7:7001\n")["addresses"]
    assert found["result"] == "failed" and "cluster_addr 198.51.100.7:7001 is not an address" in found["message"]


@pytest.mark.parametrize("interface, address, keys, result", [
    ("eth0", "10.1.2.3", [], "ok"),
    ("docker0", "172.17.0.1", [], "failed"),
    ("eth0", "198.51.100.7", [], "failed"),
    ("eth0", "198.51.100.7", ["cluster_addr"], "failed"),
    ("eth0", "198.51.100.7", ["cluster_addr", "listen_addr"], "ok"),
])
def test_doctor_fails_where_raftd_has_no_address_to_choose(tmp_path, interface, address, keys, result):
    network = "ip link add {0} up type bridge; ip address add {1}/24 dev {0}".format(interface, address)
    config = "".join("%s: %s:%d\n" % (key, address, 7001 - i) for i, key in enumerate(keys))
    assert doctor(tmp_path, lambda path: None, config, network)["addresses"]["result"] == result
