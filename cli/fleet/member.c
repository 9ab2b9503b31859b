/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/fleet/member.h"

#include <jansson.h>
#include <string.h>

#include "cli/connect/ssh.h"
#include "cli/fleet/fanout.h"
#include "libjaco/model/name.h"

static const char start_script[] =
	"command -v jaco >/dev/null || exit 0\n"
	"systemctl start docker.service podman.socket 2>/dev/null; "
	"systemctl start jaco.target; i=0\n"
	"until jaco cluster status -o json 2>/dev/null; do\n"
	"i=$((i + 1)); [ $i -lt 60 ] || { jaco cluster status >/dev/null; "
	"journalctl -q -b -u jaco-raftd -p err -n 1 -o cat >&2; exit 1; }; sleep 0.5; done\n";

/* A copy of the string @key of @object, or NULL. */
static const char *member_copy_string(const json_t *object, const char *key,
				      struct jaco_arena *arena)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? jaco_arena_strdup(arena, text) : NULL;
}

/* A removed node still reports its last cluster, but no longer belongs to it. */
static void member_read_cluster(const json_t *info, struct jaco_arena *arena, struct member *out)
{
	if (!json_is_true(json_object_get(info, "initialised")) ||
	    json_is_string(json_object_get(info, "removed")))
		return;
	out->cluster = member_copy_string(info, "cluster_id", arena);
	out->name = member_copy_string(info, "name", arena);
	out->n_members = json_array_size(json_object_get(info, "members"));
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
