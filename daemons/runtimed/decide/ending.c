/* SPDX-License-Identifier: Apache-2.0
 *
 * ending.c - implements the table in ending.h. */
#include "daemons/runtimed/decide/ending.h"

#include <signal.h>

#define BY_SIGNAL   128
#define LOST_STATUS 255 /* the engine itself missed the exit */

#define GRACE_DEFAULT_MS 10000 /* the engine's default */
#define GRACE_MARGIN_MS  5000  /* for a busy machine */

int64_t ending_grace_ms(const struct jaco_service *service)
{
	return service && service->stop_grace_ms.is_set ? service->stop_grace_ms.value
							: GRACE_DEFAULT_MS;
}

/* True if an external signal ended the run.  A signal that it survived does not count: a Java
 * program dumps its threads on SIGQUIT, and may exit on its own hours later. */
static bool ending_is_killed(const struct ending_run *run)
{
	return run->killed_ms != 0 &&
	       run->ended_ms - run->killed_ms <= ending_grace_ms(run->service) + GRACE_MARGIN_MS;
}

bool ending_is_own(const struct ending_run *run)
{
	return run->is_watched ? !ending_is_killed(run) : run->is_remembered;
}

bool ending_is_cut_short(const struct ending_run *run)
{
	bool is_timed = run->service && run->service->job;

	return !run->is_unwanted &&
	       (run->is_stopped || run->is_cut || (is_timed && ending_is_killed(run)));
}

/* A killed process may exit with 0 too, so only a job (restart: no) always completes then.
 * An init container may use the image of a database, but it opens no port. */
bool ending_is_final(const struct jaco_service *service, bool is_own, bool hides_kills,
		     bool has_listened)
{
	if (!service || service->is_one_shot)
		return service != NULL;
	if (service->restart.kind == JACO_RESTART_ON_FAILURE)
		return is_own || hides_kills;
	return is_own && !hides_kills && jaco_service_may_complete(service) &&
	       !(has_listened && service->is_needed);
}

static bool ending_has_external_status(const struct ending_run *run)
{
	switch (run->exit_code) {
	case BY_SIGNAL + SIGKILL:
		return !run->is_out_of_memory;
	case BY_SIGNAL + SIGHUP:
	case BY_SIGNAL + SIGINT:
	case BY_SIGNAL + SIGTERM:
	case LOST_STATUS:
		return true;
	default:
		return false;
	}
}

/* For an unobserved exit of a one-shot container, trust the status: a second run could do harm. */
static bool ending_is_unobserved_failure(const struct ending_run *run)
{
	return !run->is_watched && !ending_is_killed(run) && !run->is_cut && run->is_since_boot &&
	       run->service && run->service->is_one_shot && run->exit_code != 0 &&
	       !ending_has_external_status(run);
}

enum ending ending_of(const struct ending_run *run)
{
	if (run->is_unwanted || run->is_stopped)
		return ENDING_REQUESTED;
	if (run->exit_code == 0 && !ending_is_cut_short(run) &&
	    ending_is_final(run->service, ending_is_own(run), run->hides_kills, run->has_listened))
		return ENDING_DONE;
	if (ending_is_unobserved_failure(run))
		return ENDING_FAILED;
	return run->is_watched && !ending_is_killed(run) ? ENDING_FAILED : ENDING_EXTERNAL;
}
