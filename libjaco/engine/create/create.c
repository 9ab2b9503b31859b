/* SPDX-License-Identifier: Apache-2.0
 *
 * create.c - the tables of compose keys put together, and the rows that tell what runs: image,
 * command, environment, identity, labels, health.  Each row's function sets what its keys mean and
 * nothing when they were not written, so that images and engines keep their own defaults. */
#include "libjaco/engine/create/create.h"

#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/create/row.h"
#include "libjaco/engine/json_out.h"

#define NS_PER_MS     1000000
#define STOP_GRACE_MS 10000 /* as Docker has it */

static void put_argv(json_t *root, const char *key, const struct jaco_argv *argv)
{
	struct jaco_strings strings = {.items = argv->items, .n = argv->n};

	if (argv->is_set)
		json_object_set_new(root, key, json_out_strings(&strings));
}

/* What the engine takes as it is written. */
static void put_as_written(struct create_out *o)
{
	const struct jaco_service *service = o->service;

	json_out_str(o->root, "Image", o->in->image_name ? o->in->image_name : service->image);
	put_argv(o->root, "Cmd", &service->command);
	put_argv(o->root, "Entrypoint", &service->entrypoint);
	/* Podman takes an empty list for an absent one, and runs the image's entry point. */
	if (service->entrypoint.is_set && !service->entrypoint.n && o->in->engine->is_podman)
		json_object_set_new(o->root, "Entrypoint", json_pack("[s]", ""));
	json_out_str(o->root, "User", service->user);
	json_out_str(o->root, "WorkingDir", service->working_dir);
	json_out_str(o->root, "Domainname", service->domainname);
	json_out_str(o->root, "StopSignal", service->stop_signal);
	if (service->tty)
		json_object_set_new(o->root, "Tty", json_true());
	if (service->init != JACO_TRI_UNSET)
		json_object_set_new(o->host, "Init", json_boolean(service->init == JACO_TRI_TRUE));
}

static void put_environment(struct create_out *o)
{
	const struct jaco_pairs *env = &o->service->environment;
	json_t *list;

	if (env->n + o->service->environment_unset.n == 0)
		return;
	list = json_out_strings(
		&o->service->environment_unset); /* a bare name takes the image's away */
	for (size_t i = 0; i < env->n; i++)
		json_array_append_new(
			list, json_sprintf("%s=%s", env->items[i].key, env->items[i].value));
	json_object_set_new(o->root, "Env", list);
}

/* Without hostname: the replica id, where it is one host name label (RFC 1123 section 2.1). */
static void put_hostname(struct create_out *o)
{
	const char *name = o->service->hostname ? o->service->hostname : o->in->replica_id;

	if (jaco_str_eq(o->service->uts, "host") || /* an engine refuses both */
	    o->service->network_mode == JACO_NETMODE_SERVICE)
		return;
	if (!o->service->hostname) {
		if (o->service->network_mode == JACO_NETMODE_HOST)
			return; /* the engine takes that of the node */
		if (strlen(name) > JACO_NAME_MAX)
			return;
		for (const char *p = name; *p; p++)
			if (!jaco_ascii_is_alnum(*p) && *p != '-')
				return;
	}
	json_out_str(o->root, "Hostname", name);
}

static void put_labels(struct create_out *o)
{
	json_t *labels = json_out_pairs(&o->service->labels);

	json_out_str(labels, "jaco.cluster_id", o->in->cluster_id);
	json_out_str(labels, "jaco.deployment", o->in->deployment);
	json_out_str(labels, "jaco.service", o->service->name);
	json_out_str(labels, "jaco.replica_id", o->in->replica_id);
	json_out_str(labels, "jaco.replica_index", o->in->replica_index);
	json_out_str(labels, "jaco.spec_hash", o->in->spec_hash);
	json_object_set_new(labels, "jaco.revision",
			    json_sprintf("%llu", (unsigned long long)o->in->revision));
	if (o->in->epoch)
		json_object_set_new(labels, "jaco.epoch",
				    json_sprintf("%llu", (unsigned long long)o->in->epoch));
	json_object_set_new(labels, "jaco.generation",
			    json_sprintf("%llu", (unsigned long long)o->in->generation));
	json_object_set_new(o->root, "Labels", labels);
}

static void put_annotations(struct create_out *o)
{
	if (engine_has_api(o->in->engine, JACO_API_ANNOTATIONS) || o->in->engine->is_podman)
		json_out_set_pairs(o->host, "Annotations", &o->service->annotations);
}

static void put_stdin_open(struct create_out *o)
{
	if (o->service->stdin_open)
		json_object_set_new(o->root, "OpenStdin", json_true());
	if (o->in->is_once)
		json_object_update_new(o->root, json_pack("{s:b, s:b, s:b, s:b}", "StdinOnce", true,
							  "AttachStdin", true, "AttachStdout", true,
							  "AttachStderr", true));
}

static void put_stop_grace_period(struct create_out *o)
{
	struct jaco_opt_i64 grace = o->service->stop_grace_ms;

	if (!grace.is_set && o->in->engine->is_podman) /* which would kill it at once */
		grace = (struct jaco_opt_i64){.is_set = true, .value = STOP_GRACE_MS};
	if (grace.is_set)
		json_object_set_new(o->root, "StopTimeout",
				    json_integer((grace.value + 999) / 1000));
}

static void put_expose(struct create_out *o)
{
	const struct jaco_service *service = o->service;
	json_t *ports;
	char key[32];

	if (service->n_expose + service->n_ports == 0)
		return;
	ports = json_object();
	for (size_t i = 0; i < service->n_expose; i++) {
		jaco_str_format(key, sizeof(key), "%u/tcp", service->expose[i]);
		json_object_set_new(ports, key, json_object());
	}
	for (size_t i = 0; i < service->n_ports; i++) {
		jaco_str_format(key, sizeof(key), "%u/%s", service->ports[i].target,
				jaco_proto_name(service->ports[i].proto));
		if (!service->ports[i].more) /* the engine would list each port of a range */
			json_object_set_new(ports, key, json_object());
	}
	json_object_set_new(o->root, "ExposedPorts", ports);
}

static json_t *health_test(const char *kind, const struct jaco_strings *words)
{
	json_t *test = json_out_strings(words);

	json_array_insert_new(test, 0, json_string(kind));
	return test;
}

static void set_ns(json_t *object, const char *key, struct jaco_opt_i64 ms)
{
	if (ms.is_set)
		json_object_set_new(object, key, json_integer(ms.value * NS_PER_MS));
}

/* health: {cmd: ...} of the overlay wins over compose's healthcheck; the engine runs both. */
static void put_overlay_command(struct create_out *o)
{
	const struct jaco_probe *probe = &o->service->probe;
	json_t *check = json_object();

	json_object_set_new(check, "Test", health_test("CMD", &probe->command));
	json_object_set_new(check, "Interval", json_integer(probe->interval_ms * NS_PER_MS));
	json_object_set_new(check, "Timeout", json_integer(probe->timeout_ms * NS_PER_MS));
	json_object_set_new(check, "Retries", json_integer(probe->retries));
	json_object_set_new(o->root, "Healthcheck", check);
}

static void put_healthcheck(struct create_out *o)
{
	const struct jaco_healthcheck *health = &o->service->healthcheck;
	json_t *check;

	if (o->service->probe.kind == JACO_PROBE_CMD) {
		put_overlay_command(o);
		return;
	}
	if (!health->is_set)
		return;
	check = json_object();
	switch (health->kind) {
	case JACO_HEALTHCHECK_INHERIT:
		break;
	case JACO_HEALTHCHECK_DISABLED:
		json_object_set_new(check, "Test", json_pack("[s]", "NONE"));
		break;
	case JACO_HEALTHCHECK_CMD:
		json_object_set_new(check, "Test", health_test("CMD", &health->test));
		break;
	case JACO_HEALTHCHECK_SHELL:
		json_object_set_new(check, "Test", health_test("CMD-SHELL", &health->test));
		break;
	}
	set_ns(check, "Interval", health->interval_ms);
	set_ns(check, "Timeout", health->timeout_ms);
	set_ns(check, "StartPeriod", health->start_period_ms);
	if (engine_has_api(o->in->engine, JACO_API_START_INTERVAL))
		set_ns(check, "StartInterval", health->start_interval_ms);
	json_out_set_i64(check, "Retries", health->retries);
	json_object_set_new(o->root, "Healthcheck", check);
}

static const struct create_row process_rows[] = {
	{"image", put_as_written},
	{"command", NULL},
	{"entrypoint", NULL},
	{"environment", put_environment},
	{"user", NULL},
	{"working_dir", NULL},
	{"hostname", put_hostname},
	{"domainname", NULL},
	{"labels", put_labels},
	{"annotations", put_annotations},
	{"tty", NULL},
	{"stdin_open", put_stdin_open},
	{"stop_signal", NULL},
	{"stop_grace_period", put_stop_grace_period},
	{"init", NULL},
	{"expose", put_expose},
	{"ports", NULL},
	{"healthcheck", put_healthcheck},
	{NULL, NULL},
};

static const struct create_row *const tables[] = {process_rows, create_files_rows,
						  create_rights_rows, create_limits_rows,
						  create_network_rows};

int create_container_json(const struct create_input *in, bool is_pretty, struct jaco_buf *out,
			  struct jaco_err *err)
{
	struct create_out o = {.in = in,
			       .service = in->service,
			       .root = json_object(),
			       .host = json_object(),
			       .err = err};

	for (size_t t = 0; t < JACO_ARRAY_SIZE(tables); t++)
		for (const struct create_row *row = tables[t]; row->key; row++)
			if (row->put)
				row->put(&o);
	/* The engine must never restart behind our back: back-off and budget are ours. */
	json_object_set_new(o.host, "RestartPolicy", json_pack("{s:s}", "Name", "no"));
	json_object_set_new(o.root, "HostConfig", o.host);
	if (!o.failed)
		json_out_dump(o.root, is_pretty, out);
	json_decref(o.root);
	return o.failed ? -(int)err->code : 0;
}

const char *const *create_keys(void)
{
	static const char *keys[CREATE_KEYS_MAX + 1];
	size_t n = 0;

	for (size_t t = 0; t < JACO_ARRAY_SIZE(tables); t++)
		for (const struct create_row *row = tables[t]; row->key; row++) {
			JACO_ASSERT(n < CREATE_KEYS_MAX);
			keys[n++] = row->key;
		}
	return keys;
}
