# SPDX-License-Identifier: Apache-2.0
"""Certificates for names that are proven by TXT records which certd sets itself (dns-01, RFC 2136): pebble as the
authority, BIND and Knot as the servers that take changes."""
import os
import signal
import time

import msgpack
import pytest

from lab_certs import FRONT, Lab
from lab_raftds import wait
from lab_updates import NAME, PORT, RECORDS, ZONE, Bind, Knot, Secondary
from test_certs import jaco
from test_certs_dns import LINE, ask_authority, configure, message_of, set_txt

WILD = "*." + ZONE


@pytest.fixture
def lab(tmp_path):
    made = Lab(tmp_path, n=1, pebble={"resolver": "127.0.0.1:%d" % PORT})
    yield made
    made.close()


def look_again(lab, name=WILD):
    """Rather than to wait for the next look."""
    assert jaco(lab.nodes[0], "cert", "renew", name).returncode == 0


def count(lab, text):
    with open(lab.path("named.log")) as f:
        return sum(text in line for line in f)


def test_wildcard_and_apex_are_validated_at_one_record_name(lab):
    """Each with a value of its own, though port 80 is closed; none is left."""
    server, node = Bind(lab), lab.nodes[0]
    configure(node, **server.config)
    lab.manage("set-default-ipv4", ip="127.0.0.77")  # nothing answers there
    lab.deploy(ZONE, WILD, tls="auto")
    lab.wait_served(ZONE)
    old = lab.wait_served("shop." + ZONE)
    wait(lambda: server.texts() == [])
    assert count(lab, "adding an RR at '%s' TXT" % NAME) == 2
    done = jaco(node, "cert", "dns", WILD)
    assert done.returncode == 0 and "no record is needed" in done.stdout + done.stderr, done
    look_again(lab)
    lab.wait_served("shop." + ZONE, other_than=old)


def test_name_that_resolves_to_the_cluster_still_uses_http_validation(lab):
    server = Bind(lab)
    configure(lab.nodes[0], **server.config)
    lab.deploy("shop." + ZONE)
    lab.wait_served("shop." + ZONE)
    assert count(lab, "adding an RR") == 0


def test_dynamic_updates_work_with_knot(lab):
    server = Knot(lab)
    configure(lab.nodes[0], **server.config)
    lab.deploy(WILD, tls="auto")
    lab.wait_served("shop." + ZONE)
    wait(lambda: server.texts() == [])


def test_challenge_cname_into_another_zone_is_followed(lab):
    """Whose names alone the key may change."""
    server = Bind(lab, policy="grant nobody zonesub TXT;", leads_to="acme.test")
    configure(lab.nodes[0], **server.config)
    lab.deploy(WILD, tls="auto")
    lab.wait_served("shop." + ZONE)
    wait(lambda: server.texts("shop.acme.test") == [])
    assert count(lab, "adding an RR at 'shop.acme.test' TXT") == 1


def test_dns_update_problems_are_reported_before_ordering(lab):
    """From the key to the server and what it allows; each with its remedy, and as soon as it is mended it goes on."""
    server, node = Bind(lab, policy="grant other name %s. TXT;" % NAME), lab.nodes[0]
    os.rename(server.path("key"), server.path("right"))
    configure(node, **server.config)
    lab.deploy(WILD, tls="auto")

    def told(text):
        wait(lambda: text in message_of(lab, WILD))
        assert text in jaco(node, "status").stdout

    told("%s: No such file" % server.path("key"))
    server.write("key", 'key "jaco" {\n\talgorithm rot13;\n')
    look_again(lab)
    told("%s: line 2: the algorithm is not one of" % server.path("key"))
    server.make_key()
    look_again(lab)
    told("has a different secret for the key jaco; copy its secret to")
    with open(server.path("right")) as f:
        right = f.read()
    server.write("key", right.replace('"jaco"', '"nobody"'))
    look_again(lab)
    told("does not know the key nobody; configure it with the key in")
    server.write("key", right)
    look_again(lab)
    told("does not allow the key jaco to change %s; allow it, in BIND with update-policy" % NAME)
    assert "To do: allow it" in jaco(node, "explain", "cert", WILD).stdout
    server.stop()
    look_again(lab)
    told("127.0.0.1:%d (acme_dns_server) is not responding; start it" % PORT)
    server.write(ZONE, "no zone")
    server.start()
    look_again(lab)
    told("could not change %s (code 2); see its log" % NAME)
    assert lab.count("POST /order-plz") == 0
    server.stop()
    server.write(ZONE, RECORDS)
    server.configure()
    server.start()
    look_again(lab)
    lab.wait_served("shop." + ZONE)


def test_validation_waits_for_secondaries_and_survives_a_certd_crash(lab):
    """One that is killed leaves neither the order nor the record behind."""
    server, node = Bind(lab), lab.nodes[0]
    secondary = Secondary(lab)
    configure(node, **server.config)
    lab.deploy(WILD, tls="auto")
    wait(lambda: "ns.%s does not have the new TXT record" % ZONE in message_of(lab, WILD))
    (value,) = server.texts()
    node.kill("certd", signal.SIGKILL)
    node.start("certd")
    secondary.follow()
    lab.wait_served("shop." + ZONE)
    wait(lambda: server.texts() == [])
    assert secondary.texts() == [value] and lab.count("POST /order-plz") == 1


def test_txt_record_of_an_abandoned_order_is_deleted(lab):
    """Also when the server is away at first."""
    server, node = Bind(lab), lab.nodes[0]
    Secondary(lab)
    configure(node, **server.config)
    lab.deploy(WILD, tls="auto")
    wait(lambda: server.texts())
    node.kill("certd", signal.SIGKILL)
    node.call("kv.txn", role="certd", deletes=["/acme/domain/" + WILD])
    node.call("deploy.delete", deployment="shop")
    server.stop()
    node.start("certd")
    wait(lambda: "cannot delete a TXT record; trying again" in node.log("certd"))
    server.start()
    node.restart_certd(**server.config)  # rather than to wait for the next try
    wait(lambda: server.texts() == [])


def test_undeletable_txt_record_is_tracked_for_weeks_and_then_logged(lab):
    """No server takes it away here.  The last word names it."""
    node, now = lab.nodes[0], int(time.time() * 1000)
    records = {"/acme/challenge/%d.dns" % days: {"answer": "x", "domain": WILD, "name": NAME, "zone": ZONE,
                                                 "created": now - days * 86400000} for days in (2, 40)}
    node.call("kv.txn", role="certd", puts=[{"key": k, "value": msgpack.packb(v)} for k, v in records.items()])
    wait(lambda: not node.get("/acme/challenge/40.dns"))
    assert node.get("/acme/challenge/2.dns")
    (line,) = [line for line in node.log("certd").splitlines() if "delete it by hand" in line]
    assert NAME in line


def test_dns_server_failure_uses_only_one_order(lab):
    """Another authority would want the same record."""
    server, node = Bind(lab, options="max-records 4;"), lab.nodes[0]  # which the zone has: there is no room
    configure(node, acme_ca=[lab.ca_url, "https://127.0.0.1:14001/dir"], **server.config)
    lab.deploy(WILD, tls="auto")
    record = wait(lambda: (lambda got: got.get("message") and got)(node.get("/acme/domain/" + WILD) or {}))
    assert "could not change" in record["message"] and record["order"] and not record.get("turn"), record
    assert lab.count("POST /order-plz") == 1


def test_dns_server_name_is_tried_over_both_address_families(lab):
    server, node = Bind(lab), lab.nodes[0]
    lab.manage("set-default-ipv4", ip="")
    configure(node, **{**server.config, "acme_dns_server": "ns.acme.test:%d" % PORT})
    lab.deploy(WILD, tls="auto")
    wait(lambda: "cannot resolve the DNS server ns.acme.test" in message_of(lab, WILD))
    lab.manage("set-default-ipv4", ip=FRONT)
    lab.manage("add-a", host="ns.acme.test.", addresses=["127.0.0.66"])  # nothing answers there
    lab.manage("add-aaaa", host="ns.acme.test.", addresses=["::1"])
    look_again(lab)
    lab.wait_served("shop." + ZONE)


def test_name_outside_the_zone_keeps_using_its_persistent_record(lab):
    """`jaco cert dns` goes on telling it when the name is proven."""
    ask_authority(lab)
    server, node, name = Bind(lab), lab.nodes[0], "*.acme.test"
    configure(node, **server.config)
    lab.deploy(name, tls="auto")
    wait(lambda: "has no zone for _acme-challenge.acme.test" in message_of(lab, name))
    set_txt(lab, *LINE.match(jaco(node, "cert", "dns", name).stdout).groups())
    look_again(lab, name)
    lab.wait_served("shop.acme.test")
    assert LINE.match(jaco(node, "cert", "dns", name).stdout)


def test_txt_record_is_deleted_after_switching_to_http_validation(lab):
    """Though the authority gives both proofs one token, as Let's Encrypt does."""
    ask_authority(lab)
    server, node = Bind(lab), lab.nodes[0]
    Secondary(lab)  # which does not follow
    configure(node, **server.config)
    lab.manage("set-default-ipv4", ip="127.0.0.77")  # nothing answers there
    lab.deploy(ZONE)
    wait(server.texts)
    node.kill("certd", signal.SIGKILL)
    lab.manage("set-default-ipv4", ip=FRONT)
    node.start("certd")
    lab.wait_served(ZONE)
    wait(lambda: server.texts() == [])
