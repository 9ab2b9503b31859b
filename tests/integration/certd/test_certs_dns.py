# SPDX-License-Identifier: Apache-2.0
"""Certificates for names that a TXT record proves, with an authority of our own (authority.py)."""
import re
import signal

import pytest

from authority import Authority
from conditions import advised
from lab_certs import FRONT, Lab
from lab_raftds import wait
from test_certs import condition, jaco, status_line

WILD = "*.example.com"
LINE = re.compile(r'(_validation-persist\.\S+)\. IN TXT "(.*)"\n')


@pytest.fixture
def lab(tmp_path, request):
    made = Lab(tmp_path, **{"n": 1, **getattr(request, "param", {})})
    yield made
    made.close()


def ask_authority(lab, **more):
    """Instead of pebble."""
    made = Authority(lab, **more)
    lab.ca_url = made.url + "/dir"
    for node in lab.nodes:
        configure(node)
    return made


def configure(node, **more):
    """certd asks the authorities, raftd tells of them."""
    node.restart_certd(**more)
    node.raftd.process.send_signal(signal.SIGHUP)


def message_of(lab, name):
    return lab.certs().get(name, {}).get("message", "")


def set_txt(lab, name, value):
    lab.manage("clear-txt", host=name + ".")
    lab.manage("set-txt", host=name + ".", value=value)


@pytest.mark.parametrize("hashed", [False, True], ids=["url", "hash"])
@pytest.mark.parametrize("lab", [{"n": 2}], indirect=True, ids=["lab"])
def test_wildcard_is_validated_by_a_persistent_txt_record(lab, hashed):
    """The authority is not told to look for it before, and what is wrong with it is said."""
    authority, node = ask_authority(lab, hashed=hashed), lab.nodes[0]
    lab.deploy(WILD, tls="auto")
    wait(lambda: "does not exist yet; create a TXT record" in message_of(lab, WILD))
    assert "the DNS record that validates %s does not exist yet" % WILD in jaco(node, "status").stdout
    assert "To do: create a TXT record" in jaco(node, "explain", "cert", WILD).stdout
    done = jaco(node, "cert", "dns", WILD)
    name, value = LINE.match(done.stdout).groups()
    assert value in message_of(lab, WILD) and value.endswith("; policy=wildcard"), done
    set_txt(lab, name, value.replace("; policy=wildcard", ""))
    assert jaco(node, "cert", "renew", WILD).returncode == 0  # rather than to wait for the next look
    wait(lambda: "has no policy=wildcard" in message_of(lab, WILD))
    assert [order["state"] for order in authority.orders] == ([] if hashed else ["pending"])
    set_txt(lab, name, value)
    jaco(node, "cert", "renew", WILD)
    lab.wait_served("shop.example.com")
    assert "308" in status_line(lab.ask(node.ip, "blog.example.com"))
    assert len(authority.orders) == 1 and not message_of(lab, WILD)


def test_name_with_closed_port_80_is_validated_by_a_txt_record(lab):
    authority, node = ask_authority(lab), lab.nodes[0]
    shop = "shop.example.com"
    lab.manage("set-default-ipv4", ip="127.0.0.77")  # nothing answers there
    lab.deploy(shop)
    closed = wait(lambda: condition(node, "cert_waiting", name=shop))
    assert not authority.accounts
    done = jaco(node, *advised(closed, "jaco cert dns")[1:])
    assert done.returncode == 0, done
    set_txt(lab, *LINE.match(done.stdout).groups())
    jaco(node, "cert", "renew", shop)
    old = lab.wait_served(shop)
    wait(lambda: not condition(node, "cert_waiting"))
    authority.hash_accounts()  # and refuses what people have set
    jaco(node, "cert", "renew", shop)
    wait(lambda: "the authority says: no TXT record" in message_of(lab, shop))
    jaco(node, "cert", "renew", shop)  # rather than to wait for the next try
    wait(lambda: "accounturi=%ssha-256/" % authority.prefix in message_of(lab, shop))
    set_txt(lab, *LINE.match(jaco(node, "cert", "dns", shop).stdout).groups())
    jaco(node, "cert", "renew", shop)
    lab.wait_served(shop, other_than=old)
    assert jaco(node, "cert", "dns", "other.example.com").returncode == 0  # before there is a route


def test_ca_without_persistent_txt_support_is_reported_before_ordering(lab):
    """As pebble and, at the time of writing, most public ones."""
    node = lab.nodes[0]
    lab.deploy(WILD, tls="auto")
    wait(lambda: "does not support persistent TXT records" in message_of(lab, WILD))
    done = jaco(node, "cert", "dns", WILD)
    assert done.returncode != 0 and "choose another one in acme_ca" in done.stderr, done
    assert lab.count("POST /order-plz") == 0
    second, third = Authority(lab), Authority(lab, port=14004)
    second.reads_txt = False  # which an order tells
    configure(node, acme_ca=[lab.ca_url, second.url + "/dir", third.url + "/dir"])
    wait(lambda: "a TXT record" in message_of(lab, WILD))
    set_txt(lab, *LINE.match(jaco(node, "cert", "dns", WILD).stdout).groups())
    jaco(node, "cert", "renew", WILD)
    lab.wait_served("a.example.com")


def test_an_imported_wildcard_is_served(lab):
    node = lab.nodes[0]
    lab.make_cert("own", "DNS:" + WILD)
    done = jaco(node, "cert", "import", WILD, "--cert", lab.path("own.crt"), "--key", lab.path("own.key"))
    assert done.returncode == 0, done.stderr
    lab.manage("set-default-ipv4", ip=FRONT)
    lab.deploy(WILD, tls="auto")
    lab.wait_served("a.example.com")


def test_cert_dns_requires_an_acme_account(lab):
    done = jaco(lab.nodes[0], "cert", "dns", WILD)
    assert done.returncode != 0 and "creates it for the first route with tls: auto" in done.stderr, done
