# SPDX-License-Identifier: Apache-2.0
"""A cluster of an earlier release gets this build, one server after another, and loses a server halfway."""
import os

from apps_applications import Notes, require
from apps_steps import author, back_up_and_restore, cut_power, for_each, list_starts, only, wait_for_standbys
from lab import Refused, wait_for


def list_keys(cluster, prefix):
    return [entry["key"] for entry in cluster.get("""rpc kv.range '{"prefix": "%s"}' """ % prefix).get("entries", ())]


def unnoticed(application, occasion, change):
    """No write fails during change(), and no container restarts."""
    starts = list_starts(application)
    with author(application, has_pictures=True) as (errors, times):
        change()
        application.cluster.wait_until_well()
    application.cluster.say("%s: %d writes, %d failed" % (occasion, len(times), len(errors)))
    require(times and not errors, "%d writes failed during %s: %s" % (len(errors), occasion, errors[:1]))
    require(starts and starts == list_starts(application), "containers have restarted during " + occasion)
    application.use()


def upgrade_server(server, deb):
    path = "/tmp/" + os.path.basename(deb)
    server.run("cat >" + path, deb)
    server.run("jaco self-upgrade " + path)


def upgrade_rest(cluster):
    cluster.jaco("server upgrade dist")
    wait_for("the conversion", lambda: list_keys(cluster, "/data/") and not list_keys(cluster, "/volume/"))


def check_no_way_back(cluster):
    try:
        said = cluster.jaco("server upgrade --allow-downgrade earlier")
    except Refused as refusal:
        said = str(refusal)
    require("would not find the restored or moved volumes" in said, said)


def live_through_upgrade(application):
    """The earlier release restores first, so that there are records to convert.  The standby's server stays behind."""
    cluster = application.cluster
    back_up_and_restore(application)
    wait_for_standbys(application)
    cluster.shell("cp -r dist earlier")
    deb = cluster.unpack_package()
    last, = (row["node"] for row in cluster.get("status notes")["standbys"] if row["service"] == "db")
    for server in cluster.servers:
        if server.name != last:
            unnoticed(application, "the upgrade of " + server.name, lambda server=server: upgrade_server(server, deb))
    cut_power(application)
    require(not list_keys(cluster, "/data/"), "the records were converted before the last upgrade")
    unnoticed(application, "the last upgrade", lambda: upgrade_rest(cluster))
    check_no_way_back(cluster)


@only(Notes)
def upgrade_jaco(cluster, applications):
    for_each(applications, live_through_upgrade)
