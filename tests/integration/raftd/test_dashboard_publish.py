# SPDX-License-Identifier: Apache-2.0
"""The domain of the team dashboard is state of the cluster: who may set it, and to what."""
import signal

from conditions import advised
from lab_raftds import audit, condition, fails, jaco, three, wait  # noqa: F401
from lab_remote import COMPOSE, Remote, issue

DOMAIN = "jaco.example.com"


def routes(node):
    return [entry["key"] for entry in node.rpc().call("kv.range", prefix="/route/").get("entries", [])]


def apply(node, name, text):
    return node.rpc().call("deploy.apply", jaco=("deployment: %s\n%s\n" % (name, text)).encode(),
                           compose=COMPOSE.encode())


def test_the_domain_outlasts_its_leader(three):
    three.nodes[1].rpc().call("dashboard.publish", domain=DOMAIN)
    for node in three.nodes:
        if three.leader() is not node:
            node.rpc().call("cluster.leader_transfer", to=node.name)
        wait(lambda: three.leader() is node)
        node.rpc().call("node.label", host=node.name, set={"led": "yes"})
        assert routes(node) == ["/route/%s/" % DOMAIN]
    for _ in range(2):
        three.nodes[0].rpc().call("dashboard.unpublish")
    assert routes(three.nodes[0]) == []
    assert [(event["type"], event["payload"]["domain"])
            for event in audit(three.nodes[0], "dashboard_publish", "dashboard_unpublish")] == [
                ("dashboard_publish", DOMAIN), ("dashboard_unpublish", DOMAIN)]


def test_the_dashboard_shares_its_domain_with_no_deployment(three):
    node = three.nodes[0]
    route = "routes: [{domain: %s, path: /x, service: web, port: 80}]"
    apply(node, "routed", route % "routed.example.com")
    apply(node, "mail", "services: [{name: web, certificates: [{domain: mail.example.com, target: /tls}]}]")
    for owner in ("routed", "mail"):
        fails("route_conflict", owner, node.rpc().call, "dashboard.publish", domain=owner + ".example.com")
    for domain in ("*.example.com", "*", "https://" + DOMAIN):
        fails("validation_failed", "", node.rpc().call, "dashboard.publish", domain=domain)
    node.rpc().call("dashboard.publish", domain=DOMAIN)
    fails("route_conflict", DOMAIN, apply, node, "late", route % DOMAIN)


def test_limited_tokens_cannot_change_it(three):
    node = three.nodes[0]
    for name, limits in (("reader", {"read_only": True}), ("confined", {"deployments": ["shop"]})):
        far = Remote(node, issue(node, name, **limits))
        fails("permission_denied", name, far.call, "dashboard.publish", domain="other.example.com")
        fails("permission_denied", name, far.call, "dashboard.unpublish")
        fails("permission_denied", name, far.call, "cert.remove", domain=DOMAIN)
    Remote(node, issue(node, "admin")).call("dashboard.publish", domain="other.example.com")


def test_advice_serves_a_domain_that_only_a_follower_has(three):
    leader = three.leader()
    leader.rpc().call("dashboard.unpublish")
    follower = next(node for node in three.nodes if node is not leader)
    with open(follower.root + "/jacod.yaml", "a") as file:
        file.write("dashboard: {domain: team.example.com}\n")
    follower.process.send_signal(signal.SIGHUP)
    off = wait(lambda: condition(leader, "dashboard", name="team.example.com"))
    jaco(leader, *advised(off, "jaco dashboard publish")[1:])
    wait(lambda: "/route/team.example.com/" in routes(leader) and not condition(leader, "dashboard"))
