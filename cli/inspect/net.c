/* SPDX-License-Identifier: Apache-2.0
 *
 * net.c - jaco mesh, jaco net: what passes between containers, and what is open to the world. */
#include <stdlib.h>
#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/inspect/report_net.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/netmatch.h"

#define ENDS_MAX 256 /* pairs asked for at once */
#define EXIT_NO  1

static const struct out_column mesh_columns[] = {
	{"FROM", "from"},           {"TO", "to"},         {"VERDICT", "verdict"},
	{"SINCE", "since"},         {"RTT", "rtt_us"},    {"LOSS", "loss_permille"},
	{"HANDSHAKE", "handshake"}, {"MTU", "mtu"},       {"ENDPOINT", "endpoint"},
	{"ADDRESS", "address6"},    {"REASON", "message"}, {NULL, NULL},
};
static const struct out_column scope_columns[] = {
	{"SCOPE", "scope"},       {"DEPLOYMENT", "deployment"}, {"NETWORK", "network"},
	{"INTERNAL", "internal"}, {"SHARED", "shared"},         {"MEMBERS", "members"},
	{"SUBNETS", "subnets"},   {NULL, NULL},
};
static const struct out_column can_columns[] = {
	{"FROM", "from"}, {"TO", "to"},          {"ALLOWED", "allowed"},
	{"RULE", "rule"}, {"REASON", "message"}, {NULL, NULL},
};
static const struct out_column exposure_columns[] = {
	{"NODE", "node"}, {"KIND", "kind"},         {"WHAT", "what"},
	{"TO", "to"},     {"REACHABLE BY", "from"}, {NULL, NULL},
};

int net_mesh(struct cli *cli, struct jaco_err *err)
{
	static const char *const prefixes[] = {"/node/", "/obs/node/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_mesh_row *rows;
	size_t n;

	if (cli_view(cli, &view, prefixes, err) < 0)
		return -(int)err->code;
	rows = report_mesh(&view, &cli->arena, &n);
	if (n == 0 && cli->format == CLI_TABLE)
		out_say(cli, "one node: no paths");
	else
		out_rows(cli, &wire_mesh_row_desc, rows, n, mesh_columns);
	return 0;
}

/* One column has them all. */
static void join_subnets(struct cli *cli, struct wire_scope_row *row)
{
	size_t n = row->subnets.n, n6 = row->subnets6.n;
	struct wire_pair *all = jaco_arena_alloc_n(&cli->arena, n + n6 + 1, sizeof(*all));

	if (n)
		memcpy(all, row->subnets.v, n * sizeof(*all));
	if (n6)
		memcpy(all + n, row->subnets6.v, n6 * sizeof(*all));
	row->subnets = (struct wire_dict){all, n + n6};
}

/* The networks of `jaco net create`. */
static int read_created(struct cli *cli, struct wire_strs *out, struct jaco_err *err)
{
	struct wire_range req = {.prefix = jaco_keys_network(&cli->arena, "")};
	struct wire_ranged got = {.more = true};

	*out = (struct wire_strs){.n = 0};
	while (got.more) {
		if (cli_call(cli, &wire_raftd_kv_range, &req, &got, err) < 0)
			return jaco_err_pass(err);
		for (size_t i = 0; i < got.entries.n; i++) {
			req.after = got.entries.v[i].key;
			*JACO_ARENA_APPEND(&cli->arena, out->v, out->n) =
				req.after + strlen(req.prefix);
		}
	}
	return 0;
}

int net_scopes(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_scope_row *rows;
	struct wire_strs created;
	size_t n;

	if (read_created(cli, &created, err) < 0 || cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = report_scopes(&view, &created, &cli->arena, &n);
	for (size_t i = 0; cli->format == CLI_TABLE && i < n; i++)
		join_subnets(cli, &rows[i]);
	out_rows(cli, &wire_scope_row_desc, rows, n, scope_columns);
	return 0;
}

int net_create(struct cli *cli, struct jaco_err *err)
{
	struct wire_network_ref req = {.name = cli_arg(cli, 0)};
	struct wire_strs before;

	(void)read_created(cli, &before, &JACO_ERR_INIT); /* the request reports an error */
	if (cli_call_print(cli, &wire_raftd_network_create, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "network %s %s; deployments that name it join with their next jaco apply",
		req.name, wire_strs_has(&before, req.name) ? "already exists" : "created");
	return 0;
}

int net_remove(struct cli *cli, struct jaco_err *err)
{
	struct wire_network_ref req = {.name = cli_arg(cli, 0)};

	if (cli_call_print(cli, &wire_raftd_network_remove, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "network %s removed", req.name);
	return 0;
}

int net_exposure(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct wire_exposure_row *rows;
	size_t n;

	if (cli_view_report(cli, &view, err) < 0)
		return -(int)err->code;
	rows = report_exposure(&view, &cli->arena, &n);
	out_rows(cli, &wire_exposure_row_desc, rows, n, exposure_columns);
	return 0;
}

/* The ingress connects from a network's gateway or from a mesh address; both are in the pool. */
int net_proxies(struct cli *cli, struct jaco_err *err)
{
	struct wire_cluster_info info;

	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0)
		return jaco_err_pass(err);
	if (!info.ipam_pool)
		return jaco_err_set(err, JACO_UNAVAILABLE, "upgrade JACO on %s first", info.host);
	if (cli->format == CLI_TABLE)
		puts(info.ipam_pool);
	else
		out_json(cli, json_pack("[s]", info.ipam_pool), false);
	return 0;
}

/* --- can --- */

/* "web:80", "[fd00::1]:80" without its port; 0 none.  Errors: VALIDATION_FAILED. */
static int split_port(struct cli *cli, const char *text, const char **out_name, uint32_t *out_port,
		      struct jaco_err *err)
{
	const char *bracket = *text == '[' ? strchr(text, ']') : NULL;
	const char *colon = bracket ? bracket + 1 : strrchr(text, ':');
	struct jaco_netmatch_ip ip;
	uint64_t port = 0;

	*out_port = 0;
	*out_name =
		bracket ? jaco_arena_strndup(&cli->arena, text + 1, (size_t)(bracket - text - 1))
			: text;
	if (!colon || !*colon || jaco_netmatch_ip_parse(text, &ip))
		return 0;
	if (*colon != ':' || !jaco_str_to_u64(colon + 1, 65535, &port) || port == 0)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s: \"%s\" is not a port", text,
				    colon + 1);
	if (!bracket)
		*out_name = jaco_arena_strndup(&cli->arena, text, (size_t)(colon - text));
	*out_port = (uint32_t)port;
	return 0;
}

/* Of a container, in the family of the other end; NULL: it has none. */
static const char *address_for(const struct report_end *end, const struct report_end *other)
{
	return end->replica && strchr(other->address, ':') ? end->address6 : end->address;
}

static const char *name_of(struct cli *cli, const struct report_end *end, const char *address)
{
	return end->replica ? jaco_arena_printf(&cli->arena, "%s %s", end->replica,
						address ? address : end->address)
			    : address;
}

static int ask(struct cli *cli, const struct report_end *from, const struct report_end *to,
	       uint32_t port, struct wire_can_row *row, struct jaco_err *err)
{
	struct wire_fwd_question req = {.from = address_for(from, to), .to = address_for(to, from)};
	struct wire_fwd_answer got;

	*row = (struct wire_can_row){.from = name_of(cli, from, req.from),
				     .to = name_of(cli, to, req.to)};
	if (!req.from || !req.to) {
		row->message = jaco_arena_printf(&cli->arena, "no: %s has no IPv6 address",
						 req.from ? to->replica : from->replica);
		return 0;
	}
	if (port)
		JACO_SET(&req, fwd_question, port, port);
	if (cli_call(cli, &wire_fwd_can, &req, &got, err) < 0)
		return -(int)err->code;
	row->allowed = got.allowed;
	row->here = got.here;
	row->message = got.sentence;
	if (got.chain)
		row->rule = jaco_arena_printf(&cli->arena, "%s: %s", got.chain,
					      got.rule ? got.rule : "policy accept");
	if (row->rule && strlen(row->rule) >= JACO_TEXT_MAX)
		row->rule = jaco_arena_strndup(&cli->arena, row->rule, JACO_TEXT_MAX - 1);
	return 0;
}

static int ask_pairs(struct cli *cli, const struct report_end *from, size_t n_from,
		     const struct report_end *to, size_t n_to, uint32_t port, struct jaco_err *err)
{
	struct wire_can_row *rows =
		jaco_arena_alloc_n(&cli->arena, n_from * n_to + 1, sizeof(*rows));
	size_t n = 0, n_no = 0;

	for (size_t i = 0; i < n_from; i++)
		for (size_t k = 0; k < n_to && n < ENDS_MAX; k++) {
			if (from[i].address == to[k].address ||
			    !report_is_likely(&from[i], from, n_from, &to[k], to, n_to))
				continue;
			if (ask(cli, &from[i], &to[k], port, &rows[n], err) < 0)
				return -(int)err->code;
			n_no += !rows[n++].allowed;
		}
	out_rows(cli, &wire_can_row_desc, rows, n, can_columns);
	return n_no ? EXIT_NO : 0;
}

/* An address needs no deployment.  The id of a replica does not tell which one it belongs to. */
static int net_open_ends(struct cli *cli, struct jaco_view *view, const char *from, const char *to,
			 struct jaco_err *err)
{
	static const char *const prefixes[] = {"/deployment/", "/replica/", "/obs/replica/",
					       "/obs/node/*/liveness", NULL};
	const char *ends[] = {from, to}, *names[JACO_ARRAY_SIZE(ends)];
	struct jaco_netmatch_ip ip;
	size_t n = 0;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ends); i++) {
		size_t length = strcspn(ends[i], "/");

		if (!jaco_netmatch_ip_parse(ends[i], &ip))
			names[n++] = ends[i][length]
					     ? jaco_arena_strndup(&cli->arena, ends[i], length)
					     : NULL;
	}
	return deployment_view_select(cli, view, prefixes, names, n, err);
}

int net_can(struct cli *cli, struct jaco_err *err)
{
	struct report_end *from, *to;
	size_t n_from, n_to;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const char *name;
	uint32_t port;

	if (split_port(cli, cli_arg(cli, 1), &name, &port, err) < 0 ||
	    net_open_ends(cli, &view, cli_arg(cli, 0), name, err) < 0 ||
	    report_ends(&view, cli_arg(cli, 0), &cli->arena, &from, &n_from, err) < 0 ||
	    report_ends(&view, name, &cli->arena, &to, &n_to, err) < 0)
		return -(int)err->code;
	return ask_pairs(cli, from, n_from, to, n_to, port, err);
}
