/* SPDX-License-Identifier: Apache-2.0
 *
 * json.c - parses the engine's JSON for containers, networks and errors. */
#include "libjaco/engine/json.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_cursor.h"
#include "libjaco/model/cidr.h"
#include "libjaco/model/manifest/data/mounts.h"

/* A decimal label; absent is 0. */
static uint64_t parse_number_label(const struct json_cursor *labels, const char *label)
{
	char text[32];
	uint64_t value = 0;

	json_cursor_name(labels, label, text, sizeof(text));
	if (text[0] && !jaco_str_to_u64(text, UINT64_MAX, &value))
		json_cursor_fail(labels, label, "is not a number");
	return value;
}

static void parse_labels(const struct json_cursor *labels, struct engine_labels *out)
{
	json_cursor_name(labels, "jaco.cluster_id", out->cluster_id, sizeof(out->cluster_id));
	json_cursor_name(labels, "jaco.deployment", out->deployment, sizeof(out->deployment));
	json_cursor_name(labels, "jaco.service", out->service, sizeof(out->service));
	json_cursor_name(labels, "jaco.replica_id", out->replica_id, sizeof(out->replica_id));
	json_cursor_name(labels, "jaco.spec_hash", out->spec_hash, sizeof(out->spec_hash));
	out->revision = parse_number_label(labels, "jaco.revision");
	out->epoch = parse_number_label(labels, "jaco.epoch");
	out->generation = parse_number_label(labels, "jaco.generation");
}

static enum engine_container_state parse_state_name(const struct json_cursor *at, const char *text)
{
	static const struct {
		const char *text;
		enum engine_container_state state;
	} names[] = {
		{"created", ENGINE_CREATED},     {"configured", ENGINE_CREATED},
		{"initialized", ENGINE_CREATED}, {"running", ENGINE_RUNNING},
		{"paused", ENGINE_PAUSED},       {"restarting", ENGINE_RESTARTING},
		{"removing", ENGINE_REMOVING},   {"stopping", ENGINE_RUNNING},
		{"exited", ENGINE_EXITED},       {"stopped", ENGINE_EXITED},
		{"dead", ENGINE_DEAD},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (jaco_str_eq(names[i].text, text))
			return names[i].state;
	json_cursor_fail(at, "State", "is not a known state");
	return ENGINE_DEAD;
}

static void parse_attachments(const struct json_cursor *settings, struct engine_container *out)
{
	struct json_cursor networks = json_cursor_enter(settings, "Networks");
	const char *name;
	json_t *value;

	json_object_foreach((json_t *)networks.object, name, value)
	{
		struct json_cursor net = {
			.object = value, .where = "Networks", .err = settings->err};
		struct engine_attachment *a;
		char text[JACO_ADDR_MAX];

		if (out->n_networks == ENGINE_NETWORKS_MAX || !json_is_object(value)) {
			json_cursor_fail(settings, "Networks",
					 "is too long or contains non-objects");
			return;
		}
		a = &out->networks[out->n_networks];
		if (!jaco_str_copy(a->network, sizeof(a->network), name)) {
			json_cursor_fail(settings, "Networks", "contains a name that is too long");
			return;
		}
		json_cursor_name(&net, "IPAddress", text, sizeof(text));
		if (text[0] && !jaco_ipv4_parse(text, &a->address))
			json_cursor_fail(&net, "IPAddress", "is not an IPv4 address");
		json_cursor_name(&net, "GlobalIPv6Address", a->address6, sizeof(a->address6));
		if (a->address6[0] && !jaco_ipv6_is(a->address6))
			json_cursor_fail(&net, "GlobalIPv6Address", "is not an IPv6 address");
		out->n_networks++;
	}
}

static void parse_listed_container(const struct json_cursor *at, struct engine_container *out)
{
	struct json_cursor labels = json_cursor_enter(at, "Labels");
	struct json_cursor settings = json_cursor_enter(at, "NetworkSettings");
	const json_t *names = json_cursor_array(at, "Names");
	const char *name = json_string_value(json_array_get(names, 0));
	char state[JACO_NAME_MAX + 1];

	json_cursor_name(at, "Id", out->id, sizeof(out->id));
	json_cursor_text(at, "Image", out->image, sizeof(out->image));
	json_cursor_name(at, "ImageID", out->image_id, sizeof(out->image_id));
	if (name && !jaco_str_copy(out->name, sizeof(out->name), name + (*name == '/')))
		json_cursor_fail(at, "Names", "is too long");
	json_cursor_name(at, "State", state, sizeof(state));
	out->state = parse_state_name(at, state);
	parse_labels(&labels, &out->labels);
	parse_attachments(&settings, out);
	if (!out->id[0])
		json_cursor_fail(at, "Id", "is missing");
}

/* Whether the entry has our cluster's label.  Check this first, so that a malformed container of
 * another owner cannot fail the listing. */
static bool has_cluster_label(const json_t *entry, const char *member, const char *cluster_id)
{
	const json_t *labels = json_object_get(entry, member);

	return jaco_str_eq(json_string_value(json_object_get(labels, "jaco.cluster_id")),
			   cluster_id);
}

int engine_json_container_list(const char *data, size_t n, const char *cluster_id,
			       void (*on_container)(void *ctx, const struct engine_container *c),
			       void *ctx, struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_list(data, n, err);
	size_t i, count = 0;
	json_t *entry;

	if (!root)
		return -JACO_DOCKER_ERROR;
	json_array_foreach(root, i, entry)
	{
		struct json_cursor at = {.object = entry, .where = "", .err = err};
		struct engine_container container = {0};

		if (!has_cluster_label(entry, "Labels", cluster_id))
			continue;
		if (++count > ENGINE_CONTAINERS_MAX)
			return jaco_err_set(err, JACO_DOCKER_ERROR,
					    "engine lists more than %d JACO containers",
					    ENGINE_CONTAINERS_MAX);
		parse_listed_container(&at, &container);
		if (!json_cursor_is_ok(&at))
			return -(int)err->code;
		on_container(ctx, &container);
	}
	return 0;
}

static int clamp_to_int(int64_t value)
{
	return value < INT_MIN ? INT_MIN : value > INT_MAX ? INT_MAX : (int)value;
}

/* The engine reports its own timeout as status -1.  Many commands give up earlier. */
static bool parse_is_check_late(const struct json_cursor *check, const char *output)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct json_cursor lenient = {.object = check->object, .where = "Log", .err = &ignored};
	int64_t status = json_cursor_int(check, "ExitCode");
	int64_t start_ms = json_cursor_time(&lenient, "Start");

	return status < 0 ||
	       (status > 0 && (strstr(output, "timed out") ||
			       (start_ms && json_cursor_time(&lenient, "End") - start_ms >=
						    ENGINE_CHECK_LATE_MS)));
}

static void parse_container_state(const struct json_cursor *state, struct engine_container *out)
{
	struct json_cursor health = json_cursor_enter(state, "Health");
	const json_t *log = json_cursor_array(&health, "Log");
	char text[JACO_NAME_MAX + 1];

	json_cursor_name(state, "Status", text, sizeof(text));
	out->state = parse_state_name(state, text);
	out->exit_code = clamp_to_int(json_cursor_int(state, "ExitCode"));
	out->oom_killed = json_cursor_bool(state, "OOMKilled");
	json_cursor_text(state, "Error", out->error, sizeof(out->error));
	out->started_ms = json_cursor_time(state, "StartedAt");
	out->finished_ms = json_cursor_time(state, "FinishedAt");
	json_cursor_text(&health, "Status", text, sizeof(text));
	out->health = engine_json_health(text);
	if (json_array_size(log) > 0) {
		struct json_cursor last = {.object = json_array_get(log, json_array_size(log) - 1),
					   .where = "Log",
					   .err = state->err};

		/* curl prints a progress table first */
		json_cursor_last_line(&last, "Output", out->health_output,
				      sizeof(out->health_output));
		if (!out->health_output[0] &&
		    json_cursor_int(&last, "ExitCode") != 0) /* e.g. grep -q */
			jaco_str_format(out->health_output, sizeof(out->health_output),
					"the check exited with status %d",
					clamp_to_int(json_cursor_int(&last, "ExitCode")));
		out->is_health_late = parse_is_check_late(&last, out->health_output);
	}
}

/* The source of a local volume is DIRECTORY/NAME/_data. */
static void parse_volume_directory(const json_t *mount, const char *name,
				   struct engine_anonymous *out)
{
	const char *source = json_string_value(json_object_get(mount, "Source"));
	char end[ENGINE_NAME_BYTES + 8];

	if (source && jaco_str_format(end, sizeof(end), "/%s/_data", name) &&
	    jaco_str_ends(source, end) &&
	    !jaco_str_format(out->directory, sizeof(out->directory), "%.*s/",
			     (int)(strlen(source) - strlen(end)), source))
		out->directory[0] = '\0';
}

static void parse_anonymous_volume(const json_t *mount, const char *name,
				   struct engine_container *c)
{
	const char *target = json_string_value(json_object_get(mount, "Destination"));
	const char *id = name + strlen(JACO_REPLICA_VOLUME_PREFIX);
	struct engine_anonymous *out = &c->anonymous;
	size_t n = strlen(c->labels.replica_id);

	c->keeps_data = true;
	if (!out->directory[0] || !target || out->n == JACO_ARRAY_SIZE(out->v) ||
	    strncmp(id, c->labels.replica_id, n) != 0 || id[n] != '.' ||
	    !jaco_str_copy(out->v[out->n].suffix, sizeof(out->v->suffix), id + n + 1))
		return;
	if (!jaco_str_copy(out->v[out->n].target, sizeof(out->v->target), target))
		out->v[out->n].target[0] = '\0';
	out->v[out->n++].is_scratch = jaco_mounts_is_scratch(target);
}

/* Each entry begins with its suffix. */
static int compare_suffixes(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* PostgreSQL 18 declares its home as a volume.  If the data is in another mount below it, only the
 * history of psql is left there, which must not end the replication. */
static void parse_postgres_home(const json_t *mounts, struct engine_container *c)
{
	static const char home[] = "/var/lib/postgresql";
	bool is_data_apart = false;

	for (size_t i = 0; i < json_array_size(mounts); i++) {
		const char *target = json_string_value(
			json_object_get(json_array_get(mounts, i), "Destination"));

		is_data_apart |= target && c->postgres.data[0] &&
				 !jaco_path_is_below(home, target) &&
				 jaco_path_is_below(c->postgres.data, target);
	}
	for (size_t i = 0; is_data_apart && i < c->anonymous.n; i++)
		c->anonymous.v[i].is_scratch |= jaco_str_eq(c->anonymous.v[i].target, home);
}

static void parse_anonymous_volumes(const struct json_cursor *at, struct engine_container *c)
{
	const json_t *mounts = json_cursor_array(at, "Mounts");

	for (size_t i = 0; i < json_array_size(mounts); i++) {
		const json_t *mount = json_array_get(mounts, i);
		const char *name = json_string_value(json_object_get(mount, "Name"));

		if (name)
			parse_volume_directory(mount, name, &c->anonymous);
		if (name && jaco_str_starts(name, JACO_REPLICA_VOLUME_PREFIX))
			parse_anonymous_volume(mount, name, c);
	}
	parse_postgres_home(mounts, c);
	qsort(c->anonymous.v, c->anonymous.n, sizeof(*c->anonymous.v), compare_suffixes);
}

/* "5432/tcp", or "5432" */
static void parse_exposed_ports(const struct json_cursor *config, struct engine_ports *out)
{
	struct json_cursor ports = json_cursor_enter(config, "ExposedPorts");
	const char *key;
	json_t *value;

	json_object_foreach((json_t *)ports.object, key, value)
	{
		size_t n = strcspn(key, "/");
		char number[8];
		uint64_t port;

		(void)jaco_str_format(number, sizeof(number), "%.*s", (int)JACO_MIN(n, 7u), key);
		if (out->n < ENGINE_PORTS_MAX && (!key[n] || jaco_str_eq(key + n, "/tcp")) &&
		    jaco_str_to_u64(number, UINT16_MAX, &port) && port > 0)
			out->v[out->n++] = (uint16_t)port;
	}
}

/* "container:<id>" */
static void parse_shared_namespaces(const struct json_cursor *host, struct engine_container *out)
{
	static const char *const members[ENGINE_SHARE_END] = {
		[ENGINE_SHARE_NETWORK] = "NetworkMode",
		[ENGINE_SHARE_IPC] = "IpcMode",
		[ENGINE_SHARE_PID] = "PidMode",
	};
	static const char other[] = "container:";

	for (size_t i = 0; i < ENGINE_SHARE_END; i++) {
		char mode[ENGINE_NAME_BYTES];

		json_cursor_text(host, members[i], mode, sizeof(mode));
		if (jaco_str_starts(mode, other))
			jaco_str_copy(out->shares[i], sizeof(out->shares[i]), mode + strlen(other));
	}
}

/* @filter and @string may be NULL. */
static void json_filter(const struct engine_filter *filter, const char *deployment, json_t *string)
{
	char *text = filter && filter->edit && json_string_length(string) > 0
			     ? jaco_strdup(json_string_value(string))
			     : NULL;

	if (!text)
		return;
	filter->edit(filter->ctx, deployment, text);
	(void)json_string_set_nocheck(string, text);
	jaco_free(text);
}

static void json_filter_state(const struct engine_filter *filter, const json_t *state,
			      const json_t *labels)
{
	const char *deployment = json_string_value(json_object_get(labels, "jaco.deployment"));
	const json_t *log = json_object_get(json_object_get(state, "Health"), "Log");

	json_filter(filter, deployment, json_object_get(state, "Error"));
	json_filter(filter, deployment,
		    json_object_get(json_array_get(log, json_array_size(log) - 1), "Output"));
}

int engine_json_container(const char *data, size_t n, const struct engine_filter *filter,
			  struct engine_container *out_container, struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_container c = {.is_inspected = true};
	struct json_cursor state, config, labels, settings, host;
	char name[ENGINE_NAME_BYTES + 1];

	state = json_cursor_enter(&at, "State");
	config = json_cursor_enter(&at, "Config");
	labels = json_cursor_enter(&config, "Labels");
	settings = json_cursor_enter(&at, "NetworkSettings");
	host = json_cursor_enter(&at, "HostConfig");
	json_cursor_name(&at, "Id", c.id, sizeof(c.id));
	json_cursor_name(&at, "Name", name, sizeof(name));
	if (!jaco_str_copy(c.name, sizeof(c.name), name + (name[0] == '/')))
		json_cursor_fail(&at, "Name", "is too long");
	json_cursor_name(&at, "Image", c.image_id, sizeof(c.image_id));
	json_cursor_text(&config, "Image", c.image, sizeof(c.image));
	json_filter_state(filter, state.object, labels.object);
	parse_container_state(&state, &c);
	parse_labels(&labels, &c.labels);
	parse_attachments(&settings, &c);
	parse_shared_namespaces(&host, &c);
	parse_exposed_ports(&config, &c.exposed);
	c.pid = clamp_to_int(json_cursor_int(&state, "Pid"));
	c.postgres = engine_json_postgres(config.object);
	parse_anonymous_volumes(&at, &c);
	if (!c.id[0])
		json_cursor_fail(&at, "Id", "is missing");
	if (!json_cursor_is_ok(&at))
		return -(int)err->code;
	*out_container = c;
	return 0;
}

int engine_json_usage(const char *data, size_t n, struct engine_usage *out_usage,
		      struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "stats", .err = err};
	struct json_cursor cpu = json_cursor_enter(&at, "cpu_stats");
	struct json_cursor memory = json_cursor_enter(&at, "memory_stats");
	struct json_cursor time = json_cursor_enter(&cpu, "cpu_usage");
	struct json_cursor kinds = json_cursor_enter(&memory, "stats");
	int64_t used = json_cursor_int(&memory, "usage");
	int64_t cache = json_cursor_int(&kinds, "inactive_file");
	struct engine_usage usage;

	if (!cache) /* cgroup v1 */
		cache = json_cursor_int(&kinds, "total_inactive_file");
	usage.cpu_ns = (uint64_t)json_cursor_int(&time, "total_usage");
	usage.memory_bytes = (uint64_t)used - (used > cache ? (uint64_t)cache : 0);
	if (json_cursor_is_ok(&at))
		*out_usage = usage;
	return jaco_err_pass(err);
}

static void parse_engine_network(const struct json_cursor *at, struct engine_network *out)
{
	struct json_cursor labels = json_cursor_enter(at, "Labels");
	struct json_cursor options = json_cursor_enter(at, "Options");
	struct json_cursor ipam = json_cursor_enter(at, "IPAM");
	struct json_cursor containers = json_cursor_enter(at, "Containers");
	const json_t *configs = json_cursor_array(&ipam, "Config");
	struct json_cursor config = {
		.object = json_array_get(configs, 0), .where = "Config", .err = at->err};
	struct json_cursor config6 = {
		.object = json_array_get(configs, 1), .where = "Config", .err = at->err};
	char text[JACO_NAME_MAX + 1];
	uint64_t mtu = 0;

	json_cursor_name(at, "Name", out->name, sizeof(out->name));
	json_cursor_name(&options, "com.docker.network.bridge.name", out->bridge,
			 sizeof(out->bridge));
	json_cursor_name(&options, "com.docker.network.bridge.enable_ip_masquerade", text,
			 sizeof(text));
	out->has_masquerade = !jaco_str_eq(text, "false");
	json_cursor_name(&options, "com.docker.network.driver.mtu", text, sizeof(text));
	if (!out->bridge[0]) { /* Podman: podman.c says why this is enough */
		json_cursor_name(&labels, ENGINE_PODMAN_BRIDGE, out->bridge, sizeof(out->bridge));
		out->has_masquerade = !out->bridge[0];
		json_cursor_name(&options, "mtu", text, sizeof(text));
	}
	if (text[0] && !jaco_str_to_u64(text, 65535, &mtu))
		json_cursor_fail(&options, "mtu", "is not an MTU");
	out->mtu = (unsigned)mtu;
	json_cursor_name(&config, "Subnet", out->subnet, sizeof(out->subnet));
	json_cursor_name(&config, "Gateway", out->gateway, sizeof(out->gateway));
	json_cursor_name(&config6, "Subnet", out->subnet6, sizeof(out->subnet6));
	json_cursor_name(&labels, "jaco.cluster_id", out->cluster_id, sizeof(out->cluster_id));
	json_cursor_name(&labels, "jaco.deployment", out->deployment, sizeof(out->deployment));
	json_cursor_name(&labels, "jaco.network", out->network, sizeof(out->network));
	out->n_containers = containers.object ? json_object_size(containers.object) : 0;
	if (!out->name[0])
		json_cursor_fail(at, "Name", "is missing");
}

int engine_json_network(const char *data, size_t n, struct engine_network *out_network,
			struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_network net = {0};

	parse_engine_network(&at, &net);
	if (!json_cursor_is_ok(&at))
		return -(int)err->code;
	*out_network = net;
	return 0;
}

int engine_json_network_list(const char *data, size_t n, const char *cluster_id,
			     void (*on_network)(void *ctx, const struct engine_network *net),
			     void *ctx, struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_list(data, n, err);
	json_t *entry;
	size_t i;

	if (!root)
		return -JACO_DOCKER_ERROR;
	json_array_foreach(root, i, entry)
	{
		struct json_cursor at = {.object = entry, .where = "", .err = err};
		struct engine_network net = {0};

		if (!has_cluster_label(entry, "Labels", cluster_id))
			continue;
		parse_engine_network(&at, &net);
		if (!json_cursor_is_ok(&at))
			return -(int)err->code;
		on_network(ctx, &net);
	}
	return 0;
}

int engine_json_id(const char *data, size_t n, char out_id[static ENGINE_ID_BYTES],
		   struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	char id[ENGINE_ID_BYTES];

	json_cursor_name(&at, "Id", id, sizeof(id));
	if (!id[0])
		json_cursor_fail(&at, "Id", "is missing");
	if (!json_cursor_is_ok(&at))
		return -(int)err->code;
	jaco_str_copy(out_id, ENGINE_ID_BYTES, id);
	return 0;
}

/* The engine creates its chains at startup.  After `nft flush ruleset` it rejects every network
 * with a message that gives no fix.  Put the fix first, since the end may be truncated.  fwd-nft
 * restores the chains that it has seen within a second. */
static void add_firewall_hint(char text[static ENGINE_TEXT_BYTES])
{
	char original[ENGINE_TEXT_BYTES];

	if (!strstr(text, "iptables") || !(strstr(text, "Chain 'DOCKER' does not exist") ||
					   strstr(text, "No chain/target/match by that name")))
		return;
	memcpy(original, text, sizeof(original));
	(void)jaco_str_format(
		text, ENGINE_TEXT_BYTES,
		"the engine's firewall chains were flushed; if this lasts, restart the "
		"engine: %s",
		original);
}

void engine_json_message(const char *data, size_t n, const struct engine_filter *filter,
			 char out_text[static ENGINE_TEXT_BYTES])
{
	json_auto_t *root = json_loadb(data, n, JSON_ALLOW_NUL, NULL), *line = NULL;
	json_t *text = json_object_get(root, "message");
	const char *end = n ? memchr(data, '\n', n) : NULL;

	if (!json_is_string(text))
		text = json_object_get(root, "cause");
	if (!json_is_string(text))
		text = line = json_stringn_nocheck(n ? data : "", end ? (size_t)(end - data) : n);
	json_filter(filter, NULL, text);
	json_cursor_copy_line(out_text, ENGINE_TEXT_BYTES, json_string_value(text),
			      json_string_length(text));
	if (!line)
		add_firewall_hint(out_text);
}
