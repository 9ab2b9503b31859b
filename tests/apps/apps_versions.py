# SPDX-License-Identifier: Apache-2.0
"""A cluster of the previous release gets this build, goes back, gets it again, and loses a server halfway."""
import os

from apps_applications import Notes, require
from apps_steps import author, back_up_and_restore, cut_power, for_each, list_starts, only, wait_for_standbys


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


def upgrade_all(cluster):
    """The steps come before the first server changes."""
    said = cluster.jaco("server upgrade dist")
    require("Upgrade steps:" in said.partition("installing")[0] and "Going back:" in said, said)


def live_through_upgrade(application):
    """The previous release restores first, so that there are records of data.  The standby's server stays behind."""
    cluster = application.cluster
    back_up_and_restore(application)
    wait_for_standbys(application)
    cluster.shell("cp -r dist earlier")
    deb = cluster.unpack_package()
    unnoticed(application, "the upgrade", lambda: upgrade_all(cluster))
    unnoticed(application, "the way back", lambda: cluster.jaco("server upgrade --allow-downgrade earlier"))
    last, = (row["node"] for row in cluster.get("status notes")["standbys"] if row["service"] == "db")
    for server in cluster.servers:
        if server.name != last:
            unnoticed(application, "the upgrade of " + server.name, lambda server=server: upgrade_server(server, deb))
    cut_power(application)
    unnoticed(application, "the last upgrade", lambda: upgrade_all(cluster))


@only(Notes)
def upgrade_jaco(cluster, applications):
    for_each(applications, live_through_upgrade)
