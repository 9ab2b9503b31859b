/* SPDX-License-Identifier: Apache-2.0
 *
 * story - plays a scheduling story: lines change the world, `plan` prints what schedd would write
 * and writes it, so that the next `plan` sees it.
 *
 *   now 10s                                 set or advance (+5s) the clock
 *   node n1 intent=draining labels=disk=ssd,zone=a arch=amd64 cpu=2000 unreachable no-engine ...
 *   drop node n1
 *   service shop/web replicas=3 hash=a revision=1 stop-first ...
 *   service shop/tidy schedule=0_3_*_*_* overlap=wait retries=1 timeout=1m missed=skip asked=1
 *   drop service shop/web                   or: drop rollout shop/web, as restart and apply do
 *   drop replica shop-web-0
 *   observed shop-web-0 1 n1 running [code message]
 *   observed all running                    every desired generation runs
 *   keeps-data shop-web-0 1                 it has volumes that nobody named
 *   no-check shop-web-0 1                   it is healthy as soon as it runs
 *   failures shop-web-0 1 2                 it has ended twice by itself
 *   restarts shop-web-0 1 2                 its node has restarted it twice
 *   exit-code shop-web-0 1 3                its last exit status
 *   fence shop-web-0 1 60s                  its node knows of that
 *   listens shop-web-0 1 127.0.0.1:80       its node has found that
 *   gone shop-web-0 1                       its engine is away, and no process of it is left
 *   content shop-web-0 1 x                  it runs image x
 *   requests shop-web-0 1 ok=5 failed=3 for=10s    the failures lasted that long, until now;
 *                                           or: recovered waiting hung closed=80 status=503
 *                                           one-client never-served: who failed, and which pages
 *                                           missing=4 takes=2s udp=53 bounces=53
 *   requests shop-web-0 1 unchecked         the ingress has yet to connect to its port
 *   acks shop-web-0 missing=1 in_flight=2 uses=1
 *   delete shop                             or: delete shop born=4, and it is applied again at once
 *   stop shop                               or: start shop
 *   used shop/web 10s                       its last request; without a time: it has one now
 *   wake shop/web                           a request waits for it
 *   history shop/tidy                       the runs of a job
 *   refuse shop 2 why                       raftd will not take that revision back
 *   plan */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "daemons/schedd/place/rebalance.h"
#include "daemons/schedd/plan.h"
#include "libjaco/base/limits.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "tests/golden/placement/scene.h"
#include "tests/golden/placement/words.h"

static void do_node(char *name, char **save)
{
	struct world_node *node = world_node(&scene.world, name);

	if (!node) {
		node = &scene.nodes[scene.world.n_nodes++];
		*node = (struct world_node){.name = jaco_arena_strdup(&scene.store, name),
					    .arch = "amd64",
					    .drain_code = "",
					    .drain_message = "",
					    .drain_limit_ms = JACO_DRAIN_LIMIT_MS,
					    .has_isolation = true,
					    .has_engine = true,
					    .is_reachable = true};
	}
	words_node(node, save);
}

static void do_service(char *name, char **save)
{
	const char *deployment, *service_name;
	struct world_service *service;

	words_name(name, &deployment, &service_name);
	service = (struct world_service *)world_service(&scene.world, deployment, service_name);
	if (!service) {
		service = &scene.services[scene.world.n_services++];
		*service = (struct world_service){.deployment = deployment,
						  .name = service_name,
						  .revision = 1,
						  .spec_hash = "a",
						  .image = "img",
						  .platform = "",
						  .replicas = 1,
						  .parallel = 1,
						  .timeout = {60000, true},
						  .drain_ms = 10000,
						  .monitor_ms = 5000};
		service->previous_revision = 0;
	}
	if (service->is_asleep) /* its record has changed */
		service->is_asleep = service->is_stopped = false;
	words_service(service, save);
}

static void do_drop(char **save)
{
	const char *what = strtok_r(NULL, " ", save), *name = strtok_r(NULL, " ", save);
	const char *deployment, *service_name;

	if (strcmp(what, "node") == 0) {
		const struct world_node *node = world_node(&scene.world, name);

		if (node) /* as clock_correct_world() does */
			scene.world.connected_ms = node->is_reachable ? scene.world.now_ms
								      : node->unreachable_since_ms;
		SCENE_DROP(scene.nodes, scene.world.n_nodes, world_node(&scene.world, name));
		return;
	}
	if (strcmp(what, "replica") == 0) {
		SCENE_DROP(scene.replicas, scene.world.n_replicas, scene_replica(name));
		return;
	}
	words_name(name, &deployment, &service_name);
	if (strcmp(what, "rollout") == 0) {
		SCENE_DROP(scene.rollouts, scene.world.n_rollouts,
			   (struct world_rollout *)world_rollout(&scene.world, deployment,
								 service_name));
		return;
	}
	SCENE_DROP(scene.services, scene.world.n_services,
		   (struct world_service *)world_service(&scene.world, deployment, service_name));
}

static enum jaco_replica_state parse_state(const char *word)
{
	int state = jaco_enum_find(&jaco_replica_state_enum, word);

	if (state < 0)
		words_die("state", word);
	return (enum jaco_replica_state)state;
}

static void observe(const char *id, uint64_t generation, const char *host, const char *state,
		    const char *code, const char *message)
{
	struct world_observed *o =
		(struct world_observed *)world_observed(&scene.world, id, generation);

	if (!o) {
		o = &scene.observed[scene.world.n_observed++];
		o->state = JACO_REPLICA_END;
		/* The simulated cluster has nodes that can inspect data. */
		o->look = (struct world_look){.is_final = true, .has_failed = true};
	}
	if (o->state != parse_state(state))
		o->since_ms = scene.world.now_ms;
	o->id = jaco_arena_strdup(&scene.store, id);
	o->generation = generation;
	o->host = jaco_arena_strdup(&scene.store, host);
	o->state = parse_state(state);
	o->code = jaco_arena_strdup(&scene.store, code ? code : "");
	o->message = jaco_arena_strdup(&scene.store, message ? message : "");
	world_sort(&scene.world, &scene.store);
}

static void do_observed(char **save)
{
	const char *id = strtok_r(NULL, " ", save), *generation = strtok_r(NULL, " ", save);
	const char *host, *state, *code;

	if (strcmp(id, "all") == 0) {
		for (size_t i = 0; i < scene.world.n_replicas; i++)
			if (scene.replicas[i].now.generation)
				observe(scene.replicas[i].id, scene.replicas[i].now.generation,
					scene.replicas[i].now.host, generation, NULL, NULL);
		return;
	}
	host = strtok_r(NULL, " ", save);
	state = strtok_r(NULL, " ", save);
	code = strtok_r(NULL, " ", save);
	observe(id, words_number(generation), host, state, code, strtok_r(NULL, "", save));
}

static struct world_observed *get_observed(char **save)
{
	const char *id = strtok_r(NULL, " ", save);
	const struct world_observed *o =
		world_observed(&scene.world, id, words_number(strtok_r(NULL, " ", save)));

	if (!o)
		words_die("replica", id);
	return (struct world_observed *)o;
}

static void do_keeps_data(char **save)
{
	get_observed(save)->keeps_data = true;
}

static void do_no_check(char **save)
{
	get_observed(save)->has_no_check = true;
}

static void do_failures(char **save)
{
	struct world_observed *o = get_observed(save);

	o->failures = (unsigned)words_number(strtok_r(NULL, " ", save));
}

static void do_exit_code(char **save)
{
	struct world_observed *o = get_observed(save);

	o->exit_code = (int)words_number(strtok_r(NULL, " ", save));
}

static void do_restarts(char **save)
{
	struct world_observed *o = get_observed(save);

	o->restarts = (unsigned)words_number(strtok_r(NULL, " ", save));
}

static void do_listens(char **save)
{
	struct world_observed *o = get_observed(save);

	const char *address = jaco_arena_strdup(&scene.store, strtok_r(NULL, " ", save));

	o->listeners = jaco_arena_memdup(&scene.store, &address, sizeof(address));
	o->n_listeners = 1;
}

static void do_gone(char **save)
{
	get_observed(save)->is_gone = true;
}

static void do_fence(char **save)
{
	struct world_observed *o = get_observed(save);

	o->fence_ms = words_duration(strtok_r(NULL, " ", save));
}

static void do_content(char **save)
{
	struct world_observed *o = get_observed(save);
	const char *content = strtok_r(NULL, " ", save);

	o->content = jaco_arena_strdup(&scene.store, content);
}

static void do_requests(char **save)
{
	struct world_observed *o = get_observed(save);

	o->requests = words_requests(save);
}

static void do_acks(char **save)
{
	const char *id = strtok_r(NULL, " ", save);

	for (char *word; (word = strtok_r(NULL, " ", save));) {
		char *value = strchr(word, '=');

		*value++ = '\0';
		for (size_t i = 0; i < scene.world.n_replicas; i++) {
			if (strcmp(scene.replicas[i].id, id) != 0)
				continue;
			if (strcmp(word, "missing") == 0)
				scene.replicas[i].acks_missing = (unsigned)words_number(value);
			else if (strcmp(word, "in_flight") == 0)
				scene.replicas[i].in_flight = (unsigned)words_number(value);
			else
				scene.replicas[i].uses_missing = (unsigned)words_number(value);
		}
	}
}

static void do_delete(char **save)
{
	const char *name = jaco_arena_strdup(&scene.store, strtok_r(NULL, " ", save));
	char *born = strtok_r(NULL, " ", save);

	for (size_t i = 0; i < scene.world.n_services; i++) {
		if (strcmp(scene.services[i].deployment, name) != 0)
			continue;
		scene.services[i].is_deleted = !born;
		if (born)
			scene.services[i].revision = scene.services[i].born =
				words_number(strchr(born, '=') + 1);
	}
	for (size_t i = scene.world.n_counters; born && i-- > 0;) /* as raftd does */
		if (strcmp(scene.counters[i].deployment, name) == 0)
			scene.counters[i] = scene.counters[--scene.world.n_counters];
	for (size_t i = 0; born && i < scene.n_homes; i++)
		if (strcmp(scene.homes[i].deployment, name) == 0)
			scene.homes[i].node = NULL;
	scene.world.n_deleted = !born;
	scene.deleted[0] = name;
}

static void do_stop(const char *name, bool is_stopped)
{
	for (size_t i = 0; i < scene.world.n_services; i++)
		if (strcmp(scene.services[i].deployment, name) == 0) {
			scene.services[i].is_stopped = is_stopped;
			scene.services[i].is_asleep = false; /* its record has changed */
		}
}

static void do_plan(void)
{
	struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_buf buf = JACO_BUF_INIT;
	struct plan plan;

	scene_locate_data(&arena);
	plan_make(&plan, &scene.world, &arena);
	plan_render(&plan, &buf);
	printf("t=%" PRId64 "ms%s\n%s", scene.world.now_ms, plan.n ? "" : " nothing to do",
	       jaco_buf_str(&buf));
	for (size_t i = 0; i < plan.n; i++)
		scene_write(&plan.ops[i]);
	jaco_buf_fini(&buf);
	jaco_arena_fini(&arena);
}

static void do_rebalance(void)
{
	struct jaco_arena arena = JACO_ARENA_INIT;
	size_t n;
	struct rebalance_move *moves = rebalance_find(&scene.world, &arena, &n);

	printf("rebalance%s\n", n ? "" : ": nothing");
	for (size_t i = 0; i < n; i++) {
		printf("%s goes from %s to %s\n", moves[i].replica->id, moves[i].replica->now.host,
		       moves[i].to);
		scene_replica(moves[i].replica->id)->moves = true;
	}
	jaco_arena_fini(&arena);
}

static void do_history(const char *name)
{
	const char *deployment, *service_name;
	const struct world_cron *cron;

	words_name(name, &deployment, &service_name);
	cron = world_cron(&scene.world, deployment, service_name);
	if (!cron)
		words_die("job", name);
	printf("history of %s:", name);
	for (size_t i = 0; i < cron->n_runs; i++)
		printf(" %s:%s", cron->runs[i].replica,
		       jaco_enum_word(&jaco_run_state_enum, (int)cron->runs[i].state));
	printf("\n");
}

static void do_use(const char *name, char **save)
{
	const char *deployment, *service_name, *when = strtok_r(NULL, " ", save);

	words_name(name, &deployment, &service_name);
	((struct world_service *)world_service(&scene.world, deployment, service_name))->used_ms =
		when ? words_duration(when) : 0;
}

static void do_wake(const char *name)
{
	struct world_sleep awake = {.since_ms = 0};

	words_name(name, &awake.deployment, &awake.service);
	scene_sleep(&awake);
}

static void play(char *line)
{
	char *save = NULL, *verb = strtok_r(line, " ", &save);

	if (!verb || verb[0] == '#')
		return;
	if (strcmp(verb, "now") == 0) {
		char *when = strtok_r(NULL, " ", &save);

		scene.world.now_ms = when[0] == '+' ? scene.world.now_ms + words_duration(when + 1)
						    : words_duration(when);
	} else if (strcmp(verb, "reschedule_after") == 0) {
		scene.world.reschedule_after_ms = words_duration(strtok_r(NULL, " ", &save));
	} else if (strcmp(verb, "refuse") == 0) {
		jaco_str_copy(scene.world.refusal.deployment,
			      sizeof(scene.world.refusal.deployment), strtok_r(NULL, " ", &save));
		scene.world.refusal.revision = words_number(strtok_r(NULL, " ", &save));
		jaco_str_copy(scene.world.refusal.why, sizeof(scene.world.refusal.why), save);
	} else if (strcmp(verb, "node") == 0) {
		do_node(strtok_r(NULL, " ", &save), &save);
	} else if (strcmp(verb, "service") == 0) {
		do_service(strtok_r(NULL, " ", &save), &save);
	} else if (strcmp(verb, "stop") == 0 || strcmp(verb, "start") == 0) {
		do_stop(strtok_r(NULL, " ", &save), strcmp(verb, "stop") == 0);
	} else if (strcmp(verb, "delete") == 0) {
		do_delete(&save);
	} else if (strcmp(verb, "drop") == 0) {
		do_drop(&save);
	} else if (strcmp(verb, "observed") == 0) {
		do_observed(&save);
	} else if (strcmp(verb, "keeps-data") == 0) {
		do_keeps_data(&save);
	} else if (strcmp(verb, "no-check") == 0) {
		do_no_check(&save);
	} else if (strcmp(verb, "failures") == 0) {
		do_failures(&save);
	} else if (strcmp(verb, "exit-code") == 0) {
		do_exit_code(&save);
	} else if (strcmp(verb, "restarts") == 0) {
		do_restarts(&save);
	} else if (strcmp(verb, "listens") == 0) {
		do_listens(&save);
	} else if (strcmp(verb, "gone") == 0) {
		do_gone(&save);
	} else if (strcmp(verb, "fence") == 0) {
		do_fence(&save);
	} else if (strcmp(verb, "content") == 0) {
		do_content(&save);
	} else if (strcmp(verb, "requests") == 0) {
		do_requests(&save);
	} else if (strcmp(verb, "acks") == 0) {
		do_acks(&save);
	} else if (strcmp(verb, "plan") == 0) {
		do_plan();
	} else if (strcmp(verb, "rebalance") == 0) {
		do_rebalance();
	} else if (strcmp(verb, "used") == 0) {
		do_use(strtok_r(NULL, " ", &save), &save);
	} else if (strcmp(verb, "wake") == 0) {
		do_wake(strtok_r(NULL, " ", &save));
	} else if (strcmp(verb, "history") == 0) {
		do_history(strtok_r(NULL, " ", &save));
	} else {
		words_die("unknown verb", verb);
	}
	world_sort(&scene.world, &scene.store);
}

int main(int argc, char **argv)
{
	FILE *file = argc == 2 ? fopen(argv[1], "re") : NULL;
	char line[4096];

	if (!file)
		words_die("usage", "story FILE");
	scene_begin();
	while (fgets(line, sizeof(line), file)) {
		line[strcspn(line, "\n")] = '\0';
		play(line);
	}
	fclose(file);
	jaco_arena_fini(&scene.store);
	return 0;
}
