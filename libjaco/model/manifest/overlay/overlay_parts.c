/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay_parts.c - reads the lists and health checks of services, routes and jobs in jaco.yaml. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/overlay/overlay.h"
#include "libjaco/model/netmatch.h"

/* A mapping gets its own error: users write one because the compose file does. */
bool jaco_overlay_is_list(struct jaco_read *read, const struct jaco_yaml_node *node)
{
	if (node->kind != JACO_YAML_MAP || node->n == 0)
		return jaco_read_is_seq(read, node);
	return jaco_read_error(read, node->pos,
			       jaco_arena_printf(read->arena,
						 "write \"- name: %.63s\" and the rest below name",
						 node->entries[0].key),
			       "a list is needed here, not a mapping");
}

int jaco_overlay_choose(struct jaco_read *read, const struct jaco_yaml_node *node,
			const struct jaco_enum *words, const char *remedy)
{
	const char *text = NULL;
	int word;

	if (!jaco_read_text(read, node, &text) || !text)
		return -1;
	word = jaco_enum_find(words, text);
	if (word < 0)
		jaco_read_error(read, node->pos, remedy, "\"%.60s\" is not supported", text);
	return word;
}

struct probe_form {
	struct jaco_probe *probe;
	const char *http, *path;
	struct jaco_opt_i64 interval, timeout, retries;
	bool restart;
};

static void probe_fill_expect(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_probe *probe = ((struct probe_form *)out)->probe;
	const char *dash;
	char first[8];
	uint64_t low;
	uint64_t high;

	if (!jaco_read_is_scalar(read, node))
		return;
	dash = strchr(node->text, '-');
	(void)jaco_str_copy(first, sizeof(first), node->text);
	if (dash && (size_t)(dash - node->text) < sizeof(first))
		first[dash - node->text] = '\0';
	if (!jaco_str_to_u64(first, 599, &low) ||
	    !jaco_str_to_u64(dash ? dash + 1 : node->text, 599, &high) || low < 100 || high < low) {
		jaco_read_error(read, node->pos, "write 200 or 200-399",
				"\"%.40s\" is not a range of HTTP statuses", node->text);
		return;
	}
	probe->expect_min = (uint16_t)low;
	probe->expect_max = (uint16_t)high;
}

static void probe_fill_http(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct probe_form *form = out;

	form->probe->kind = JACO_PROBE_HTTP;
	if (!jaco_read_text(read, node, &form->probe->path))
		return;
	if (!form->probe->path || *form->probe->path != '/' ||
	    strpbrk(form->probe->path, " \r\n\t"))
		jaco_read_error(read, node->pos, "write a path such as /up",
				"\"%.60s\" is not a path",
				form->probe->path ? form->probe->path : "");
}

static void probe_fill_tcp(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct probe_form *form = out;

	form->probe->kind = JACO_PROBE_TCP;
	(void)jaco_read_port(read, node, &form->probe->port);
}

static void probe_fill_cmd(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct probe_form *form = out;
	struct jaco_argv argv = {0};

	form->probe->kind = JACO_PROBE_CMD;
	if (!jaco_read_argv(read, node, &argv))
		return;
	if (argv.n == 0)
		jaco_read_error(read, node->pos, "write [\"program\", \"argument\"]",
				"the command is empty");
	form->probe->command = (struct jaco_strings){.items = argv.items, .n = argv.n};
}

static void probe_fill_port(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	(void)jaco_read_port(read, node, &((struct probe_form *)out)->probe->port);
}

static const struct jaco_key_row service_probe_rows[] = {
	{"cmd", JACO_HONOURED, probe_fill_cmd},
	{"expect", JACO_HONOURED, probe_fill_expect},
	{"http", JACO_HONOURED, probe_fill_http},
	{"interval", JACO_HONOURED, jaco_fill_duration, offsetof(struct probe_form, interval)},
	{"port", JACO_HONOURED, probe_fill_port},
	{"restart", JACO_HONOURED, jaco_fill_bool, offsetof(struct probe_form, restart)},
	{"retries", JACO_HONOURED, jaco_fill_i64, offsetof(struct probe_form, retries)},
	{"tcp", JACO_HONOURED, probe_fill_tcp},
	{"timeout", JACO_HONOURED, jaco_fill_duration, offsetof(struct probe_form, timeout)},
	{NULL},
};

static const struct jaco_key_row route_probe_rows[] = {
	{"expect", JACO_HONOURED, probe_fill_expect},
	{"interval", JACO_HONOURED, jaco_fill_duration, offsetof(struct probe_form, interval)},
	{"path", JACO_HONOURED, probe_fill_http},
	{"retries", JACO_HONOURED, jaco_fill_i64, offsetof(struct probe_form, retries)},
	{"timeout", JACO_HONOURED, jaco_fill_duration, offsetof(struct probe_form, timeout)},
	{NULL},
};

void jaco_overlay_read_probe(struct jaco_read *read, const struct jaco_yaml_node *node,
			     bool is_route, struct jaco_probe *probe)
{
	struct probe_form form = {.probe = probe, .restart = true};
	bool is_check;
	int n_kinds = 0;

	*probe = (struct jaco_probe){.expect_min = 200, .expect_max = 399};
	if (!jaco_read_is_map(read, node))
		return;
	jaco_read_rows(read, node, is_route ? route_probe_rows : service_probe_rows, &form,
		       "health");
	n_kinds = (jaco_yaml_get(node, "http") != NULL) + (jaco_yaml_get(node, "tcp") != NULL) +
		  (jaco_yaml_get(node, "cmd") != NULL) + (jaco_yaml_get(node, "path") != NULL);
	probe->is_left_running = !form.restart;
	probe->is_restarted = form.restart && jaco_yaml_get(node, "restart");
	probe->is_written = true;
	is_check = is_route || node->n != 1 || !jaco_yaml_get(node, "restart");
	if (is_check && n_kinds != 1)
		jaco_read_error(read, node->pos,
				is_route ? "add path: /up"
					 : "write one of http: /up, tcp: 8080, cmd: [...]",
				"health needs exactly one kind of check");
	probe->interval_ms = form.interval.is_set ? form.interval.value : 2000;
	probe->timeout_ms = form.timeout.is_set ? form.timeout.value : 5000;
	if (form.retries.is_set && form.retries.value < 1)
		jaco_read_mistake(read, node->pos, "write 1 or more, or leave it out",
				  "retries is the number of consecutive failures: %lld is too low",
				  (long long)form.retries.value);
	probe->retries = form.retries.is_set && form.retries.value > 0
				 ? (uint32_t)JACO_MIN(form.retries.value, 1000)
				 : 3;
	if (probe->interval_ms < 100 || probe->timeout_ms < 1)
		jaco_read_error(read, node->pos, NULL,
				"the interval must be at least 100ms and the timeout at least 1ms");
}

void jaco_overlay_fill_clients(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_strings *allow = out;

	if (!jaco_read_strings(read, node, allow))
		return;
	for (size_t i = 0; i < allow->n; i++) {
		char text[JACO_NETMATCH_TEXT_BYTES];
		struct jaco_netmatch net;
		struct jaco_err err;

		if (jaco_netmatch_parse(allow->items[i], &net, &err) < 0) {
			jaco_read_error(read,
					node->kind == JACO_YAML_SEQ ? node->entries[i].value->pos
								    : node->pos,
					NULL, "%s", err.text);
			continue;
		}
		jaco_netmatch_render(text, &net);
		allow->items[i] = jaco_arena_strdup(read->arena, text);
	}
}
