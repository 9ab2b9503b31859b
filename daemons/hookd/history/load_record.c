/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/history/load_record.h"

#include <fcntl.h>
#include <string.h>

#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define MINUTE_MS ((int64_t)60000)
#define FIRST_MS  1000
#define PAUSE_MS  5000 /* between the samples that queries cause */
#define ANSWER_MS 20000

static struct load_sums *load_record_add(struct load_recorder *recorder, const char *name)
{
	recorder->entries = jaco_arena_append(&recorder->arena, recorder->entries,
					      recorder->n_entries, sizeof(*recorder->entries));
	recorder->entries[recorder->n_entries] =
		(struct load_entry){.name = jaco_arena_strdup(&recorder->arena, name)};
	return &recorder->entries[recorder->n_entries++].sums;
}

/* @share: the part of the sample's counts that belongs to this interval. */
static void load_record_sum(struct load_sums *sums, const struct wire_load_sample *sample,
			    double share, double seconds)
{
	double requests = (double)sample->requests * share;

	sums->v[LOAD_CPU_SECONDS] += (double)sample->cpu_us / 1e6 * share;
	sums->v[LOAD_BYTE_SECONDS] += (double)sample->memory_bytes * seconds;
	sums->v[LOAD_REQUESTS] += requests;
	sums->v[LOAD_ERRORS] += (double)sample->errors * share;
	sums->v[LOAD_MEDIAN_US] += sample->median_us * requests;
	sums->v[LOAD_SLOW_US] += sample->slow_us * requests;
}

/* The node's entry is the first.  It also gets the requests of all routes. */
static void load_record_take(struct load_recorder *recorder, const struct wire_load_samples *reply)
{
	double ms = (double)recorder->interval_ms;
	/* after a call has failed, the next one has the counts of both intervals */
	double share = (double)reply->ms > ms + PAUSE_MS ? ms / (double)reply->ms : 1;

	if (!recorder->n_entries)
		load_record_add(recorder, LOAD_FILE_NODE)->v[LOAD_SECONDS] = ms / 1e3;
	for (size_t i = 0; i < reply->samples.n; i++) {
		const struct wire_load_sample *sample = &reply->samples.v[i];

		if (sample->service && !strchr(sample->service, '/'))
			continue; /* the dashboard, whose streams would look like slow requests */
		if (sample->service)
			load_record_sum(load_record_add(recorder, sample->service), sample, share,
					ms / 1e3);
		if (!sample->service || sample->requests)
			load_record_sum(&recorder->entries[0].sums, sample, share, ms / 1e3);
	}
}

static int load_record_write(const struct load_recorder *recorder, struct jaco_err *err)
{
	char path[sizeof(recorder->daemon->state_dir) + sizeof(LOAD_FILE_NAME)];
	jaco_auto(jaco_fd) int fd = -1;

	(void)jaco_str_format(path, sizeof(path), "%s/" LOAD_FILE_NAME,
			      recorder->daemon->state_dir);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return jaco_err_errno(err, "%s", path);
	if (load_file_add(fd, recorder->time_s, recorder->entries, recorder->n_entries, err) < 0)
		return jaco_err_wrap(err, "%s", path);
	return 0;
}

static void load_record_on_reply(struct load_recorder *recorder,
				 const struct wire_load_samples *reply)
{
	struct jaco_err err = JACO_ERR_INIT;
	bool was_failing = recorder->is_failing;

	if (reply && recorder->interval_ms)
		load_record_take(recorder, reply);
	if (recorder->containers || recorder->requests || !recorder->n_entries)
		return;
	recorder->is_failing = load_record_write(recorder, &err) < 0;
	if (recorder->is_failing && !was_failing)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "the load is not recorded", &err);
	jaco_arena_fini(&recorder->arena);
	recorder->entries = NULL;
	recorder->n_entries = 0;
}

static void load_record_on_containers(void *ctx, const void *out, const struct jaco_err *err)
{
	struct load_recorder *recorder = ctx;

	recorder->containers = NULL;
	load_record_on_reply(recorder, out);
}

static void load_record_on_requests(void *ctx, const void *out, const struct jaco_err *err)
{
	struct load_recorder *recorder = ctx;

	recorder->requests = NULL;
	load_record_on_reply(recorder, out);
}

/* The first sample only resets the daemons' counts. */
static void load_record_sample(struct load_recorder *recorder)
{
	struct jaco_client *raftd = &recorder->daemon->raftd;
	struct jaco_time now = jaco_time_now();

	if (recorder->containers || recorder->requests)
		return;
	if (recorder->sampled.ns)
		recorder->interval_ms =
			JACO_MIN(jaco_time_diff_ms(now, recorder->sampled), 2 * MINUTE_MS);
	recorder->sampled = now;
	recorder->time_s = (uint64_t)(jaco_time_wall_ms() - recorder->interval_ms / 2) / 1000;
	recorder->containers = jaco_client_call(raftd, &wire_runtimed_load_containers, NULL,
						ANSWER_MS, load_record_on_containers, recorder);
	recorder->requests = jaco_client_call(raftd, &wire_proxyd_load_requests, NULL, ANSWER_MS,
					      load_record_on_requests, recorder);
}

static void load_record_on_timer(struct jaco_timer *timer, void *ctx)
{
	/* a timer may fire a little early, which must not cause a second sample */
	jaco_timer_arm(timer, MINUTE_MS - (jaco_time_wall_ms() + FIRST_MS) % MINUTE_MS + FIRST_MS);
	load_record_sample(ctx);
}

void load_record_refresh(struct load_recorder *recorder)
{
	if (jaco_time_diff_ms(jaco_time_now(), recorder->sampled) >= PAUSE_MS)
		load_record_sample(recorder);
}

void load_record_open(struct load_recorder *recorder, struct jaco_daemon *daemon)
{
	*recorder = (struct load_recorder){.daemon = daemon};
	jaco_timer_init(&daemon->loop, &recorder->timer, load_record_on_timer, recorder);
	jaco_timer_arm(&recorder->timer, FIRST_MS);
}

void load_record_close(struct load_recorder *recorder)
{
	jaco_client_cancel(recorder->containers);
	jaco_client_cancel(recorder->requests);
	jaco_timer_fini(&recorder->timer);
	jaco_arena_fini(&recorder->arena);
}
