/* SPDX-License-Identifier: Apache-2.0
 *
 * ondemand.c - see ondemand.h. */
#include "daemons/proxyd/pass/ondemand.h"

#include <pthread.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/pass/throttle.h"
#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/probe.h"
#include "daemons/proxyd/replica/queue.h"
#include "daemons/proxyd/replica/upstream.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/model/name.h"

#define ANSWER_MS 5000  /* timeout for the application's response */
#define RETRY_MS  1000  /* delay after a failed query */
#define KEEP_MS   60000 /* how long a refusal is cached */
#define AGAIN_MS  10000 /* query again if an approved name still has no certificate */

enum name_state { NAME_ASKED, NAME_ALLOWED, NAME_REFUSED };

struct name {
	char text[JACO_DOMAIN_MAX + 1];
	enum name_state state;
	bool is_new;      /* the control thread has not taken this answer yet */
	int64_t until_ms; /* the entry is free after this time */
};

struct ondemand {
	pthread_mutex_t lock;
	int fd;
	struct name names[ONDEMAND_NAMES];
	struct ondemand_failure failure;
};

/* One query to the application. */
struct query {
	struct part part;
	struct probe probe;
	char name[JACO_DOMAIN_MAX + 1];
	char path[JACO_PATH_MAX + JACO_DOMAIN_MAX + 16];
};

int ondemand_open(struct ondemand **out, struct jaco_err *err)
{
	struct ondemand *ondemand = jaco_alloc(sizeof(*ondemand));

	pthread_mutex_init(&ondemand->lock, NULL);
	*out = ondemand;
	ondemand->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	return ondemand->fd < 0 ? jaco_err_errno(err, "eventfd") : 0;
}

void ondemand_close(struct ondemand *take_ondemand)
{
	if (!take_ondemand)
		return;
	jaco_fd_close(&take_ondemand->fd);
	pthread_mutex_destroy(&take_ondemand->lock);
	jaco_free(take_ondemand);
}

/* --- the name cache, under the lock --- */

/* If @text has no live entry, *@out_free is a free one: its own expired entry if possible. */
static struct name *ondemand_find_name(struct ondemand *ondemand, const char *text, int64_t now_ms,
				       struct name **out_free)
{
	*out_free = NULL;
	for (size_t i = 0; i < ONDEMAND_NAMES; i++) {
		struct name *name = &ondemand->names[i];
		bool is_it = strcmp(name->text, text) == 0;

		if (is_it && name->until_ms > now_ms)
			return name;
		if (name->until_ms <= now_ms && (is_it || !*out_free))
			*out_free = name;
	}
	return NULL;
}

/* @status is 0 without a response, and -1 without a replica, which has its own alarm. */
static void ondemand_store_answer(struct worker *w, const char *text, int status)
{
	struct ondemand *ondemand = w->ondemand;
	bool is_final = status >= 200 && status < 500;
	uint64_t one = 1;
	struct name *name, *none;

	pthread_mutex_lock(&ondemand->lock);
	name = ondemand_find_name(ondemand, text, w->now_ms, &none);
	if (name) {
		name->is_new = is_final;
		if (is_final)
			name->state = status < 300 ? NAME_ALLOWED : NAME_REFUSED;
		name->until_ms = w->now_ms + (!is_final                     ? RETRY_MS
					      : name->state == NAME_ALLOWED ? AGAIN_MS
									    : KEEP_MS);
	}
	ondemand->failure.n = is_final || status < 0 ? 0 : ondemand->failure.n + 1;
	ondemand->failure.status = status;
	(void)jaco_str_copy(ondemand->failure.name, sizeof(ondemand->failure.name), text);
	pthread_mutex_unlock(&ondemand->lock);
	(void)!write(ondemand->fd, &one, sizeof(one)); /* if full, a wake-up is pending */
}

/* --- queries --- */

static struct query *ondemand_query_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct query, part);
}

static void ondemand_query_end(struct part *part)
{
	if (part_is_over(part))
		return;
	probe_cancel(&ondemand_query_of(part)->probe);
	part_end(part);
}

static void ondemand_query_fini(struct part *part)
{
	jaco_free(ondemand_query_of(part));
}

static void ondemand_on_answer(struct probe *probe, int status)
{
	struct query *query = JACO_CONTAINER_OF(probe, struct query, probe);

	ondemand_store_answer(query->part.worker, query->name, status);
	ondemand_query_end(&query->part);
}

static void ondemand_on_timeout(struct part *part)
{
	ondemand_on_answer(&ondemand_query_of(part)->probe, 0);
}

static const struct part_kind query_kind = {
	.end = ondemand_query_end, .fini = ondemand_query_fini, .on_time = ondemand_on_timeout};

/* The application may have been stopped as idle; this query counts as a request and wakes it. */
static void ondemand_wake_service(const struct route_table *table, const char *service)
{
	for (uint32_t i = 0; i < table->n_routes; i++)
		if (table->routes[i]->sleep == ROUTE_ASLEEP &&
		    strcmp(table->routes[i]->service, service) == 0)
			queue_note_use(table->routes[i]->queue);
	for (uint32_t i = 0; i < table->n_l4; i++)
		if (table->l4[i].sleep == ROUTE_ASLEEP &&
		    strcmp(table->l4[i].service, service) == 0)
			queue_note_use(table->l4[i].queue);
}

static void ondemand_query_begin(struct worker *w, const struct route *route, const char *name)
{
	struct query *query;
	uint32_t at;

	if (!route->n_ask_targets) {
		ondemand_wake_service(w->table, route->ask_service);
		ondemand_store_answer(w, name, -1);
		return;
	}
	at = (uint32_t)(jaco_prng_next(&w->prng) % route->n_ask_targets);
	query = jaco_alloc(sizeof(*query));
	part_begin(&query->part, w, &query_kind);
	(void)jaco_str_copy(query->name, sizeof(query->name), name);
	(void)jaco_str_format(query->path, sizeof(query->path), "%s?domain=%s", route->ask_path,
			      name);
	query->probe = (struct probe){.on_status = ondemand_on_answer,
				      .host = "localhost",
				      .path = query->path,
				      .server_name = route->ask_https ? "" : NULL,
				      .h2c = route->ask_h2c,
				      .send_proxy = route->ask_send_proxy};
	part_time(&query->part, ANSWER_MS);
	probe_start(&query->probe, w->hold->upstreams[route->ask_targets[at]]);
}

/* All clients share the cache, so one client must not fill it. */
static bool ondemand_is_within_rate(const struct jaco_netmatch_ip *client, int64_t now_ms)
{
	static const struct route names = {.rate_name = "*ask",
					   .rate = {.burst = 60, .one_us = 1000000}};

	return !client || throttle_take(&names, client, now_ms);
}

bool ondemand_want(struct worker *w, const char *name, const struct jaco_netmatch_ip *client)
{
	const struct route *route = route_find_ask(w->table);
	struct name *known, *place;
	bool is_wanted, is_asked = false;

	if (!route || (!route->n_ask_targets && !route->hold_ms) ||
	    jaco_name_check_domain(name, false, NULL) < 0)
		return false;
	pthread_mutex_lock(&w->ondemand->lock);
	known = ondemand_find_name(w->ondemand, name, w->now_ms, &place);
	if (!known && place &&
	    (strcmp(place->text, name) == 0 || ondemand_is_within_rate(client, w->now_ms))) {
		*place = (struct name){.until_ms = w->now_ms + ANSWER_MS + RETRY_MS};
		(void)jaco_str_copy(place->text, sizeof(place->text), name);
		is_asked = true;
	}
	is_wanted = known ? known->state != NAME_REFUSED : is_asked;
	pthread_mutex_unlock(&w->ondemand->lock);
	if (is_asked)
		ondemand_query_begin(w, route, name);
	return is_wanted;
}

/* --- answers for the control thread --- */

int ondemand_fd(const struct ondemand *ondemand)
{
	return ondemand->fd;
}

struct ondemand_failure ondemand_get_failure(struct ondemand *ondemand)
{
	struct ondemand_failure failure;

	pthread_mutex_lock(&ondemand->lock);
	failure = ondemand->failure;
	pthread_mutex_unlock(&ondemand->lock);
	return failure;
}

bool ondemand_take(struct ondemand *ondemand, struct ondemand_answer *out)
{
	struct name *found = NULL;

	pthread_mutex_lock(&ondemand->lock);
	for (size_t i = 0; i < ONDEMAND_NAMES && !found; i++)
		if (ondemand->names[i].is_new)
			found = &ondemand->names[i];
	if (found) {
		found->is_new = false;
		out->is_allowed = found->state == NAME_ALLOWED;
		(void)jaco_str_copy(out->name, sizeof(out->name), found->text);
	}
	pthread_mutex_unlock(&ondemand->lock);
	return found != NULL;
}
