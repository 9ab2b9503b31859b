/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/ending.h"

#include "tests/lib/test.h"

static const struct jaco_service job = {.is_one_shot = true};
static const struct jaco_job at_night;
static const struct jaco_service timed = {.is_one_shot = true, .job = &at_night};
static const struct jaco_service worker = {
	.restart = {.is_set = true, .kind = JACO_RESTART_ON_FAILURE}};
static const struct jaco_service server = {.default_probe_port = 80};
static const struct jaco_service script = {.restart = {.kind = JACO_RESTART_ALWAYS}};

JT_CASE(requested_stop_is_not_a_failure)
{
	JT_EQ(ending_of(&(struct ending_run){.service = &server,
					     .is_stopped = true,
					     .is_watched = true,
					     .exit_code = 137}),
	      ENDING_REQUESTED);
	JT_EQ(ending_of(&(struct ending_run){.service = &server, .is_unwanted = true}),
	      ENDING_REQUESTED);
}

JT_CASE(observed_exit_of_a_server_is_a_failure)
{
	JT_EQ(ending_of(
		      &(struct ending_run){.service = &server, .is_watched = true, .exit_code = 1}),
	      ENDING_FAILED);
	JT_EQ(ending_of(&(struct ending_run){.service = &server, .is_watched = true}),
	      ENDING_FAILED); /* a server that ends well has ended all the same */
}

JT_CASE(external_kill_is_not_a_failure)
{
	JT_EQ(ending_of(&(struct ending_run){
		      .service = &server, .is_watched = true, .killed_ms = 1, .exit_code = 137}),
	      ENDING_EXTERNAL);
	JT_EQ(ending_of(&(struct ending_run){.service = &server, .exit_code = 1}), ENDING_EXTERNAL);
	JT_EQ(ending_of(
		      &(struct ending_run){.service = &worker, .is_watched = true, .killed_ms = 1}),
	      ENDING_EXTERNAL); /* 0, but it was told to end */
}

JT_CASE(job_with_status_0_is_done_even_if_signalled)
{
	JT_EQ(ending_of(&(struct ending_run){.service = &job}), ENDING_DONE);
	JT_EQ(ending_of(
		      &(struct ending_run){.service = &job, .is_watched = true, .killed_ms = 1}),
	      ENDING_DONE);
	JT_EQ(ending_of(&(struct ending_run){.service = &job, .is_watched = true, .exit_code = 1}),
	      ENDING_FAILED);
}

JT_CASE(a_worker_is_done_when_it_ended_by_itself)
{
	JT_EQ(ending_of(&(struct ending_run){.service = &worker, .is_watched = true}), ENDING_DONE);
	JT_EQ(ending_of(&(struct ending_run){.service = &worker, .is_remembered = true}),
	      ENDING_DONE);
	JT_EQ(ending_of(&(struct ending_run){.service = &worker}), ENDING_EXTERNAL);
}

JT_CASE(exit_on_podman_is_classified_without_kill_events)
{
	JT_EQ(ending_of(&(struct ending_run){.service = &worker, .hides_kills = true}),
	      ENDING_DONE);
	JT_EQ(ending_of(&(struct ending_run){
		      .service = &script, .is_watched = true, .hides_kills = true}),
	      ENDING_FAILED);
	JT_EQ(ending_of(&(struct ending_run){.service = &script, .is_watched = true}), ENDING_DONE);
}

/* A second run could do harm. */
JT_CASE(unobserved_job_failure_is_still_a_failure)
{
	struct ending_run run = {.service = &job, .is_since_boot = true, .exit_code = 3};

	JT_EQ(ending_of(&run), ENDING_FAILED);
	run.exit_code = 139; /* by a fault of its own */
	JT_EQ(ending_of(&run), ENDING_FAILED);
	run.exit_code = 143; /* an engine or a machine that ends */
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run.exit_code = 137;
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run.is_out_of_memory = true;
	JT_EQ(ending_of(&run), ENDING_FAILED);
	run.is_since_boot = false;
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run = (struct ending_run){.service = &server, .is_since_boot = true, .exit_code = 3};
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
}

JT_CASE(interrupted_job_is_not_done)
{
	struct ending_run run = {.service = &job, .is_watched = true, .is_stopped = true};

	JT_TRUE(ending_is_cut_short(&run)); /* for a copy of its data, say */
	run.is_unwanted = true;
	JT_FALSE(ending_is_cut_short(&run));
	run = (struct ending_run){.service = &job, .is_cut = true};
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run.is_since_boot = true;
	run.exit_code = 1;
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run = (struct ending_run){.service = &timed, .is_watched = true, .killed_ms = 1};
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run.killed_ms = 0;
	JT_EQ(ending_of(&run), ENDING_DONE);
}

/* SIGQUIT, say: a Java program writes down its threads, and goes on. */
JT_CASE(signal_long_before_the_exit_is_not_its_cause)
{
	struct jaco_service slow = timed;
	struct ending_run run = {.service = &timed, .is_watched = true, .killed_ms = 1000};

	run.ended_ms = run.killed_ms + 10000; /* what an engine grants */
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run.ended_ms = run.killed_ms + 3600000;
	JT_FALSE(ending_is_cut_short(&run));
	JT_EQ(ending_of(&run), ENDING_DONE);
	run.exit_code = 1;
	JT_EQ(ending_of(&run), ENDING_FAILED);
	run.exit_code = 0;
	slow.stop_grace_ms = (struct jaco_opt_i64){.is_set = true, .value = 3600000};
	run.service = &slow;
	JT_EQ(ending_of(&run), ENDING_EXTERNAL);
	run.service = &worker;
	JT_TRUE(ending_is_own(&run));
	JT_EQ(ending_of(&run), ENDING_DONE);
}

JT_CASE(an_unknown_service_is_never_done)
{
	JT_EQ(ending_of(&(struct ending_run){.is_watched = true}), ENDING_FAILED);
}

JT_CASE(a_dependency_completes_unless_it_is_a_server)
{
	struct jaco_service needed = {.restart = {.kind = JACO_RESTART_ALWAYS}, .is_needed = true};
	struct ending_run run = {.service = &needed, .is_watched = true};

	JT_EQ(ending_of(&run), ENDING_DONE);
	run.has_listened = true;
	JT_EQ(ending_of(&run), ENDING_FAILED);
	run.has_listened = false;
	needed.must_be_healthy = true;
	JT_EQ(ending_of(&run), ENDING_FAILED);
}

JT_MAIN(JT_RUN(a_dependency_completes_unless_it_is_a_server),
	JT_RUN(requested_stop_is_not_a_failure), JT_RUN(observed_exit_of_a_server_is_a_failure),
	JT_RUN(external_kill_is_not_a_failure), JT_RUN(job_with_status_0_is_done_even_if_signalled),
	JT_RUN(a_worker_is_done_when_it_ended_by_itself),
	JT_RUN(exit_on_podman_is_classified_without_kill_events),
	JT_RUN(unobserved_job_failure_is_still_a_failure), JT_RUN(interrupted_job_is_not_done),
	JT_RUN(signal_long_before_the_exit_is_not_its_cause),
	JT_RUN(an_unknown_service_is_never_done))
