/* SPDX-License-Identifier: Apache-2.0
 *
 * chains.c - saves Docker's chains as netlink messages and replays them.
 *
 * The replay omits the attributes that the kernel adds, so each rule returns exactly as
 * iptables-nft encoded it, whatever the engine's version.  In each buffer, chains precede rules. */
#include "daemons/fwd-nft/host/chains.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <libnftnl/common.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>

#include "daemons/fwd-nft/kernel/batch.h"
#include "daemons/fwd-nft/kernel/message.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define SAVED_MAX     (64 * 1024) /* bytes; a table has about ten relevant chains and rules */
#define FILE_MAX      (2 * CHAINS_TABLES * SAVED_MAX)
#define RULES_MAX     64
#define REQUEST_BYTES 1024
#define PREFIX        "DOCKER"         /* prefix of all engine chains */
#define MAIN_CHAIN    "DOCKER"         /* exists in both tables in every version */
#define NATIVE        "docker-bridges" /* table of Docker's nftables backend */

static const struct {
	uint8_t family;
	const char *table;
} tables[CHAINS_TABLES] = {
	{NFPROTO_IPV4, "nat"}, /* must be first: see chains_restore() */
	{NFPROTO_IPV4, "filter"},
	{NFPROTO_IPV6, "nat"},
	{NFPROTO_IPV6, "filter"},
};

/* ---- reading the current chains ---- */

struct scan {
	struct jaco_buf present[CHAINS_TABLES]; /* base chains and engine chains */
	size_t n_engine_chains;
	bool is_native;
	uint32_t generation; /* nftables generation before the scan */
};

static void scan_cleanup(struct scan *scan)
{
	for (size_t i = 0; i < CHAINS_TABLES; i++)
		jaco_buf_fini(&scan->present[i]);
}

static void chains_append_msg(struct jaco_buf *buf, const struct nlmsghdr *msg)
{
	static const char padding[NLMSG_ALIGNTO];

	if (buf->n + NLMSG_ALIGN(msg->nlmsg_len) > SAVED_MAX)
		return;
	jaco_buf_add(buf, msg, msg->nlmsg_len);
	jaco_buf_add(buf, padding, NLMSG_ALIGN(msg->nlmsg_len) - msg->nlmsg_len);
}

/* The message after @msg in @buf, the first one for NULL; NULL at the end. */
static const struct nlmsghdr *chains_next_msg(const struct jaco_buf *buf,
					      const struct nlmsghdr *msg)
{
	size_t at = msg ? (size_t)((const char *)msg - buf->data) + NLMSG_ALIGN(msg->nlmsg_len) : 0;

	if (at >= buf->n)
		return NULL;
	msg = (const struct nlmsghdr *)(buf->data + at);
	return jaco_netlink_fits(msg, (int)(buf->n - at)) ? msg : NULL;
}

static bool chains_has(const struct jaco_buf *buf, uint16_t attr, const char *text)
{
	const struct nlmsghdr *msg = NULL;

	while ((msg = chains_next_msg(buf, msg)))
		if (jaco_str_eq(message_text(msg, attr), text))
			return true;
	return false;
}

static bool chains_has_chain(const struct jaco_buf *present, const char *name)
{
	return chains_has(present, NFTA_CHAIN_NAME, name);
}

/* The index in tables[] of a chain or rule message, or CHAINS_TABLES if it is in none of them. */
static size_t chains_table_index(const struct nlmsghdr *msg)
{
	const struct nfgenmsg *head = mnl_nlmsg_get_payload(msg);
	const char *table = message_text(msg, NFTA_TABLE_NAME); /* same attribute id in all */
	size_t i = 0;

	while (i < CHAINS_TABLES &&
	       (head->nfgen_family != tables[i].family || !jaco_str_eq(table, tables[i].table)))
		i++;
	return i;
}

static int chains_on_chain(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	bool is_engine_chain = jaco_str_starts(message_text(msg, NFTA_CHAIN_NAME), PREFIX);
	size_t which = chains_table_index(msg);
	struct scan *scan = ctx;

	scan->is_native |= jaco_str_eq(message_text(msg, NFTA_CHAIN_TABLE), NATIVE);
	if (which < CHAINS_TABLES && (is_engine_chain || message_attr(msg, NFTA_CHAIN_HOOK))) {
		scan->n_engine_chains += is_engine_chain;
		chains_append_msg(&scan->present[which], msg);
	}
	return 0;
}

static int chains_on_generation(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	const struct nlattr *id = message_attr(msg, NFTA_GEN_ID);

	if (id && mnl_attr_get_payload_len(id) == sizeof(uint32_t))
		*(uint32_t *)ctx = ntohl(mnl_attr_get_u32(id));
	return 0;
}

static int chains_get_generation(struct jaco_netlink *nl, uint32_t *out, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char storage[REQUEST_BYTES] = {0};
	struct nlmsghdr *request =
		nftnl_nlmsg_build_hdr(storage, NFT_MSG_GETGEN, NFPROTO_UNSPEC, 0, 0);

	return jaco_netlink_ask(nl, request, chains_on_generation, out, err);
}

static int chains_dump(struct scan *scan, struct jaco_netlink *nl, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char storage[REQUEST_BYTES] = {0};
	struct nlmsghdr *request =
		nftnl_nlmsg_build_hdr(storage, NFT_MSG_GETCHAIN, NFPROTO_UNSPEC, 0, 0);

	return jaco_netlink_dump(nl, request, chains_on_chain, scan, err);
}

/* ---- saving ---- */

/* Does the rule jump to an engine chain regardless of the interface?  @out receives the chain.
 * Per-interface rules are skipped: the engine adds them again when it creates the network. */
static bool chains_is_engine_jump(const struct nlmsghdr *msg, char out[static RULESET_NAME_BYTES])
{
	struct ruleset_chain chain = {.rules = NULL};
	struct jaco_err ignored = JACO_ERR_INIT;
	bool is_general = true;

	*out = '\0';
	if (message_take_rule(&chain, message_text(msg, NFTA_RULE_TABLE), msg, &ignored) == 0 &&
	    chain.n_rules == 1)
		for (size_t i = 0; i < chain.rules[0].n_exprs; i++) {
			const struct ruleset_expr *expr = &chain.rules[0].exprs[i];

			is_general &= expr->op != RULESET_META;
			if (expr->op == RULESET_VERDICT && jaco_str_starts(expr->set, PREFIX))
				(void)jaco_str_copy(out, RULESET_NAME_BYTES, expr->set);
		}
	jaco_free(chain.rules);
	return is_general && *out;
}

struct jumps {
	struct jaco_buf *rules;
	const struct jaco_buf *present;
};

/* Skip jumps from user-defined chains: those chains are not restored. */
static int chains_on_rule(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	char target[RULESET_NAME_BYTES];
	struct jumps *jumps = ctx;

	if (chains_is_engine_jump(msg, target) &&
	    chains_has_chain(jumps->present, message_text(msg, NFTA_RULE_CHAIN)))
		chains_append_msg(jumps->rules, msg);
	return 0;
}

/* Save the engine's chains, the jumps to them and their base chains, all from one generation. */
static int chains_save_table(struct jaco_buf *saved, size_t which, const struct scan *scan,
			     struct jaco_netlink *nl, struct jaco_err *err)
{
	const struct jaco_buf *present = &scan->present[which];
	jaco_auto(jaco_buf) struct jaco_buf rules = JACO_BUF_INIT;
	struct jumps jumps = {&rules, present};
	uint32_t generation = 0;
	alignas(NLMSG_ALIGNTO) char storage[REQUEST_BYTES] = {0};
	struct nlmsghdr *request =
		nftnl_nlmsg_build_hdr(storage, NFT_MSG_GETRULE, tables[which].family, 0, 0);
	const struct nlmsghdr *msg = NULL;

	mnl_attr_put_strz(request, NFTA_RULE_TABLE, tables[which].table);
	if (jaco_netlink_dump(nl, request, chains_on_rule, &jumps, err) < 0 ||
	    chains_get_generation(nl, &generation, err) < 0)
		return -(int)err->code;
	if (generation != scan->generation)
		return jaco_err_set(err, JACO_CONFLICT, "the rules changed while they were read");
	jaco_buf_reset(saved);
	while ((msg = chains_next_msg(present, msg)))
		if (!message_attr(msg, NFTA_CHAIN_HOOK) ||
		    chains_has(&rules, NFTA_RULE_CHAIN, message_text(msg, NFTA_CHAIN_NAME)))
			chains_append_msg(saved, msg);
	jaco_buf_add(saved, rules.data, rules.n);
	return 0;
}

static void chains_discard(struct chains *chains)
{
	for (size_t i = 0; i < CHAINS_TABLES; i++)
		jaco_buf_fini(&chains->saved[i]);
}

/* ---- persistence across restarts ---- */

/* /run is in memory, so writing is cheaper than checking for changes. */
static void chains_write_file(const struct chains *chains)
{
	jaco_auto(jaco_buf) struct jaco_buf all = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < CHAINS_TABLES; i++)
		jaco_buf_add(&all, chains->saved[i].data, chains->saved[i].n);
	if (jaco_fs_replace_cache(chains->path, all.data, all.n, 0600, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot save the engine's chains", &err);
}

void chains_open(struct chains *chains, const char *dir, struct jaco_time now)
{
	jaco_auto(jaco_buf) struct jaco_buf all = JACO_BUF_INIT;
	const struct nlmsghdr *msg = NULL;

	chains->since = now;
	(void)jaco_str_format(chains->path, sizeof(chains->path), "%s/chains", dir);
	if (jaco_fs_read(chains->path, FILE_MAX, &all, NULL) < 0)
		return; /* first start since boot */
	while ((msg = chains_next_msg(&all, msg)))
		if (mnl_nlmsg_get_payload_len(msg) >= sizeof(struct nfgenmsg) &&
		    chains_table_index(msg) < CHAINS_TABLES)
			chains_append_msg(&chains->saved[chains_table_index(msg)], msg);
	for (size_t i = 0; i < CHAINS_TABLES; i++)
		if (!chains_has_chain(&chains->saved[i], MAIN_CHAIN))
			jaco_buf_fini(&chains->saved[i]);
}

/* ---- restoring ---- */

#define ATTR(type) (1u << (type))

static void chains_restore_chains(struct batch *batch, const struct jaco_buf *saved,
				  const struct jaco_buf *present)
{
	const struct nlmsghdr *msg = NULL;

	while ((msg = chains_next_msg(saved, msg))) {
		if (NFNL_MSG_TYPE(msg->nlmsg_type) != NFT_MSG_NEWCHAIN ||
		    chains_has_chain(present, message_text(msg, NFTA_CHAIN_NAME)))
			continue;
		/* a no-op if the table exists; all message types share the table attribute */
		batch_add_again(batch, NFT_MSG_NEWTABLE, 0, msg, ATTR(NFTA_TABLE_NAME));
		/* omit the policy: an empty chain with policy drop would block all traffic */
		batch_add_again(batch, NFT_MSG_NEWCHAIN, 0, msg,
				ATTR(NFTA_CHAIN_TABLE) | ATTR(NFTA_CHAIN_NAME) |
					ATTR(NFTA_CHAIN_HOOK) | ATTR(NFTA_CHAIN_TYPE));
	}
}

/* Docker puts its rules first in filter and last in nat. */
static void chains_restore_jumps(struct batch *batch, const struct jaco_buf *saved,
				 const struct jaco_buf *present, bool is_filter)
{
	const struct nlmsghdr *rules[RULES_MAX], *msg = NULL;
	char target[RULESET_NAME_BYTES];
	size_t n = 0;

	while (n < RULES_MAX && (msg = chains_next_msg(saved, msg)))
		if (chains_is_engine_jump(msg, target) && !chains_has_chain(present, target))
			rules[n++] = msg;
	for (size_t i = 0; i < n; i++)
		batch_add_again(batch, NFT_MSG_NEWRULE, is_filter ? 0 : NLM_F_APPEND,
				rules[is_filter ? n - 1 - i : i],
				ATTR(NFTA_RULE_TABLE) | ATTR(NFTA_RULE_CHAIN) |
					ATTR(NFTA_RULE_EXPRESSIONS) | ATTR(NFTA_RULE_USERDATA));
}

static int chains_restore(struct chains *chains, const struct scan *scan, struct jaco_netlink *nl,
			  struct chains_made *out_made, struct jaco_err *err)
{
	jaco_auto(batch) struct batch batch = BATCH_INIT;
	int rc;

	batch_begin(&batch, nl);
	batch_expect(&batch, scan->generation);
	for (size_t i = 0; i < CHAINS_TABLES; i++) {
		if (chains_has_chain(&scan->present[i], MAIN_CHAIN))
			continue;
		chains_restore_chains(&batch, &chains->saved[i], &scan->present[i]);
		chains_restore_jumps(&batch, &chains->saved[i], &scan->present[i],
				     jaco_str_eq(tables[i].table, "filter"));
	}
	rc = batch_send(&batch, nl, err);
	if (rc == 0) {
		out_made->n = batch.n_messages;
		out_made->is_nat =
			chains->saved[0].n && !chains_has_chain(&scan->present[0], MAIN_CHAIN);
	} else if (err->sys_errno == ERESTART) {
		err->code = JACO_CONFLICT;
		return -JACO_CONFLICT;
	} else {
		chains_discard(chains);
	}
	return rc;
}

int chains_keep(struct chains *chains, struct jaco_netlink *nl, struct jaco_time now,
		struct chains_made *out_made, struct jaco_err *err)
{
	jaco_auto(scan) struct scan scan = {.n_engine_chains = 0};
	bool is_missing = false;

	if (chains_get_generation(nl, &scan.generation, err) < 0)
		return -(int)err->code;
	if (scan.generation == chains->generation)
		return 0;
	if (chains_dump(&scan, nl, err) < 0)
		return -(int)err->code;
	if (scan.n_engine_chains != chains->n_present) {
		chains->n_present = scan.n_engine_chains;
		chains->since = now;
	}
	for (size_t i = 0; i < CHAINS_TABLES; i++) {
		if (scan.is_native)
			jaco_buf_fini(&chains->saved[i]);
		if (!chains_has_chain(&scan.present[i], MAIN_CHAIN))
			is_missing |= chains->saved[i].n > 0;
		else if (chains_save_table(&chains->saved[i], i, &scan, nl, err) < 0)
			return -(int)err->code;
	}
	chains_write_file(chains);
	if (!is_missing) {
		chains->generation = scan.generation;
		return 0;
	}
	if (jaco_time_diff_ms(now, chains->since) < CHAINS_WAIT_MS)
		return 1;
	return chains_restore(chains, &scan, nl, out_made, err);
}

void chains_fini(struct chains *chains)
{
	chains_discard(chains);
	*chains = CHAINS_INIT;
}
