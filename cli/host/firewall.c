/* SPDX-License-Identifier: Apache-2.0
 *
 * firewall.c - the host firewall check of jaco doctor, and its --fix.
 *
 * `jaco-fwd-nft --knock` probes the firewall and needs no running daemon; this file chooses the
 * ports and parses the result. */
#include "cli/host/firewall.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/commands.h"
#include "libjaco/base/str.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"

/* Run @argv and wait for it; its output is appended to @out unless that is NULL. */
static int firewall_run_command(const char *const *argv, struct jaco_buf *out, struct jaco_err *err)
{
	const struct jaco_proc_options options = {
		.argv = argv, .out_fd = -1, .die_with_parent = true};
	int status = jaco_proc_run(&options, out, err);

	return status <= 0 ? status : jaco_err_set(err, JACO_UNAVAILABLE, "%s failed", argv[0]);
}

static void firewall_add_port(struct jaco_buf *list, const char *address)
{
	struct jaco_addr addr;
	char port[16];

	if (jaco_addr_parse(&addr, address, 0, NULL) < 0)
		return;
	(void)jaco_str_format(port, sizeof(port), "tcp/%u,", jaco_addr_port(&addr));
	if (!strstr(jaco_buf_str(list), port)) /* list a port once for IPv4 and IPv6 */
		jaco_buf_add_str(list, port);
}

const char *firewall_own_ports(const struct jaco_config *config, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf list = JACO_BUF_INIT;

	for (size_t i = 0; i < config->ingress_http_addr.n; i++)
		firewall_add_port(&list, config->ingress_http_addr.v[i]);
	for (size_t i = 0; i < config->ingress_https_addr.n; i++)
		firewall_add_port(&list, config->ingress_https_addr.v[i]);
	firewall_add_port(&list, config->cluster_addr);
	jaco_buf_printf(&list, "udp/%lld", (long long)config->wg_port);
	return jaco_arena_strdup(arena, jaco_buf_str(&list));
}

/* Chain two shell commands; firewalld commands are merged so that it reloads only once. */
static const char *firewall_join_commands(struct jaco_arena *arena, const char *before,
					  const char *more)
{
	static const char begin[] = "firewall-cmd --permanent ",
			  end[] = " && firewall-cmd --reload";

	if (!*before)
		return jaco_arena_strdup(arena, more);
	if (jaco_str_starts(before, begin) && jaco_str_ends(before, end) &&
	    jaco_str_starts(more, begin))
		return jaco_arena_printf(arena, "%.*s %s", (int)(strlen(before) - strlen(end)),
					 before, more + strlen(begin));
	return jaco_arena_printf(arena, "%s && %s", before, more);
}

/* Parses "tcp/80 closed ip filter INPUT: ufw allow 80/tcp". */
static void firewall_parse_line(struct firewall_answer *answer, char *line,
				struct jaco_arena *arena)
{
	char *state = strchr(line, ' '), *remedy = strstr(line, ": ");

	if (state && jaco_str_starts(state, " partly "))
		answer->partly =
			jaco_arena_printf(arena, "%s%s%.*s", answer->partly,
					  *answer->partly ? ", " : "", (int)(state - line), line);
	if (!state || !remedy || !jaco_str_starts(state, " closed "))
		return;
	*state = *remedy = '\0';
	answer->closed = jaco_arena_printf(arena, "%s%s%s", answer->closed,
					   *answer->closed ? ", " : "", line);
	answer->by = jaco_arena_strdup(arena, state + strlen(" closed "));
	answer->remedy = firewall_join_commands(arena, answer->remedy, remedy + 2);
}

int firewall_probe(const char *ports, struct jaco_arena *arena, struct firewall_answer *out,
		   struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_BOUND(16384);
	char path[4096], *save = NULL;
	const char *const argv[] = {path, "--knock", ports, NULL};

	*out = (struct firewall_answer){"", "", "", ""};
	if (supervise_find_binary(NULL, "fwd-nft", path, err) < 0 ||
	    firewall_run_command(argv, &output, err) < 0)
		return -(int)err->code;
	for (char *line = strtok_r(output.n ? output.data : NULL, "\n", &save); line;
	     line = strtok_r(NULL, "\n", &save))
		firewall_parse_line(out, line, arena);
	return 0;
}

const char *firewall_try_table(struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_BOUND(4096);
	struct jaco_err ignored = JACO_ERR_INIT;
	char path[4096];
	const char *const argv[] = {path, "--trial", NULL};

	if (supervise_find_binary(NULL, "fwd-nft", path, &ignored) < 0 ||
	    firewall_run_command(argv, &output, &ignored) < 0)
		return NULL;
	return jaco_arena_strdup(arena, jaco_buf_str(&output));
}

int firewall_open(const struct firewall_answer *answer, struct jaco_err *err)
{
	const char *const argv[] = {"sh", "-c", answer->remedy, NULL};

	return firewall_run_command(argv, NULL, err);
}
