/* SPDX-License-Identifier: Apache-2.0
 *
 * node.c - jaco node ...: members. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"

#define CA_BYTES_MAX    8191
#define TOKEN_BYTES_MAX 16384

static int change(struct cli *cli, const struct jaco_method *method, const char *what,
		  struct jaco_err *err)
{
	struct wire_node_ref req = {.host = cli_arg(cli, 0),
				    .force = cli_opt(cli, "force") != NULL};

	if (cli_call_print(cli, method, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s %s", req.host, what);
	return 0;
}

int node_cordon(struct cli *cli, struct jaco_err *err)
{
	return change(cli, &wire_raftd_node_cordon, "is cordoned: it gets no new replicas", err);
}

int node_uncordon(struct cli *cli, struct jaco_err *err)
{
	return change(cli, &wire_raftd_node_uncordon, "uncordoned", err);
}

int node_resume(struct cli *cli, struct jaco_err *err)
{
	struct wire_node_resume req = {.node = cli_arg(cli, 0)};

	if (cli_call_print(cli, &wire_runtimed_node_resume, &req, NULL, err) < 0)
		return jaco_err_pass(err);
	out_say(cli,
		"%s runs its services without a majority, until it has one again.\nIf a standby "
		"takes over meanwhile, it lacks these writes; `jaco status` then reports the loss.",
		req.node);
	return 0;
}

int node_take_ports(struct cli *cli, struct jaco_err *err)
{
	struct wire_ports_take req = {.node = cli_arg(cli, 0)};

	if (cli_call_print(cli, &wire_proxyd_ports_take, &req, NULL, err) < 0)
		return jaco_err_pass(err);
	out_say(cli, "the ingress of %s has its ports", req.node);
	return 0;
}

int node_rotate_key(struct cli *cli, struct jaco_err *err)
{
	return change(cli, &wire_raftd_node_rotate_key, "is replacing its mesh key", err);
}

int node_issue_join_token(struct cli *cli, struct jaco_err *err)
{
	struct wire_join_token_issue req = {.ttl_ms = 0};
	struct wire_join_token_issued got;

	if (cli_duration(cli, "ttl", "24h", &req.ttl_ms, err) < 0 ||
	    cli_call(cli, &wire_raftd_node_issue_join_token, &req, &got, err) < 0)
		return -(int)err->code;
	if (out_message(cli, &wire_join_token_issued_desc, &got))
		return 0;
	if (cli->format == CLI_NAME)
		puts(got.token);
	else
		printf("run this on the new machine (it works once):\nsudo jaco node join %s\n",
		       got.token);
	return 0;
}

/* The first line of standard input: no list of processes shows it. */
static const char *read_token(struct cli *cli, struct jaco_err *err)
{
	char *line = jaco_arena_alloc(&cli->arena, TOKEN_BYTES_MAX);

	if (fgets(line, TOKEN_BYTES_MAX, stdin) && strcspn(line, "\r\n") > 0) {
		line[strcspn(line, "\r\n")] = '\0';
		return line;
	}
	jaco_err_set(err, JACO_VALIDATION_FAILED, "no token on standard input");
	return NULL;
}

/* Of a refusal: the node is a member all the same, or may be one soon. */
static bool may_be_member(enum jaco_code code)
{
	return code == JACO_TIMEOUT || code == JACO_CLUSTER_ALREADY_INITIALIZED;
}

int node_join(struct cli *cli, struct jaco_err *err)
{
	const char *ca = cli_opt(cli, "ca-cert");
	struct wire_node_join req = {.token = cli_arg(cli, 0),
				     .peer = cli_opt(cli, "peer"),
				     .secret = cli_opt(cli, "token")};
	struct wire_node_joined got;
	int rc;

	if (jaco_str_eq(req.token, "-") && !(req.token = read_token(cli, err)))
		return -(int)err->code;
	if (ca && !(req.ca_cert = cli_read_file(cli, ca, CA_BYTES_MAX, err)))
		return -(int)err->code;
	if (cluster_preflight(cli, err) < 0)
		return -(int)err->code;
	rc = cli_call(cli, &wire_raftd_node_join, &req, &got, err);
	if (rc >= 0 || may_be_member(err->code))
		cluster_set_up_host(cli);
	if (rc < 0)
		return rc;
	if (out_message(cli, &wire_node_joined_desc, &got))
		return 0;
	out_say(cli, "%s is a member of cluster %s (%s)", got.host, got.name, got.cluster_id);
	return 0;
}

/* k=v sets, k- removes. */
int node_label(struct cli *cli, struct jaco_err *err)
{
	struct wire_node_label req = {.host = cli_arg(cli, 0)};

	req.set.v = jaco_arena_alloc_n(&cli->arena, cli->n_args, sizeof(*req.set.v));
	req.remove.v = jaco_arena_alloc_n(&cli->arena, cli->n_args, sizeof(*req.remove.v));
	for (size_t i = 1; i < cli->n_args; i++) {
		const char *word = cli->args[i];
		const char *equals = strchr(word, '=');
		size_t n = strlen(word);

		if (equals && equals != word) {
			req.set.v[req.set.n].key =
				jaco_arena_strndup(&cli->arena, word, (size_t)(equals - word));
			req.set.v[req.set.n++].value = equals + 1;
		} else if (!equals && n > 1 && word[n - 1] == '-') {
			req.remove.v[req.remove.n++] = jaco_arena_strndup(&cli->arena, word, n - 1);
		} else {
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "\"%s\" is neither k=v nor k-", word);
		}
	}
	if (cli_call_print(cli, &wire_raftd_node_label, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s labelled", req.host);
	return 0;
}
