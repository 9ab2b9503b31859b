# SPDX-License-Identifier: Apache-2.0
"""What an authority has to say beside certificates, with one of our own (authority.py)."""
import time

import msgpack
import pytest

from authority import Authority, Refusal
from lab_certs import Lab
from lab_raftds import wait
from test_certs import SHOP, jaco

WHY = "https://ca.example/incidents/7"


@pytest.fixture
def lab(tmp_path):
    made = Lab(tmp_path, n=1)
    yield made
    made.close()


def ask_authority(lab, *, config=None, **more):
    made = Authority(lab, **more)
    lab.ca_url = made.url + "/dir"
    lab.nodes[0].restart_certd(**(config or {}))
    return made


def message_of(lab):
    return lab.certs().get(SHOP, {}).get("message", "")


def test_certificate_is_renewed_early_when_the_ca_moves_its_renewal_window(lab):
    """Long before a third of their life is left, as the renewal of the one that is there, and with the reason."""
    authority, node = ask_authority(lab, days=1 / 96, window=(3600, 7200), why=WHY), lab.nodes[0]
    lab.deploy(SHOP)
    old = lab.wait_served(SHOP)
    wait(lambda: WHY in jaco(node, "cert", "list").stdout)
    assert len(authority.orders) == 1 and "replaces" not in authority.orders[0]["asked"]
    authority.window = (-7200, -3600)
    node.restart_certd()  # which asks at once, and not in a minute
    lab.wait_served(SHOP, other_than=old)
    assert authority.orders[1]["asked"]["replaces"] == authority.orders[0]["name"]
    authority.window = (3600, 7200)


def test_already_replaced_certificate_is_reordered_without_replaces(lab):
    authority, node = ask_authority(lab, window=(3600, 7200)), lab.nodes[0]
    lab.deploy(SHOP)
    old = lab.wait_served(SHOP)
    authority.orders[0]["is_replaced"] = True
    assert jaco(node, "cert", "renew", SHOP).returncode == 0
    lab.wait_served(SHOP, other_than=old)
    assert len(authority.orders) == 2 and "replaces" not in authority.orders[1]["asked"]


def test_finalize_retried_after_a_busy_response_counts_once(lab):
    """Let's Encrypt makes five a week for one name."""
    authority, node = ask_authority(lab), lab.nodes[0]

    def refuse(order, payload):
        del authority.finalize
        raise Refusal("rateLimited", "Service busy; retry later.", 503, Retry_After="60")
    authority.finalize = refuse
    lab.deploy(SHOP)
    wait(lambda: "busy" in message_of(lab))
    assert jaco(node, "cert", "renew", SHOP).returncode == 0
    lab.wait_served(SHOP)
    entries = node.call("kv.range", role="certd", prefix="/acme/ledger/")["entries"]
    (row,) = [msgpack.unpackb(e["value"]) for e in entries if e["key"].endswith("/name/" + SHOP)]
    assert row["certs"] < time.time() * 1000 + 2 * 86400000 and len(authority.orders) == 1


def test_order_lost_by_the_ca_is_placed_again(lab):
    """With a proof of its own, though the first one was proven."""
    authority, node = ask_authority(lab), lab.nodes[0]

    def refuse(order, payload):
        del authority.authz
        raise Refusal("rateLimited", "Service busy; retry later.", 503, Retry_After="60")

    def forget(order, payload):
        if order["n"] == 0 and order["state"] == "ready":
            raise Refusal("malformed", "there is no such order", 404)
        return Authority.order(authority, order, payload)
    authority.authz, authority.order = refuse, forget
    lab.deploy(SHOP)
    wait(lambda: "busy" in message_of(lab))
    assert jaco(node, "cert", "renew", SHOP).returncode == 0
    lab.wait_served(SHOP)
    assert [order["state"] for order in authority.orders] == ["ready", "valid"]


def test_profile_is_ordered_only_when_the_ca_offers_it(lab):
    """And missed before anything is ordered."""
    authority = ask_authority(lab, config={"acme_profile": "brief"}, meta={"profiles": {"classic": "x", "short": "y"}})
    lab.deploy(SHOP)
    wait(lambda: 'has no profile "brief"; it offers classic, short' in message_of(lab))
    assert not authority.orders
    lab.nodes[0].restart_certd(acme_profile="short")
    jaco(lab.nodes[0], "cert", "renew", SHOP)
    lab.wait_served(SHOP)
    assert [order["asked"].get("profile") for order in authority.orders] == ["short"]


def test_failed_validation_is_retried_against_staging(lab):
    """Until it succeeds there."""
    staging, node = Authority(lab, port=14004), lab.nodes[0]
    authority = ask_authority(lab, config={"acme_staging": staging.url + "/dir"})
    authority.is_blind = staging.is_blind = True
    lab.deploy(SHOP)
    wait(lambda: "firewall" in message_of(lab))
    for n in range(1, 3):
        jaco(node, "cert", "renew", SHOP)  # rather than to wait for the time to come
        wait(lambda: len(staging.orders) == n, 30)
        wait(lambda: "firewall" in message_of(lab))
    assert len(authority.orders) == 1
    authority.is_blind = staging.is_blind = False
    jaco(node, "cert", "renew", SHOP)
    lab.wait_served(SHOP)
    assert [order["state"] for order in authority.orders] == ["invalid", "valid"]
    assert [order["state"] for order in staging.orders] == ["invalid", "invalid", "ready"]
