/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/inspect/top.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

#define NAME_MAX_BYTES 1100
#define BUCKETS_MAX    40

struct disk {
	const char *path;
	double used, left, used_inodes, left_inodes;
};

struct node {
	const char *name;
	double cpu_s, cpus, memory, used, running, finishing;
	const char *silent[16];
	size_t n_silent;
	struct disk disks[16];
	size_t n_disks;
};

struct replica {
	const char *id, *node;
	double cpu_s, memory;
	double seen_s; /* sample time on the node's own clock */
};

struct route { /* per node */
	const char *name;
	double requests, failures, sent, waiting;
	double failed; /* as `jaco status` defines it; failures has only 5xx */
	double bounds[BUCKETS_MAX], counts[BUCKETS_MAX]; /* cumulative */
	size_t n_buckets;
};

/* --- parsing --- */

/* Copy the value of label @name to @out; false if it is missing. */
static bool top_parse_label(const char *labels, const char *name, char *out, size_t bytes)
{
	size_t n = strlen(name), used = 0;
	const char *at = labels;

	while (at && !(strncmp(at + 1, name, n) == 0 && strncmp(at + 1 + n, "=\"", 2) == 0))
		at = strchr(at + 1, ',');
	if (!at)
		return false;
	for (at += n + 3; *at && *at != '"' && used + 1 < bytes; at++) {
		if (*at == '\\' && at[1])
			at++;
		out[used++] = *at;
	}
	out[used] = '\0';
	return true;
}

static void *top_get_entry(struct top_scrape *scrape, struct jaco_strmap *map, const char *key,
			   size_t bytes)
{
	void *found = jaco_strmap_find(map, key);

	if (found)
		return found;
	found = jaco_arena_alloc(&scrape->arena, bytes);
	jaco_strmap_put(map, jaco_arena_strdup(&scrape->arena, key), found);
	return found;
}

static void top_parse_disk(struct top_scrape *scrape, struct node *node, const char *name,
			   const char *labels, double value)
{
	char path[JACO_PLACE_MAX + 1];
	struct disk *disk;

	if (!top_parse_label(labels, "path", path, sizeof(path)) || !(value >= 0 && value < 9e18))
		return;
	disk = JACO_FIND(node->disks, node->n_disks, .path, path);
	if (!disk && node->n_disks == JACO_ARRAY_SIZE(node->disks))
		return;
	if (!disk) {
		disk = &node->disks[node->n_disks++];
		disk->path = jaco_arena_strdup(&scrape->arena, path);
	}
	if (jaco_str_eq(name, "jaco_runtimed_disk_used_bytes"))
		disk->used = value;
	else if (jaco_str_eq(name, "jaco_runtimed_disk_free_bytes"))
		disk->left = value;
	else if (jaco_str_eq(name, "jaco_runtimed_disk_used_inodes"))
		disk->used_inodes = value;
	else if (jaco_str_eq(name, "jaco_runtimed_disk_free_inodes"))
		disk->left_inodes = value;
}

static void top_parse_node(struct top_scrape *scrape, const char *host, const char *name,
			   const char *labels, double value)
{
	struct node *node = top_get_entry(scrape, &scrape->nodes, host, sizeof(*node));
	char label[64];

	if (!node->name)
		node->name = jaco_arena_strdup(&scrape->arena, host);
	if (jaco_str_eq(name, "jaco_runtimed_node_cpu_seconds_total"))
		node->cpu_s = value;
	else if (jaco_str_eq(name, "jaco_runtimed_node_cpus"))
		node->cpus = value;
	else if (jaco_str_eq(name, "jaco_runtimed_node_memory_bytes"))
		node->memory = value;
	else if (jaco_str_eq(name, "jaco_runtimed_node_memory_used_bytes"))
		node->used = value;
	else if (jaco_str_starts(name, "jaco_runtimed_disk_"))
		top_parse_disk(scrape, node, name, labels, value);
	else if (jaco_str_eq(name, "jaco_runtimed_replicas") &&
		 top_parse_label(labels, "state", label, sizeof(label)) &&
		 jaco_str_eq(label, "running"))
		node->running = value;
	else if (jaco_str_eq(name, "jaco_proxyd_finishing_connections"))
		node->finishing = value;
	else if (jaco_str_eq(name, "jaco_raftd_daemon_up") && value == 0 &&
		 node->n_silent < JACO_ARRAY_SIZE(node->silent) &&
		 top_parse_label(labels, "daemon", label, sizeof(label)))
		node->silent[node->n_silent++] = jaco_arena_strdup(&scrape->arena, label);
}

static void top_parse_replica(struct top_scrape *scrape, const char *host, const char *name,
			      const char *labels, double value)
{
	struct replica *replica;
	char id[JACO_REPLICA_ID_MAX + 1], key[JACO_REPLICA_ID_MAX + JACO_HOST_MAX + 64], gen[16];

	if (!top_parse_label(labels, "replica", id, sizeof(id)) ||
	    !top_parse_label(labels, "generation", gen, sizeof(gen)))
		return;
	(void)jaco_str_format(key, sizeof(key), "%s@%s.%s", id, host, gen);
	replica = top_get_entry(scrape, &scrape->replicas, key, sizeof(*replica));
	if (!replica->id) {
		replica->id = jaco_arena_strdup(&scrape->arena, id);
		replica->node = jaco_arena_strdup(&scrape->arena, host);
	}
	if (jaco_str_eq(name, "jaco_runtimed_replica_cpu_seconds_total"))
		replica->cpu_s = value;
	else if (jaco_str_eq(name, "jaco_runtimed_replica_seen_seconds"))
		replica->seen_s = value;
	else if (jaco_str_eq(name, "jaco_runtimed_replica_memory_bytes"))
		replica->memory = value;
}

static void top_parse_bucket(struct route *route, const char *labels, double value)
{
	char text[32];
	double bound;
	size_t i = 0;

	if (!top_parse_label(labels, "le", text, sizeof(text)))
		return;
	bound = strtod(text, NULL); /* also parses "+Inf" */
	while (i < route->n_buckets && route->bounds[i] < bound)
		i++;
	if (i == BUCKETS_MAX)
		return;
	if (i == route->n_buckets) /* buckets arrive in ascending order */
		route->bounds[route->n_buckets++] = bound;
	route->counts[i] += value;
}

static void top_parse_route(struct top_scrape *scrape, const char *host, const char *name,
			    const char *labels, double value)
{
	char key[NAME_MAX_BYTES + JACO_HOST_MAX + 1], domain[300], path[800], class[8];
	struct route *route;
	size_t n;

	if (!top_parse_label(labels, "domain", domain, sizeof(domain)) ||
	    !top_parse_label(labels, "path", path, sizeof(path)))
		return;
	n = strlen(path);
	if (n && path[n - 1] == '/')
		path[n - 1] = '\0';
	(void)jaco_str_format(key, sizeof(key), "%s%s %s", domain, path, host);
	route = top_get_entry(scrape, &scrape->routes, key, sizeof(*route));
	if (!route->name)
		route->name = jaco_arena_printf(&scrape->arena, "%s%s", domain, path);
	if (jaco_str_eq(name, "jaco_proxyd_request_duration_seconds_bucket")) {
		top_parse_bucket(route, labels, value);
	} else if (jaco_str_eq(name, "jaco_proxyd_response_bytes_total")) {
		route->sent += value;
	} else if (jaco_str_eq(name, "jaco_proxyd_requests_waiting")) {
		route->waiting += value;
	} else if (jaco_str_eq(name, "jaco_proxyd_requests_failed_total")) {
		route->failed = value;
	} else if (jaco_str_eq(name, "jaco_proxyd_requests_total")) {
		route->requests += value;
		if (top_parse_label(labels, "class", class, sizeof(class)) && class[0] == '5')
			route->failures += value;
	}
}

/* Parse "name{labels} value"; modifies @line. */
static void top_parse_line(struct top_scrape *scrape, const char *host, char *line)
{
	char *labels = strchr(line, '{');
	char *value = strrchr(line, ' ');

	if (*line == '#' || !value)
		return;
	*value++ = '\0';
	if (labels) { /* shift the labels right, over the '}', to terminate the name */
		size_t n = strlen(labels);

		labels[n - 1] = '\0';
		memmove(labels + 1, labels, n);
		*labels++ = '\0';
	}
	if (jaco_str_starts(line, "jaco_runtimed_replica_"))
		top_parse_replica(scrape, host, line, labels, strtod(value, NULL));
	else if (jaco_str_starts(line, "jaco_runtimed_") || jaco_str_starts(line, "jaco_raftd_") ||
		 jaco_str_starts(line, "jaco_proxyd_finishing_"))
		top_parse_node(scrape, host, line, labels, strtod(value, NULL));
	else if (jaco_str_starts(line, "jaco_proxyd_re") && labels)
		top_parse_route(scrape, host, line, labels, strtod(value, NULL));
}

void top_parse(struct top_scrape *scrape, const char *node, const char *text)
{
	for (const char *at = text; *at;) {
		size_t n = strcspn(at, "\n");
		char line[2048];

		if (jaco_str_format(line, sizeof(line) - 1, "%.*s", (int)n, at))
			top_parse_line(scrape, node, line);
		at += n + (at[n] == '\n');
	}
}

void top_on_metrics(void *ctx, const void *event)
{
	const struct wire_node_metrics *metrics = event;

	top_parse(ctx, metrics->host, metrics->text);
}

void top_scrape_fini(struct top_scrape *scrape)
{
	jaco_strmap_fini(&scrape->nodes);
	jaco_strmap_fini(&scrape->replicas);
	jaco_strmap_fini(&scrape->routes);
	jaco_arena_fini(&scrape->arena);
	*scrape = (struct top_scrape){.at_ms = 0};
}

/* --- rates between two scrapes --- */

/* A counter that decreased was reset by a restart, so its whole value is new. */
static double counter_increase(double before, double now)
{
	return now >= before ? now - before : now;
}

static uint32_t top_permille(double amount)
{
	return amount > 0 && isfinite(amount) ? (uint32_t)JACO_MIN(amount * 1000 + 0.5, 4e9) : 0;
}

static int top_compare_names(const void *a, const void *b)
{
	const struct wire_top_replica *x = a, *y = b;

	return strcmp(x->replica, y->replica);
}

static int top_compare_cpu(const void *a, const void *b)
{
	const struct wire_top_replica *x = a, *y = b;

	if (x->cpu_permille != y->cpu_permille)
		return x->cpu_permille < y->cpu_permille ? 1 : -1;
	return top_compare_names(a, b);
}

static int top_compare_memory(const void *a, const void *b)
{
	const struct wire_top_replica *x = a, *y = b;

	if (x->memory_bytes != y->memory_bytes)
		return x->memory_bytes < y->memory_bytes ? 1 : -1;
	return top_compare_names(a, b);
}

void top_sort(struct wire_top_report *report, enum top_order order)
{
	int (*const compare[])(const void *, const void *) = {top_compare_memory, top_compare_cpu,
							      top_compare_names};

	if (report->replicas.n)
		qsort(report->replicas.v, report->replicas.n, sizeof(*report->replicas.v),
		      compare[order]);
}

static int top_compare_routes(const void *a, const void *b)
{
	const struct wire_top_route *x = a, *y = b;

	if (x->requests_per_1000s != y->requests_per_1000s)
		return x->requests_per_1000s < y->requests_per_1000s ? 1 : -1;
	return strcmp(x->route, y->route);
}

static struct wire_top_node top_node_row(const struct node *now, const struct node *before,
					 double seconds)
{
	struct wire_top_node out = {.node = now->name,
				    .silent = {(const char **)now->silent, now->n_silent}};

	JACO_SET(&out, top_node, replicas, (uint32_t)now->running);
	if (now->finishing > 0)
		JACO_SET(&out, top_node, finishing, (uint32_t)now->finishing);
	if (now->cpus) {
		JACO_SET(&out, top_node, cpus, (uint32_t)now->cpus);
		JACO_SET(&out, top_node, memory_bytes, (uint64_t)now->memory);
		JACO_SET(&out, top_node, memory_used_bytes, (uint64_t)now->used);
	}
	if (now->cpus && before)
		JACO_SET(&out, top_node, cpu_permille,
			 JACO_MIN(top_permille(counter_increase(before->cpu_s, now->cpu_s) /
					       seconds / now->cpus),
				  1000U)); /* the two clocks differ a little */
	return out;
}

static void top_add_disks(struct wire_top_report *report, const struct node *node,
			  struct jaco_arena *arena)
{
	for (size_t i = 0; i < node->n_disks; i++) {
		const struct disk *disk = &node->disks[i];
		struct wire_node_disk row = {
			.node = node->name,
			.path = disk->path,
			.used_bytes = (uint64_t)disk->used,
			.free_bytes = (uint64_t)disk->left,
			.used_permille =
				top_permille(disk->used / JACO_MAX(disk->used + disk->left, 1.0))};

		if (disk->used_inodes > 0)
			JACO_SET(&row, node_disk, inodes_permille,
				 top_permille(disk->used_inodes /
					      (disk->used_inodes + disk->left_inodes)));
		*JACO_ARENA_APPEND(arena, report->disks.v, report->disks.n) = row;
	}
}

/* The latency in microseconds that @share of the requests did not exceed; 0 if there were none. */
static uint32_t top_quantile(const struct route *sum, double share)
{
	double total = sum->n_buckets ? sum->counts[sum->n_buckets - 1] : 0;

	for (size_t i = 0; total > 0 && i < sum->n_buckets; i++) {
		double bound =
			isfinite(sum->bounds[i]) || i == 0 ? sum->bounds[i] : sum->bounds[i - 1];

		if (sum->counts[i] >= total * share)
			return (uint32_t)JACO_MIN(bound * 1e6, 4e9);
	}
	return 0;
}

/* Add one node's increase between the two scrapes to @sum. */
static void top_add_route(struct route *sum, const struct route *before, const struct route *now)
{
	sum->requests += counter_increase(before->requests, now->requests);
	sum->failures += counter_increase(before->failures, now->failures);
	sum->failed += counter_increase(before->failed, now->failed);
	sum->sent += counter_increase(before->sent, now->sent);
	sum->waiting += now->waiting;
	for (size_t i = 0; i < now->n_buckets; i++) {
		sum->bounds[i] = now->bounds[i];
		sum->counts[i] += counter_increase(before->counts[i], now->counts[i]);
	}
	sum->n_buckets = JACO_MAX(sum->n_buckets, now->n_buckets);
}

/* Sum by route name.  Skip series missing from @before: they count from the daemon's start. */
static void top_sum_routes(const struct top_scrape *before, const struct top_scrape *now,
			   struct jaco_arena *arena, struct jaco_strmap *sums)
{
	for (size_t i = 0; i < now->routes.n_slots; i++) {
		const struct route *is = now->routes.slots[i].value, *was;
		struct route *sum;

		if (!now->routes.slots[i].key)
			continue;
		sum = jaco_strmap_find(sums, is->name);
		if (!sum) {
			sum = jaco_arena_alloc(arena, sizeof(*sum));
			*sum = (struct route){.name = is->name};
			jaco_strmap_put(sums, is->name, sum);
		}
		was = jaco_strmap_find(&before->routes, now->routes.slots[i].key);
		if (was)
			top_add_route(sum, was, is);
	}
}

static struct wire_top_route top_route_row(const struct route *sum, double seconds)
{
	struct wire_top_route out = {.route = sum->name,
				     .requests_per_1000s = top_permille(sum->requests / seconds),
				     .failures_per_1000s = top_permille(sum->failures / seconds)};
	uint32_t slow = top_quantile(sum, 0.99);

	JACO_SET(&out, top_route, sent_bytes, (uint64_t)(sum->sent / seconds));
	JACO_SET(&out, top_route, waiting, (uint32_t)sum->waiting);
	if (slow) {
		JACO_SET(&out, top_route, median_us, top_quantile(sum, 0.5));
		JACO_SET(&out, top_route, slow_us, slow);
	}
	return out;
}

/* A busy node reports the sample from the previous scrape, which may be old.  So use the interval
 * between the node's own sample times. */
static void top_set_replica_cpu(struct wire_top_replica *row, const struct replica *was,
				const struct replica *is, double seconds)
{
	if (was->seen_s > 0 && is->seen_s > 0)
		seconds = is->seen_s - was->seen_s;
	if (seconds > 0)
		JACO_SET(row, top_replica, cpu_permille,
			 top_permille(counter_increase(was->cpu_s, is->cpu_s) / seconds));
}

struct wire_top_report top_report(const struct top_scrape *before, const struct top_scrape *now,
				  struct jaco_arena *arena)
{
	double seconds = (double)JACO_MAX(now->at_ms - before->at_ms, 1) / 1000;
	jaco_auto(jaco_strmap) struct jaco_strmap sums = JACO_STRMAP_INIT;
	struct wire_top_report out = {.has = 0};

	top_sum_routes(before, now, arena, &sums);
	out.nodes.v = jaco_arena_alloc_n(arena, now->nodes.n + 1, sizeof(*out.nodes.v));
	out.replicas.v = jaco_arena_alloc_n(arena, now->replicas.n + 1, sizeof(*out.replicas.v));
	out.routes.v = jaco_arena_alloc_n(arena, sums.n + 1, sizeof(*out.routes.v));
	for (size_t i = 0; i < now->nodes.n_slots; i++)
		if (now->nodes.slots[i].key)
			out.nodes.v[out.nodes.n++] = top_node_row(
				now->nodes.slots[i].value,
				jaco_strmap_find(&before->nodes, now->nodes.slots[i].key), seconds);
	for (size_t i = 0; i < now->replicas.n_slots; i++) {
		const struct replica *is = now->replicas.slots[i].value, *was;
		struct wire_top_replica *row = &out.replicas.v[out.replicas.n];

		if (!now->replicas.slots[i].key)
			continue;
		was = jaco_strmap_find(&before->replicas, now->replicas.slots[i].key);
		*row = (struct wire_top_replica){.replica = is->id, .node = is->node};
		JACO_SET(row, top_replica, memory_bytes, (uint64_t)is->memory);
		if (was)
			top_set_replica_cpu(row, was, is, seconds);
		out.replicas.n++;
	}
	for (size_t i = 0; i < sums.n_slots; i++)
		if (sums.slots[i].key)
			out.routes.v[out.routes.n++] = top_route_row(sums.slots[i].value, seconds);
	JACO_SORT(out.nodes.v, out.nodes.n, node);
	for (size_t i = 0; i < out.nodes.n; i++)
		top_add_disks(&out, jaco_strmap_find(&now->nodes, out.nodes.v[i].node), arena);
	top_sort(&out, TOP_BY_MEMORY);
	qsort(out.routes.v, out.routes.n, sizeof(*out.routes.v), top_compare_routes);
	return out;
}

static bool top_node_has_reported(const struct top_scrape *scrape, const char *host)
{
	const struct node *node = jaco_strmap_find(&scrape->nodes, host);

	return node && !node->n_silent;
}

/* Sum the increase since @before or, if that is NULL, since the ingress started. */
static struct route top_sum_named_routes(const struct top_scrape *before,
					 const struct top_scrape *now,
					 const struct jaco_strings *names)
{
	static const struct route none;
	struct route sum = {.name = NULL};

	for (size_t i = 0; i < now->routes.n_slots; i++) {
		const struct route *is = now->routes.slots[i].value, *was = NULL;

		if (!now->routes.slots[i].key || !jaco_strings_has(names, is->name))
			continue;
		if (before)
			was = jaco_strmap_find(&before->routes, now->routes.slots[i].key);
		if (before && !was &&
		    !top_node_has_reported(before, strrchr(now->routes.slots[i].key, ' ') + 1))
			continue; /* no baseline for this node */
		top_add_route(&sum, was ? was : &none, is);
	}
	return sum;
}

struct wire_traffic top_traffic(const struct top_scrape *before, const struct top_scrape *now,
				const struct jaco_strings *names)
{
	struct route during = top_sum_named_routes(before, now, names);
	struct route earlier = top_sum_named_routes(NULL, before, names);
	struct wire_traffic out = {.requests = (uint64_t)JACO_MAX(during.requests, during.failed),
				   .failures = (uint64_t)during.failed,
				   .waiting = (uint32_t)during.waiting};

	if (during.requests > 0)
		JACO_SET(&out, traffic, slow_us, top_quantile(&during, 0.95));
	if (earlier.requests > 0)
		JACO_SET(&out, traffic, slow_before_us, top_quantile(&earlier, 0.95));
	return out;
}
