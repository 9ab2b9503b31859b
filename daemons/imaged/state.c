/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/state.h"

#include "libjaco/base/time.h"

/* With the time in it, a new process does not repeat the number of its predecessor. */
void imaged_report_move(struct imaged *im)
{
	struct jaco_err err = JACO_ERR_INIT;

	im->report.moves = JACO_MAX(im->report.moves + 1, (uint64_t)jaco_time_wall_ms());
	if (jaco_daemon_publish_topic(im->daemon, "images", &wire_obs_images_desc, &im->report,
				      &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot publish record", &err);
}

int imaged_shutdown_error(const struct imaged *im, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_UNAVAILABLE, "imaged on node %s is stopping",
			    im->daemon->host);
}
