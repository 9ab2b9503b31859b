/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-imaged - the images in the engine of this node.
 *
 *   answers  cli on /run/jaco/imaged/imaged.sock
 *   touches  nothing                                          needs no capability
 */
#include "libjaco/base/auto.h"
#include "libjaco/daemon/daemon.h"

static const char *const imaged_topics[] = {"/cluster/meta", NULL};

static void imaged_on_view(struct jaco_view *view, void *self)
{
	jaco_daemon_set_status(self, "ready", "no images");
}

static const struct jaco_daemon_spec imaged_spec = {
	.name = "imaged",
	.summary = "Pulls, receives, checks and prunes the images of this node.",
	.role = ROLE_IMAGED,
	.topics = imaged_topics,
	.caps = JACO_CAP_NONE,
	.sandbox = JACO_SANDBOX_PLAIN,
};

int main(int argc, char **argv)
{
	jaco_auto(jaco_daemon) struct jaco_daemon daemon = JACO_DAEMON_INIT(imaged_spec);
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_daemon_begin(&daemon, argc, argv, &err) < 0 ||
	    jaco_daemon_run(&daemon, imaged_on_view, &daemon, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	return jaco_daemon_exit(&daemon, NULL);
}
