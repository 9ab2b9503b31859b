/* SPDX-License-Identifier: Apache-2.0
 *
 * decisions.c - prints what admission decides, on a cluster that is only a view.  Input:
 *
 *     node NAME            a live member of this version
 *     put KEY JSON         any other record or report
 *     tag NODE JSON        the pin that NODE has under a tag; the node "registry" answers pulls
 *     jaco.yaml:           the indented lines that follow are that file; also compose.yaml:
 *     apply [JSON]         JSON: further fields of the request
 *     caller WHO           root, or a token without privileges: * or its deployment
 *     password TEXT        from now on nodes are asked, and each database accepts only this
 *     storage              from now on there is one for backups
 *     rollback N [discard]
 *     switch ID NODE       the upgrade ID has converted its data on NODE
 *
 * The records of each decision enter the view, and a minute passes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/deployd/admission/admission.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/release.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/print.h"

#define START_MS UINT64_C(1767225600000) /* 2026-01-01 */

static struct {
	struct jaco_arena arena;
	struct jaco_view view;
	struct jaco_config config;
	struct api_facts facts;
	struct jaco_buf jaco, compose;
	const char *deployment; /* of the last apply */
	const char *token;      /* its deployment, or "*"; NULL: the caller is root */
	const char *password;
	struct wire_pin *tags;
	size_t n_tags;
	struct jaco_err err;
} world;

static void must(int rc)
{
	if (rc >= 0)
		return;
	(void)fprintf(stderr, "%s\n", world.err.text);
	exit(1);
}

static void put_record(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;

	must(jaco_pack(&raw, desc, msg, &world.err));
	must(jaco_view_put(&world.view, key, ++world.view.revision, raw.data, raw.n, &world.err));
}

static void *read_json(const struct jaco_desc *desc, json_t *json)
{
	void *msg = jaco_arena_alloc(&world.arena, desc->size);

	must(json ? jaco_json_to_msg(desc, json, &world.arena, msg, &world.err)
		  : jaco_err_set(&world.err, JACO_PARSE_FAILED, "not JSON"));
	json_decref(json);
	return msg;
}

static void put_json(const char *key, const char *text)
{
	const struct jaco_desc *desc = jaco_keyspace_find(key)->desc;

	put_record(key, desc, read_json(desc, json_loads(text, 0, NULL)));
}

static void add_node(const char *host)
{
	struct jaco_arena *arena = &world.arena;

	put_record(jaco_keys_node(arena, host), &wire_node_desc,
		   &(struct wire_node){.host = host,
				       .raft_id = world.view.revision + 1,
				       .knows = JACO_RELEASE_LEVEL});
	put_json(jaco_arena_printf(arena, "/obs/node/%s/liveness", host), "{\"state\": \"alive\"}");
	put_json(jaco_arena_printf(arena, "/obs/node/%s/engine", host), "{\"state\": \"ready\"}");
	put_json(jaco_arena_printf(arena, "/obs/node/%s/volumes", host), "{}");
}

static void put_tag(const char *node, const char *text)
{
	json_t *json = json_loads(text, 0, NULL);
	struct wire_pin *pin;

	(void)json_object_set_new(json, "service", json_string(""));
	pin = read_json(&wire_pin_desc, json);
	pin->node = node;
	for (size_t i = 0; i < world.n_tags; i++)
		if (jaco_str_eq(world.tags[i].node, node) &&
		    jaco_str_eq(world.tags[i].image, pin->image))
			world.tags[i] = world.tags[--world.n_tags];
	*JACO_ARENA_APPEND(&world.arena, world.tags, world.n_tags) = *pin;
}

static void answer_tag(struct admission_tag *tag)
{
	tag->problem = "manifest unknown";
	for (size_t i = 0; i < world.n_tags; i++) {
		struct wire_pin *pin = &world.tags[i];

		if (!jaco_str_eq(pin->image, tag->image))
			continue;
		if (!jaco_str_eq(pin->node, "registry"))
			*JACO_ARENA_APPEND(&world.arena, tag->rows, tag->n_rows) =
				(struct wire_image_row){.node = pin->node, .pin = pin};
		else if (tag->puller)
			tag->pulled = pin;
	}
}

static void answer_look(struct admission_look *look)
{
	struct wire_database_state *state = jaco_arena_alloc(&world.arena, sizeof(*state));
	const struct wire_database_query *query = look->req;

	if (look->method != &wire_runtimed_database_check)
		return;
	state->accepted = jaco_str_eq(query->password, world.password);
	state->refused = !state->accepted;
	*JACO_ARENA_APPEND(&world.arena, look->rows, look->n_rows) = state;
}

static void print_plan(const struct wire_applied *plan)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_t *json = jaco_json_from_msg(&wire_applied_desc, plan);

	(void)json_object_del(json, "plan"); /* a hash, which any new key of the model changes */
	(void)json_object_del(json, "store_revision");
	jaco_yaml_from_json(&text, json);
	printf("%s", jaco_buf_str(&text));
	json_decref(json);
}

static void commit_change(const struct txn_op *op)
{
	const char *key = jaco_arena_strndup(&world.arena, (const char *)op->key.data, op->key.n);
	struct jaco_view *view = &world.view;

	printf("  %s %s\n", op->kind == TXN_PUT ? "put" : "delete", key);
	if (op->kind == TXN_PUT)
		must(jaco_view_put(view, key, view->revision, op->value.data, op->value.n,
				   &world.err));
	if (op->kind == TXN_DELETE)
		jaco_view_remove(view, key);
	while (op->kind == TXN_DELETE_PREFIX && jaco_view_count(view, key) > 0)
		jaco_view_remove(view, view->v[jaco_view_lower(view, key)]->key);
}

static void decide(const struct wire_apply *req, const struct deploy_cause *cause)
{
	struct jaco_call caller = {.arena = &world.arena,
				   .role = ROLE_ADMIN,
				   .identity = "local:root",
				   .allow_privileged = !world.token};
	struct wire_strs scope = {.v = &world.token, .n = 1}, networks = {.n = 0};
	struct admission_looks looks = {.n = 0};
	struct admission_request request = {
		.files = documents_parse(req->jaco, req->compose, &world.arena),
		.options = req,
		.cause = cause,
		.caller = &caller,
		.tags = &(struct admission_tags){.n = 0},
		.looks = world.password ? &looks : NULL};
	struct draft txn = {.arena = &world.arena};
	struct jaco_err refusal = JACO_ERR_INIT;
	struct wire_applied plan;
	int rc;

	if (world.token && !jaco_str_eq(world.token, "*")) {
		caller.scope = &scope;
		caller.networks = &networks;
	}
	world.deployment = request.files.deployment;
	world.facts.now_ms += 60000;
	while ((rc = admission_decide(&request, &world.facts, &plan, &txn, &refusal)) ==
	       ADMISSION_INQUIRE) {
		for (size_t i = 0; i < request.tags->n; i++)
			answer_tag(&request.tags->v[i]);
		while (looks.n_answered < looks.n)
			answer_look(&looks.v[looks.n_answered++]);
		request.tags->is_answered = true;
		request.files = documents_parse(req->jaco, req->compose, &world.arena);
	}
	if (rc < 0) {
		printf("refused, %s: %s\n", jaco_code_name(refusal.code), refusal.text);
		if (jaco_err_get_detail(&refusal, "finding_2"))
			printf("  %s\n", jaco_err_get_detail(&refusal, "finding_2"));
		printf("\n");
		return;
	}
	print_plan(&plan);
	world.view.revision++;
	printf("records:%s\n", txn.txn.n_ops > 0 ? "" : " none");
	for (size_t i = 0; i < txn.txn.n_ops; i++)
		commit_change(&txn.txn.ops[i]);
	printf("\n");
}

static void play_apply(const char *options)
{
	json_t *json = json_loads(options ? options : "{}", 0, NULL);
	struct wire_apply *req;

	(void)json_object_set_new(json, "jaco", json_string(""));
	(void)json_object_set_new(json, "compose", json_string(""));
	req = read_json(&wire_apply_desc, json);
	req->jaco = (struct wire_bin){world.jaco.data, world.jaco.n};
	req->compose = (struct wire_bin){world.compose.data, world.compose.n};
	decide(req, &(struct deploy_cause){.audit = JACO_AUDIT_APPLY, .is_by_user = true});
}

static void play_stored(uint64_t number, struct wire_revision *stored, struct deploy_cause *cause)
{
	must(deploy_read_revision(&world.facts, world.deployment, number, stored, &world.err));
	cause->is_pooled = stored->pooled;
	decide(&(struct wire_apply){.jaco = stored->jaco, .compose = stored->compose}, cause);
}

static void play_rollback(uint64_t number, bool may_discard)
{
	struct wire_rolled_back answer = {.revision = number};
	struct wire_revision restored;

	play_stored(number, &restored,
		    &(struct deploy_cause){.audit = JACO_AUDIT_ROLLBACK,
					   .restored = &restored,
					   .rolled_back = &answer,
					   .may_discard = may_discard});
}

static void play_switch(uint64_t id, const char *node)
{
	const char *key = jaco_operation_key(world.deployment, id, &world.arena);
	const struct jaco_view_entry *entry = jaco_view_entry(&world.view, key);
	struct wire_operation *operation = jaco_view_copy(entry, &world.arena);
	struct wire_revision staged;

	operation->node = node;
	play_stored(JACO_REVISION_STAGED, &staged,
		    &(struct deploy_cause){.audit = JACO_AUDIT_APPLY,
					   .upgrade = operation,
					   .upgrade_revision = entry->revision});
}

/* Returns the file that the indented lines after @line belong to, or NULL. */
static struct jaco_buf *play(char *line)
{
	const char *whole = jaco_arena_strdup(&world.arena, line), *verb = strsep(&line, " ");
	struct jaco_buf *file = jaco_str_eq(verb, "jaco.yaml:")      ? &world.jaco
				: jaco_str_eq(verb, "compose.yaml:") ? &world.compose
								     : NULL;
	const char *first;

	if (file) {
		file->n = 0;
		return file;
	}
	if (!jaco_str_eq(verb, "node") && !jaco_str_eq(verb, "put") && !jaco_str_eq(verb, "tag"))
		printf("> %s\n", whole);
	first = jaco_str_eq(verb, "apply") ? line : strsep(&line, " ");
	if (jaco_str_eq(verb, "node"))
		add_node(first);
	else if (jaco_str_eq(verb, "put"))
		put_json(first, line);
	else if (jaco_str_eq(verb, "tag"))
		put_tag(first, line);
	else if (jaco_str_eq(verb, "apply"))
		play_apply(first);
	else if (jaco_str_eq(verb, "caller"))
		world.token = jaco_str_eq(first, "root") ? NULL : first;
	else if (jaco_str_eq(verb, "password"))
		world.password = first;
	else if (jaco_str_eq(verb, "storage"))
		world.facts.has_storage = true;
	else if (jaco_str_eq(verb, "rollback"))
		play_rollback(strtoull(first, NULL, 10), jaco_str_eq(line, "discard"));
	else if (jaco_str_eq(verb, "switch"))
		play_switch(strtoull(first, NULL, 10), line);
	else
		must(jaco_err_set(&world.err, JACO_PARSE_FAILED, "unknown line: %s", whole));
	return NULL;
}

int main(int argc, char **argv)
{
	static const uint8_t key[JACO_SEAL_KEY_BYTES] = "the key of this cluster";
	jaco_auto(jaco_buf) struct jaco_buf input = JACO_BUF_INIT;
	struct jaco_buf *file = NULL;
	char *rest, *line;

	if (argc != 2 || jaco_fs_read(argv[1], 1 << 20, &input, &world.err) < 0)
		return 1;
	jaco_config_init(&world.config);
	world.facts = (struct api_facts){.view = &world.view,
					 .arena = &world.arena,
					 .config = &world.config,
					 .seal_key = key,
					 .host = "n1",
					 .now_ms = START_MS,
					 .descriptors = 65536};
	rest = jaco_arena_strdup(&world.arena, jaco_buf_str(&input));
	while ((line = strsep(&rest, "\n")))
		if (file && jaco_str_starts(line, "  "))
			jaco_buf_printf(file, "%s\n", line + 2);
		else if (*line && *line != '#')
			file = play(line);
	return 0;
}
