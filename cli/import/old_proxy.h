/* SPDX-License-Identifier: Apache-2.0
 *
 * old_proxy.h - asks this node's runtimed to keep imported services in the network of the reverse
 * proxy that serves them.  runtimed/prepare/old_proxy.h describes the record. */
#pragma once

#include "cli/command/cli.h"
#include "cli/import/import_compare.h"

struct old_proxy {
	const char *path, *record;    /* NULL: the proxy loses the services */
	const char *obstacle;         /* why it does; NULL: it serves none of them */
	struct jaco_strings services; /* that it keeps */
	struct jaco_strings networks; /* one for each of those */
	struct jaco_strings lines;    /* for the plan */
};

/* Decide whether @proxy, which may be NULL, can keep serving @project.
 * @shared: the networks that become shared networks. */
struct old_proxy old_proxy_plan(struct cli *cli, const struct import_project *project,
				const char *deployment, const json_t *proxy,
				const struct wire_strs *shared);

/* Write or delete the record, if @plan has one. */
int old_proxy_save(const struct old_proxy *plan, struct jaco_err *err);
void old_proxy_discard(const struct old_proxy *plan);
