/* SPDX-License-Identifier: Apache-2.0
 *
 * keys.c - jaco server key: runs keys.sh on the servers, and reports what they have. */
#include "cli/fleet/keys.h"

#include <stdio.h>
#include <string.h>

#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/connect/ssh.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/install.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/base/time.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/manifest/yaml/textfile.h"

#define KEYS_FILE_MAX 65536
#define KEYS_ALNUM    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

struct keys_key {
	const char *name, *fingerprint;
	const char *record; /* see keys.sh; NULL: only users without sudo have it */
	uint64_t on;        /* a bit for each server that has it */
	uint64_t as_root;   /* the same, where it has the rights of root */
};

struct keys {
	struct keys_key **v;
	size_t n;
	uint64_t responding;
};

struct keys_change {
	const char *action, *name, *records;
};

/* A NULL @host is this machine. */
static int keys_run(const char *host, const struct keys_change *change, struct jaco_buf *out,
		    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf script = JACO_BUF_INIT, input = JACO_BUF_SECRET(0);
	jaco_auto(jaco_fd) int fd = -1;

	jaco_buf_add_str(&input, change->records ? change->records : "");
	fd = program_make_input(&input, err);
	if (fd < 0)
		return fd;
	jaco_buf_printf(&script, "set -- %s '%s'\n%s", change->action,
			change->name ? change->name : "", install_keys_sh);
	return ssh_run(host, jaco_buf_str(&script), fd, out, err);
}

/* --- what the servers have --- */

static void keys_note(struct cli *cli, struct keys *keys, struct jaco_strmap *known,
		      const char *record, size_t server)
{
	char name[65], fingerprint[65];
	struct keys_key *key;
	const char *id;
	int n;

	if (sscanf(record, "%64[A-Za-z0-9._-] %64[A-Za-z0-9:+/]%n", name, fingerprint, &n) != 2)
		return;
	id = jaco_arena_strndup(&cli->arena, record, (size_t)n);
	key = jaco_strmap_find(known, id);
	if (!key) {
		key = jaco_arena_alloc(&cli->arena, sizeof(*key));
		key->name = jaco_arena_strdup(&cli->arena, name);
		key->fingerprint = jaco_arena_strdup(&cli->arena, fingerprint);
		jaco_strmap_put(known, id, key);
		*JACO_ARENA_APPEND(&cli->arena, keys->v, keys->n) = key;
	}
	key->on |= 1ull << server;
	if (!record[n])
		return;
	key->as_root |= 1ull << server;
	if (!key->record)
		key->record = jaco_arena_strdup(&cli->arena, record);
}

/* One server after the other: a result of fanout_run() is a single short line. */
static struct keys keys_gather(struct cli *cli, struct fanout_host *members, size_t n)
{
	jaco_auto(jaco_strmap) struct jaco_strmap known = JACO_STRMAP_INIT;
	struct keys keys = {.n = 0};

	for (size_t i = 0; i < n && i < FANOUT_MAX; i++) {
		jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
		struct jaco_err err = JACO_ERR_INIT;
		char *save = NULL;

		members[i].has_failed =
			keys_run(members[i].host, &(struct keys_change){.action = "list"}, &output,
				 &err) < 0;
		if (members[i].has_failed) {
			fprintf(stderr, "Warning: cannot read the SSH keys of %s: %s\n",
				members[i].host, out_printable(&cli->arena, err.text));
			continue;
		}
		keys.responding |= 1ull << i;
		for (char *line = output.n ? strtok_r(output.data, "\n", &save) : NULL; line;
		     line = strtok_r(NULL, "\n", &save))
			keys_note(cli, &keys, &known, line, i);
	}
	return keys;
}

/* "a, b"; @list may be NULL. */
static const char *keys_append(struct cli *cli, const char *list, const char *item)
{
	return list ? jaco_arena_printf(&cli->arena, "%s, %s", list, item) : item;
}

struct keys_servers {
	struct fanout_host v[CONTEXT_SERVERS_MAX];
	size_t n;
	const char *failed; /* "a, b", or NULL; at first the nodes that have no address here */
};

static int keys_find_servers(struct cli *cli, struct keys_servers *out, struct jaco_err *err)
{
	struct fleet fleet;
	int n;

	*out = (struct keys_servers){.n = 0};
	if (fleet_require(cli, &fleet, err) < 0 || (n = fleet_choose(cli, &fleet, out->v, err)) < 0)
		return jaco_err_pass(err);
	out->n = (size_t)n;
	for (size_t i = 0; i < fleet.cluster.n_nodes; i++) {
		size_t at = 0;

		while (at < out->n && fleet.nodes[at] != &fleet.cluster.nodes[i])
			at++;
		if (at == out->n)
			out->failed = keys_append(cli, out->failed, fleet.cluster.nodes[i].name);
	}
	return 0;
}

int server_key_list(struct cli *cli, struct jaco_err *err)
{
	static const struct out_column columns[] = {{"NAME", "name"},
						    {"FINGERPRINT", "fingerprint"},
						    {"MISSING ON", "missing_on"},
						    {NULL, NULL}};
	struct wire_server_key_row *rows;
	struct keys_servers servers;
	struct keys keys;

	if (keys_find_servers(cli, &servers, err) < 0)
		return jaco_err_pass(err);
	keys = keys_gather(cli, servers.v, servers.n);
	rows = jaco_arena_alloc_n(&cli->arena, keys.n + 1, sizeof(*rows));
	for (size_t i = 0; i < keys.n; i++) {
		rows[i].name = keys.v[i]->name;
		rows[i].fingerprint = keys.v[i]->fingerprint;
		for (size_t j = 0; j < servers.n; j++)
			if ((keys.responding & ~keys.v[i]->on) >> j & 1)
				rows[i].missing_on =
					keys_append(cli, rows[i].missing_on, servers.v[j].host);
	}
	out_rows(cli, &wire_server_key_row_desc, rows, keys.n, columns);
	return servers.failed || (size_t)__builtin_popcountll(keys.responding) < servers.n;
}

/* --- new servers --- */

const char *keys_find_common(struct cli *cli, struct fanout_host *members, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf records = JACO_BUF_INIT;
	struct keys keys = keys_gather(cli, members, n);

	if (!keys.responding)
		return NULL;
	for (size_t i = 0; i < keys.n; i++)
		if (keys.v[i]->as_root == keys.responding)
			jaco_buf_printf(&records, "%s\n", keys.v[i]->record);
		else if (keys.v[i]->as_root)
			fprintf(stderr,
				"Warning: an SSH key of %s is not copied, because some servers "
				"lack it. See: jaco server key list\n",
				keys.v[i]->name);
	return jaco_arena_strdup(&cli->arena, jaco_buf_str(&records));
}

/* A fanout_fn; @ctx is a struct keys_change.  The result says that a line had another name. */
static int keys_change_one(struct cli *cli, const char *host, void *ctx, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_INIT;
	char *save = NULL;

	if (keys_run(host, ctx, &output, err) < 0)
		return jaco_err_pass(err);
	for (char *line = output.n ? strtok_r(output.data, "\n", &save) : NULL; line;
	     line = strtok_r(NULL, "\n", &save)) {
		if (!cli->is_quiet)
			fanout_print("%s", line);
		if (jaco_str_starts(line, "named ") || jaco_str_starts(line, "renamed ") ||
		    jaco_str_starts(line, "removed "))
			fanout_set_result("changed");
	}
	return 0;
}

/* A former member, or a copy of one's disk, has missed the removals since then.  Without @common,
 * nobody can tell which. */
static void keys_remove_others(struct cli *cli, const char *common, const char *host)
{
	struct keys own = keys_gather(cli, &(struct fanout_host){.host = host}, 1);
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; i < own.n; i++)
		if (own.v[i]->as_root && !(common && strstr(common, own.v[i]->fingerprint)))
			wire_strs_add(&names, own.v[i]->name, &cli->arena);
	for (size_t i = 0; i < names.n; i++)
		if (!common ||
		    fanout_run(cli, &(struct fanout_host){.host = host}, 1, keys_change_one,
			       &(struct keys_change){.action = "remove", .name = names.v[i]},
			       &JACO_ERR_INIT) != 0)
			fprintf(stderr,
				"Warning: %s can log in to %s, but maybe not to the other servers. "
				"See: jaco server key list\n",
				names.v[i], host);
}

/* A removal takes all keys of a name, so it comes first. */
void keys_copy(struct cli *cli, const char *keys, const char *host)
{
	struct keys_change change = {.action = "add", .records = keys};
	struct fanout_host member = {.host = host};

	keys_remove_others(cli, keys, host);
	if (keys && *keys &&
	    fanout_run(cli, &member, 1, keys_change_one, &change, &JACO_ERR_INIT) != 0)
		fprintf(stderr,
			"Warning: %s lacks the named SSH keys. Add them with: jaco server key add "
			"NAME FILE\n",
			host);
}

/* --- add and remove --- */

static int keys_check_name(const char *name, struct jaco_err *err)
{
	if (strspn(name, KEYS_ALNUM) && !name[strspn(name, KEYS_ALNUM "._-")] &&
	    strlen(name) <= JACO_LOGIN_MAX)
		return 0;
	return jaco_err_set(
		err, JACO_VALIDATION_FAILED,
		"\"%.64s\" is not a valid name. Use up to %d letters, digits and . _ -, "
		"and begin with a letter or digit",
		name, JACO_LOGIN_MAX);
}

/* Adds those that did not make the @change to @servers->failed.  Returns the number of those that
 * had an affected key before. */
static int keys_change_all(struct cli *cli, struct keys_change *change,
			   struct keys_servers *servers, struct jaco_err *err)
{
	int n_changed = 0;

	if (fanout_run(cli, servers->v, servers->n, keys_change_one, change, err) < 0)
		return jaco_err_pass(err);
	for (const struct fanout_host *one = servers->v; one < servers->v + servers->n; one++) {
		if (one->has_failed)
			servers->failed = keys_append(cli, servers->failed, one->host);
		n_changed += one->result != NULL;
		/* the shared connection may have logged in with this key, before it had the name */
		if (one->result && jaco_str_eq(change->action, "add"))
			ssh_close(one->host);
	}
	return n_changed;
}

int server_key_add(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0), records = JACO_BUF_INIT;
	struct keys_change change = {.action = "check", .name = cli_arg(cli, 0)};
	const char *path = cli_arg(cli, 1);
	struct keys_servers servers;

	if (keys_check_name(change.name, err) < 0)
		return jaco_err_pass(err);
	if (program_read_input(path, KEYS_FILE_MAX, &text, err) >= 0) {
		const char *data = jaco_buf_str(&text);
		size_t n = text.n;

		jaco_textfile_decode(&cli->arena, &data, &n);
		change.records = jaco_arena_strndup(&cli->arena, data, n);
		(void)keys_run(NULL, &change, &records, err);
	}
	if (err->code != JACO_OK) {
		err->code = JACO_VALIDATION_FAILED;
		return jaco_err_wrap(err, "cannot add the key of %s", change.name);
	}
	change.action = "add";
	change.records = jaco_buf_str(&records);
	if (keys_find_servers(cli, &servers, err) < 0 ||
	    keys_change_all(cli, &change, &servers, err) < 0)
		return jaco_err_pass(err);
	if (servers.failed)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "the key of %s was not added on %s. Fix the errors above and "
				    "run the same command again",
				    change.name, servers.failed);
	out_say(cli,
		"%s has the rights of root on all servers. From the next login, jaco audit shows "
		"this name.",
		change.name);
	return 0;
}

struct keys_issued {
	struct cli *cli;
	const char *name;
	struct wire_strs tokens;
};

static void keys_on_audit(void *ctx, const void *msg)
{
	const struct wire_audit_list *page = msg;
	struct keys_issued *issued = ctx;
	struct jaco_arena *arena = &issued->cli->arena;

	for (size_t i = 0; i < page->events.n; i++) {
		const struct wire_audit *audit = page->events.v[i].event;
		const char *token = wire_dict_get(&audit->payload, "identity");

		if (token &&
		    jaco_str_eq(wire_dict_get(&audit->payload, "claimed_login"), issued->name))
			wire_strs_add(&issued->tokens, jaco_arena_strdup(arena, token), arena);
	}
}

/* A token that the person has issued may be that of a pipeline, so only the own one is revoked. */
static void keys_end_tokens(struct cli *cli, const char *name)
{
	struct keys_issued issued = {.cli = cli, .name = name};
	struct wire_audit_query query = {.follow = false};
	struct wire_token_list list;

	wire_strs_add(&query.types, "token_issue", &cli->arena);
	if (cli_call(cli, &wire_raftd_token_list, NULL, &list, NULL) < 0 ||
	    cli_stream(cli, &wire_raftd_audit_list, &query, keys_on_audit, &issued, NULL) < 0) {
		fprintf(stderr, "Warning: cannot check for tokens of %s. Run: jaco token list\n",
			name);
		return;
	}
	for (size_t i = 0; i < list.tokens.n; i++) {
		const struct wire_token *token = &list.tokens.v[i];
		bool is_own = jaco_str_eq(token->identity, name);

		if (token->revoked ||
		    (token->expires && token->expires < (uint64_t)jaco_time_wall_ms()))
			continue;
		if (is_own && cli_call(cli, &wire_raftd_token_revoke,
				       &(struct wire_token_ref){.identity = name}, NULL, NULL) >= 0)
			out_say(cli, "token of %s revoked", name);
		else if (is_own || jaco_str_eq(token->created_by, name) ||
			 jaco_str_is_in(token->identity, issued.tokens.v, issued.tokens.n))
			fprintf(stderr,
				"Warning: %s %s the token %s, which is still valid. To revoke it, "
				"run: jaco token revoke %s\n",
				name, is_own ? "has" : "issued", token->identity, token->identity);
	}
}

/* Another server may have the same key without the name. */
static const char *keys_find_records(struct cli *cli, struct keys_servers *servers,
				     const char *name)
{
	jaco_auto(jaco_buf) struct jaco_buf records = JACO_BUF_INIT;
	struct keys keys = keys_gather(cli, servers->v, servers->n);

	for (size_t i = 0; i < keys.n; i++)
		if (keys.v[i]->record && jaco_str_eq(keys.v[i]->name, name))
			jaco_buf_printf(&records, "%s\n", keys.v[i]->record);
	return jaco_arena_strdup(&cli->arena, jaco_buf_str(&records));
}

int server_key_remove(struct cli *cli, struct jaco_err *err)
{
	struct keys_change change = {.action = "remove", .name = cli_arg(cli, 0)};
	struct keys_servers servers;
	int n_changed;

	if (keys_check_name(change.name, err) < 0 || keys_find_servers(cli, &servers, err) < 0)
		return jaco_err_pass(err);
	change.records = keys_find_records(cli, &servers, change.name);
	n_changed = keys_change_all(cli, &change, &servers, err);
	if (n_changed < 0)
		return n_changed;
	if (n_changed)
		out_say(cli,
			"Open SSH sessions of %s continue. Whatever %s has read or installed as "
			"root remains, such as secrets and other keys.",
			change.name, change.name);
	fflush(stdout);
	if (n_changed || servers.failed)
		keys_end_tokens(cli, change.name);
	if (servers.failed)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "%s may still log in to %s. Fix the errors above and run the "
				    "same command again",
				    change.name, servers.failed);
	return n_changed
		       ? 0
		       : jaco_err_set(err, JACO_PATH_NOT_FOUND,
				      "no server has a key named %s. See: jaco server key list. To "
				      "name a key that was added by hand, run: jaco server key add "
				      "%s FILE",
				      change.name, change.name);
}
