/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/fleet/member.h"

#include <fcntl.h>
#include <jansson.h>
#include <string.h>

#include "cli/connect/ssh.h"
#include "cli/fleet/fanout.h"
#include "libjaco/base/str.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/name.h"

static const char start_script[] =
	"command -v jaco >/dev/null || exit 0\n"
	"systemctl start docker.service podman.socket 2>/dev/null; "
	"systemctl start jaco.target; i=0\n"
	"until jaco cluster status -o json 2>/dev/null; do\n"
	"i=$((i + 1)); [ $i -lt 60 ] || { jaco cluster status >/dev/null; "
	"journalctl -q -b -u jaco-raftd -p err -n 1 -o cat >&2; exit 1; }; sleep 0.5; done\n";

/* Fails on a server that is in no cluster, or was removed from it. */
static const char member_script[] =
	"s=$(jaco --context local cluster status -o json) && printf '%s\\n' \"$s\" && "
	"! printf '%s\\n' \"$s\" | grep -qE '^  \"(removed\":|initialised\": false)'";

/* A copy of the string @key of @object, or NULL. */
static const char *member_copy_string(const json_t *object, const char *key,
				      struct jaco_arena *arena)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? jaco_arena_strdup(arena, text) : NULL;
}

static bool member_read_node(json_t *row, struct jaco_arena *arena, struct member_node *out)
{
	const char *ssh = member_copy_string(row, "ssh", arena), *key;
	const char *peer = member_copy_string(row, "peer_addr", arena);
	const char *settings = member_copy_string(row, "settings", arena);
	json_t *labels = json_object_get(row, "labels"), *value;

	*out = (struct member_node){
		.name = member_copy_string(row, "host", arena),
		.ssh = ssh && ssh_is_host(ssh) ? ssh : NULL,
		.peer = peer && ssh_is_host(peer) && strchr(peer, ':') ? peer : NULL,
		.version = member_copy_string(row, "version", arena),
		.settings = settings ? settings : "",
		.labels = jaco_arena_alloc_n(arena, json_object_size(labels) + 1, sizeof(char *)),
		.is_lost = jaco_str_eq(json_string_value(json_object_get(row, "state")),
				       "unreachable")};
	out->address = peer && ssh_is_host(peer) ? ssh_name(peer, arena) : out->name;
	json_object_foreach(labels, key, value) if (json_is_string(value))
		out->labels[out->n_labels++] =
		jaco_arena_printf(arena, "%s=%s", key, json_string_value(value));
	return out->name && jaco_name_check_host(out->name, NULL) == 0;
}

/* A removed node still reports its last cluster, but no longer belongs to it. */
static void member_read_cluster(const json_t *info, struct jaco_arena *arena, struct member *out)
{
	if (json_is_string(json_object_get(info, "removed")))
		out->former = member_copy_string(info, "cluster_id", arena);
	if (!json_is_true(json_object_get(info, "initialised")) || out->former)
		return;
	out->cluster = member_copy_string(info, "cluster_id", arena);
	out->name = member_copy_string(info, "name", arena);
	out->has_quorum = json_is_true(json_object_get(info, "quorum"));
	out->n_nodes = out->n_members = json_array_size(json_object_get(info, "members"));
	out->nodes = jaco_arena_alloc_n(arena, out->n_members + 1, sizeof(*out->nodes));
	for (size_t i = 0; i < out->n_nodes; i++)
		if (!member_read_node(json_array_get(json_object_get(info, "members"), i), arena,
				      &out->nodes[i]))
			out->n_nodes = 0;
}

static const char *member_address_family(const json_t *info)
{
	const char *address = json_string_value(json_object_get(info, "peer_addr"));

	return !address ? "-" : *address == '[' ? "ipv6" : "ipv4";
}

int member_read(const char *text, struct jaco_arena *arena, struct member *out_member,
		struct jaco_err *err)
{
	json_auto_t *info = json_loads(text, 0, NULL);

	*out_member = (struct member){.host = member_copy_string(info, "host", arena),
				      .version = member_copy_string(info, "version", arena),
				      .family = member_address_family(info)};
	member_read_cluster(info, arena, out_member);
	if (!*text)
		return 0;
	if (!out_member->host)
		return jaco_err_set(err, JACO_INTERNAL,
				    "raftd on this server does not report its identity");
	if (out_member->cluster &&
	    strspn(out_member->cluster, "0123456789abcdef-") != strlen(out_member->cluster))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "\"%.64s\" is not a cluster id",
				    out_member->cluster);
	if (jaco_name_check_host(out_member->host, err) < 0)
		return jaco_err_wrap(err, "its name (node_name in jacod.yaml overrides it)");
	return 0;
}

const struct member_node *member_find_node(const struct member *member, const char *name)
{
	return JACO_FIND(member->nodes, member->n_nodes, .name, name);
}

const struct member_node *member_match_node(const struct member *member, const char *address)
{
	const struct member_node *found = NULL;

	address = ssh_strip_user(address);
	for (size_t i = 0; i < member->n_nodes; i++) {
		const struct member_node *node = &member->nodes[i];

		if (!(node->ssh && ssh_is_same(ssh_strip_user(node->ssh), address)) &&
		    !ssh_is_same(node->address, address) && !jaco_str_eq(node->name, address))
			continue;
		if (found)
			return NULL;
		found = node;
	}
	return found;
}

static bool member_take_answer(bool has_answer, struct jaco_buf *output, struct jaco_arena *arena,
			       struct member *out_member)
{
	struct jaco_err ignored = JACO_ERR_INIT;

	if (has_answer && member_read(jaco_buf_str(output), arena, out_member, &ignored) >= 0 &&
	    out_member->n_nodes)
		return true;
	*out_member = (struct member){.host = NULL};
	return false;
}

bool member_ask_first(const char *const *hosts, size_t n, int64_t limit_ms,
		      struct jaco_arena *arena, struct member *out_member)
{
	jaco_auto(jaco_buf) struct jaco_buf command = JACO_BUF_INIT, output = JACO_BUF_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;
	int rc;

	ssh_wrap_as_root(&command, member_script);
	rc = ssh_first(hosts, n, command.data, limit_ms, &output, &ignored);
	if (rc == -JACO_PERMISSION_DENIED && n == 1 && ssh_learn_password(*hosts))
		rc = ssh_first(hosts, n, command.data, limit_ms, &output, &ignored);
	return member_take_answer(rc >= 0, &output, arena, out_member);
}

/* In a process of its own: the children of fanout_run() must not inherit a connection. */
bool member_ask_here(const char *context, struct jaco_arena *arena, struct member *out_member)
{
	const char *const argv[] = {"/proc/self/exe", "--context", context, "cluster",
				    "status",         "-o",        "json",  NULL};
	jaco_auto(jaco_fd) int nothing = open("/dev/null", O_WRONLY | O_CLOEXEC);
	const struct jaco_proc_options options = {.argv = argv, .out_fd = -1, .err_fd = nothing};
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_BOUND(SSH_OUTPUT_MAX);

	return member_take_answer(jaco_proc_run(&options, &output, NULL) == 0, &output, arena,
				  out_member);
}

static int member_run_script(const char *host, const char *script, struct jaco_arena *arena,
			     struct member *out_member, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;

	if (ssh_run(host, script, -1, &output, err) < 0)
		return jaco_err_wrap(err, "the daemons are not responding");
	return member_read(jaco_buf_str(&output), arena, out_member, err);
}

int member_query(const char *host, struct jaco_arena *arena, struct member *out_member,
		 struct jaco_err *err)
{
	return member_run_script(host, start_script, arena, out_member, err);
}

int member_peek(const char *host, struct jaco_arena *arena, struct member *out_member,
		struct jaco_err *err)
{
	return member_run_script(host, "jaco cluster status -o json", arena, out_member, err);
}

int member_inspect(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	struct member member = {.host = NULL};

	if (member_peek(host, &cli->arena, &member, err) < 0)
		return -(int)err->code;
	return member_set_result(&member, err);
}

int member_set_result(const struct member *member, struct jaco_err *err)
{
	if (!member->host)
		return jaco_err_set(err, JACO_INTERNAL, "JACO is not installed on this server");
	fanout_set_result("%s %s %s", member->cluster ? member->cluster : "-", member->host,
			  member->family);
	return 0;
}
