/* SPDX-License-Identifier: Apache-2.0
 *
 * target.c - options, environment and contexts file, in this order. */
#include "cli/connect/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/connect/contexts.h"
#include "cli/connect/ssh.h"
#include "libjaco/base/mem.h"
#include "libjaco/wire/tls.h"

#define TOKEN_FILE_MAX CONTEXT_STRING_MAX
#define CA_FILE_MAX    65536

static const char *read_text(struct cli *cli, const char *path, size_t max, struct jaco_err *err)
{
	const char *text = cli_read_file(cli, path, max, err);

	if (!text)
		err->code = JACO_VALIDATION_FAILED;
	return text;
}

/* --token, --token-file or JACO_TOKEN: a token, or a whole context; NULL: none.  Errors:
 * VALIDATION_FAILED. */
static int read_token(struct cli *cli, const char **out, struct jaco_err *err)
{
	const char *file = cli_opt(cli, "token-file");

	*out = cli_opt(cli, "token");
	if (!*out && file && !(*out = read_text(cli, file, TOKEN_FILE_MAX, err)))
		return -(int)err->code;
	if (!*out)
		*out = getenv("JACO_TOKEN");
	return 0;
}

/* The token option that was given, or NULL.  `node join --token` is another option. */
static const char *target_token_option(const struct cli *cli)
{
	if (cli_opt_of(cli, "token", false))
		return "--token";
	return cli_opt(cli, "token-file") ? "--token-file" : NULL;
}

int target_refuse_token(const struct cli *cli, const char *transport, struct jaco_err *err)
{
	const char *option = target_token_option(cli);

	if (!option)
		return 0;
	jaco_err_set(err, JACO_VALIDATION_FAILED,
		     "cannot use %s: this command connects through %s, which checks no token",
		     option, transport);
	jaco_err_detail(err, "hint",
			"to use a token, add --server HOST:PORT --ca-cert FILE, or pass the whole "
			"line that `jaco token issue --name ID --context` prints as the token");
	return -JACO_VALIDATION_FAILED;
}

/* Only warn about the variable: a script may set it for its other commands. */
static int target_check_unused_token(const struct cli *cli, struct jaco_err *err)
{
	const char *transport = cli->ssh_hosts ? "SSH" : "the control socket";
	const char *token = getenv("JACO_TOKEN");

	if (target_refuse_token(cli, transport, err) < 0)
		return jaco_err_pass(err);
	if (token && *token && !context_is_line(token))
		fprintf(stderr,
			"Warning: JACO_TOKEN is ignored: this command connects through %s, which "
			"checks no token. To use the token, add --server\n",
			transport);
	return 0;
}

/* The one that is given, else what the context has. */
static int choose_token(struct cli *cli, const char *given, struct context *context,
			struct jaco_err *err)
{
	if (given && !context_is_line(given))
		context->token = jaco_arena_strndup(&cli->arena, given, strcspn(given, " \r\n\t"));
	if (context->token && *context->token)
		return 0;
	jaco_err_set(err, JACO_VALIDATION_FAILED, "no token for %s", context->servers[0]);
	jaco_err_detail(err, "hint",
			"--token-file FILE, JACO_TOKEN, or a context (jaco context import)");
	return -JACO_VALIDATION_FAILED;
}

static int choose_ca(struct cli *cli, struct context *context, struct jaco_err *err)
{
	const char *file = cli_opt(cli, "ca-cert");

	if (!file)
		file = getenv("JACO_CA_CERT");
	if (file && !(context->ca = read_text(cli, file, CA_FILE_MAX, err)))
		return -(int)err->code;
	if (context->ca)
		return 0;
	jaco_err_set(
		err, JACO_VALIDATION_FAILED,
		"no CA certificate for %s: nothing is sent to a server that cannot be verified",
		context->servers[0]);
	jaco_err_detail(
		err, "hint",
		"on a node: jaco token issue --name ID --context; here: jaco context import; or "
		"--ca-cert FILE with the node's ca.crt");
	return -JACO_VALIDATION_FAILED;
}

/* A context of that name into @out. */
static int take_context(struct cli *cli, const char *name, struct context *out,
			struct jaco_err *err)
{
	struct contexts contexts;
	struct context *found;

	if (contexts_load(cli, &contexts, err) < 0)
		return -(int)err->code;
	found = contexts_find(&contexts, name);
	if (!found)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "no context %.64s in %s: see jaco "
				    "context list",
				    name, contexts.path ? contexts.path : "$HOME");
	*out = *found;
	return 0;
}

/* The context in use, or NULL; a file that cannot be read is an error only for who wants it. */
static const char *in_use(struct cli *cli, struct jaco_err *err)
{
	struct contexts contexts;

	if (contexts_load(cli, &contexts, err) < 0)
		return NULL;
	return contexts.current && strcmp(contexts.current, CONTEXT_LOCAL) != 0 ? contexts.current
										: NULL;
}

/* `token issue --context` is another one. */
static const char *context_option(const struct cli *cli)
{
	const char *value = cli_opt_of(cli, "context", false);

	return value ? value : getenv("JACO_CONTEXT");
}

static int fill_remote(struct cli *cli, const struct context *context, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0);
	struct wire_auth auth = {.token = context->token};
	const char **servers =
		jaco_arena_alloc_n(&cli->arena, context->n_servers, sizeof(*servers));

	if (jaco_tls_client_context(context->ca, &cli->remote.context, err) < 0 ||
	    jaco_pack(&packed, &wire_auth_desc, &auth, err) < 0)
		return -(int)err->code;
	memcpy(servers, context->servers, context->n_servers * sizeof(*servers));
	cli->remote.secure = jaco_tls_attach;
	cli->remote.servers = servers;
	cli->remote.n_servers = context->n_servers;
	cli->remote.method = wire_raftd_auth.name;
	cli->remote.params = jaco_arena_memdup(&cli->arena, packed.data, packed.n);
	cli->remote.params_bytes = packed.n;
	cli->is_remote = true;
	return 0;
}

/* The machine's own control socket, by ssh(1): who may log in there says who is asking. */
static void take_ssh_hosts(struct cli *cli, const struct context *context)
{
	const char **hosts = jaco_arena_alloc_n(&cli->arena, context->n_servers, sizeof(*hosts));

	for (size_t i = 0; i < context->n_servers; i++)
		hosts[i] = context->servers[i] + strlen(SSH_SCHEME);
	cli->ssh_hosts = hosts;
	cli->n_ssh_hosts = context->n_servers;
	cli->is_remote = true;
}

static int choose_remote(struct cli *cli, const char *name, const char *token,
			 struct jaco_err *err)
{
	struct jaco_strings servers = cli_opts(cli, "server");
	struct context context = {.name = "server"};

	if (name && context_is_line(token) && target_token_option(cli))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "cannot use %s with context %.64s: the token is a whole "
				    "context itself. Use only one of them",
				    target_token_option(cli), name);
	if ((context_is_line(token) && context_parse(cli, token, &context, err) < 0) ||
	    (name && take_context(cli, name, &context, err) < 0))
		return -(int)err->code;
	if (cli_opt(cli, "server"))
		context.n_servers = 0;
	for (size_t i = 0; i < servers.n; i++)
		if (context_add_servers(cli, &context, servers.items[i], err) < 0)
			return -(int)err->code;
	if (context_is_ssh(&context)) {
		if (context_check(&context, err) < 0)
			return -(int)err->code;
		take_ssh_hosts(cli, &context);
		return target_check_unused_token(cli, err);
	}
	if (choose_ca(cli, &context, err) < 0 || choose_token(cli, token, &context, err) < 0 ||
	    context_check(&context, err) < 0)
		return -(int)err->code;
	return fill_remote(cli, &context, err);
}

static int choose(struct cli *cli, struct jaco_err *err)
{
	bool is_socket = cli_opt(cli, "socket") || cli_opt(cli, "root");
	const char *name = context_option(cli);
	bool is_server = cli_opt(cli, "server") != NULL;
	bool is_placed = getenv("JACO_SOCKET") || getenv("JACO_ROOT");
	const char *token;

	if (name && strcmp(name, CONTEXT_LOCAL) == 0)
		name = NULL;
	if (cli->command && cli->command->is_local) {
		if (is_server || (name && !getenv("JACO_CONTEXT")))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "jaco %s works on this machine only, without --server "
					    "and --context",
					    cli->command->words);
		return 0;
	}
	if (is_socket)
		return is_server ? jaco_err_set(err, JACO_VALIDATION_FAILED,
						"--server cannot be used with a local socket")
				 : target_check_unused_token(cli, err);
	if (read_token(cli, &token, err) < 0)
		return -(int)err->code;
	if (!is_server && !context_option(cli) && !is_placed) {
		if (context_is_line(token))
			return choose_remote(cli, NULL, token, err);
		name = in_use(cli, err);
		if (err->code != JACO_OK)
			return -(int)err->code;
		cli->context = name ? name : CONTEXT_LOCAL;
	}
	return is_server || name ? choose_remote(cli, name, token, err)
				 : target_check_unused_token(cli, err);
}

int target_choose(struct cli *cli, struct jaco_err *err)
{
	if (!cli->is_chosen) {
		cli->is_chosen = true;
		(void)choose(cli, &cli->refused);
	}
	if (err && cli->refused.code != JACO_OK)
		*err = cli->refused;
	return -(int)cli->refused.code;
}

void target_fini(struct cli *cli)
{
	jaco_tls_context_free(cli->remote.context);
	if (cli->remote.params)
		jaco_wipe((void *)(uintptr_t)cli->remote.params, cli->remote.params_bytes);
}
