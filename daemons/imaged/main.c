/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-imaged - how an image gets into the engine of this node, and when it leaves.
 *
 *   asks     raftd: replicas, revisions (watch), registry credentials, the images of other nodes;
 *            the engine, over its socket; registries, for the digests of tags
 *   answers  runtimed (image.need), raftd (uploads, copies) on /run/jaco/imaged/imaged.sock
 *   touches  images, and one container that checks them       needs CAP_DAC_READ_SEARCH
 *   reads    the free space of the engine's disks
 *   keeps    which images are flushed, in its state directory; which it has added, in its cache
 *   decides  in archive/verify.c and store/ledger.c           start reading at transfer/pull.h
 */
#include "daemons/imaged/imaged.h"
#include "daemons/imaged/migrate.h"

#define DEBOUNCE_MS 100

static const struct jaco_daemon_spec imaged_spec = {
	.name = "imaged",
	.summary = "Pulls, receives, checks and prunes the images of this node.",
	.role = ROLE_IMAGED,
	.methods = imaged_methods,
	.topics = imaged_topics,
	.trim = imaged_trim,
	.debounce_ms = DEBOUNCE_MS,
	.caps = JACO_CAP_DAC_READ_SEARCH,
	.sandbox = JACO_SANDBOX_PLAIN,
};

int main(int argc, char **argv)
{
	jaco_auto(jaco_daemon) struct jaco_daemon daemon = JACO_DAEMON_INIT(imaged_spec);
	jaco_auto(imaged) struct imaged imaged = IMAGED_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_daemon_begin(&daemon, argc, argv, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	migrate_records(&daemon);
	imaged_open(&imaged, &daemon);
	if (jaco_daemon_run(&daemon, imaged_on_view, &imaged, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	return jaco_daemon_exit(&daemon, NULL);
}
