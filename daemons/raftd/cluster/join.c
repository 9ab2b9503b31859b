/* SPDX-License-Identifier: Apache-2.0
 *
 * join.c - becoming a member: ask the members a token names, keep what they answer, catch up.
 *
 * Until the answer is whole and the raft group is on disk, this node belongs to no cluster.  When
 * an answer gets lost, the cluster may have taken it all the same; by its key it is known when it
 * asks again.  That key is not on disk before: who lost its state must not get its number in raft
 * back. */
#include "daemons/raftd/cluster/join.h"

#include <string.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "daemons/raftd/cluster/join_token.h"
#include "daemons/raftd/follow.h"
#include "daemons/raftd/member/member.h"
#include "daemons/raftd/member/removed.h"
#include "daemons/raftd/member/selfcheck.h"
#include "daemons/raftd/request/api.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/base/version.h"
#include "libjaco/model/constraint.h"

#define ASK_MS      15000 /* a question takes 10 s at most, and jaco node join waits for 30 s */
#define CATCH_UP_MS 25000
#define LOOK_MS     50
#define AGAIN_MS    500

struct joining {
	struct raftd *raftd;
	struct jaco_call *call; /* NULL: went away; the join goes on */
	struct join_token token;
	size_t at;        /* address that is tried */
	bool is_in_doubt; /* somebody was asked, and the answer did not tell */
	bool is_again;    /* all were tried once */
	struct link_joining *asking;
	struct wire_raft_join msg;
	struct utsname uts;
	char name[JACO_NAME_MAX + 1];
	bool is_member;
	struct jaco_timer look;
	struct jaco_time ask_until, give_up;
};

static void forget_key(struct raftd *raftd)
{
	if (raftd->joining_key)
		identity_wipe(raftd->joining_key);
	jaco_free(raftd->joining_key);
	raftd->joining_key = NULL;
}

static void joining_free(struct joining *joining)
{
	if (joining->call)
		jaco_call_on_cancel(joining->call, NULL, NULL);
	if (joining->asking)
		link_join_cancel(joining->asking);
	joining->raftd->joining = NULL;
	jaco_timer_fini(&joining->look);
	jaco_wipe(&joining->token, sizeof(joining->token));
	jaco_free(joining);
}

/* The error of connect(2) does not say that the address families differ. */
static void joining_explain_family(const struct joining *joining, struct jaco_err *err)
{
	const char *own = joining->raftd->node.peer_addr;
	bool is_ipv6 = *own == '[';

	for (size_t i = 0; i < joining->token.n_addresses; i++)
		if ((joining->token.addresses[i][0] == '[') == is_ipv6)
			return;
	jaco_err_set(err, JACO_UNAVAILABLE,
		     "cannot reach the members at %s: they use %s and this node uses %s. Set "
		     "cluster_addr to the same address family in jacod.yaml on all nodes, and "
		     "restart jaco-raftd",
		     joining->token.addresses[0], is_ipv6 ? "IPv4" : "IPv6",
		     is_ipv6 ? "IPv6" : "IPv4");
}

static void joining_fail(struct joining *joining, const struct jaco_err *err)
{
	struct jaco_call *call = joining->call;
	struct jaco_err failed = *err;

	if (failed.code == JACO_UNAVAILABLE && !joining->is_in_doubt)
		joining_explain_family(joining, &failed);
	joining_free(joining);
	if (call)
		jaco_call_fail(call, &failed);
}

static void joining_done(struct joining *joining)
{
	struct raftd *raftd = joining->raftd;
	struct jaco_call *call = joining->call;
	struct wire_node_joined answer = {.cluster_id = raftd->node.cluster_id,
					  .host = raftd->node.host,
					  .revision = raftd->node.store.machine.applied};

	if (call)
		answer.name = jaco_arena_strdup(call->arena, joining->name);
	joining_free(joining);
	if (call)
		jaco_call_reply(call, raftd_node_join, &answer);
}

static void on_look(struct jaco_timer *timer, void *ctx)
{
	struct joining *joining = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (caught_up_with_leader(joining->raftd)) {
		joining_done(joining);
		return;
	}
	if (jaco_time_before(joining->give_up, jaco_loop_now(timer->loop))) {
		jaco_err_set(&err, JACO_TIMEOUT,
			     "this node is a member but has not caught up yet; check with jaco "
			     "cluster status");
		joining_fail(joining, &err);
		return;
	}
	jaco_timer_arm(timer, LOOK_MS);
}

/* The raft group last: until it is there, this node belongs to no cluster. */
static int settle_in(struct joining *joining, const struct wire_raft_joined *joined,
		     struct jaco_err *err)
{
	struct raftd *raftd = joining->raftd;
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct wire_raft_peers peers = {.has = 0};
	char fingerprint[IDENTITY_FINGERPRINT_TEXT];

	peers.peers.v = joined->peers.v;
	peers.peers.n = joined->peers.n;
	JACO_SET(&peers, raft_peers, revision, joined->revision);
	if (identity_fingerprint(joined->ca_cert, fingerprint, err) < 0 ||
	    identity_verify(joined->ca_cert, joined->node_cert, err) < 0)
		return jaco_err_wrap(err, "the response to the join");
	if (strcmp(fingerprint, joining->token.ca_fingerprint) != 0 ||
	    joined->seal_key.n != sizeof(raftd->seal_key))
		return jaco_err_set(
			err, JACO_VALIDATION_FAILED,
			"the response to the join is from a different cluster than the token");
	if (jaco_pack(&packed, &wire_raft_peers_desc, &peers, err) < 0 ||
	    identity_save(raftd->node.dir, joined->ca_cert, joined->node_cert,
			  raftd->joining_key->key, err) < 0 ||
	    identity_write(raftd->node.dir, "seal.key", joined->seal_key.data, joined->seal_key.n,
			   err) < 0 ||
	    identity_write(raftd->node.dir, "peers", packed.data, packed.n, err) < 0 ||
	    (store_exists(raftd->node.dir) && removed_set_aside(raftd, err) < 0) ||
	    caught_up_join(raftd, err) < 0 ||
	    store_create(raftd->node.dir, joined->raft_id, false, err) < 0)
		return -(int)err->code;
	(void)jaco_str_copy(joining->name, sizeof(joining->name), joined->name);
	return follow_open(raftd, err) < 0 ? -(int)err->code : link_start(&raftd->link, err);
}

static void try_next(struct joining *joining);

static bool is_doubtful(enum jaco_code code)
{
	return code == JACO_UNAVAILABLE || code == JACO_TIMEOUT || code == JACO_NO_LEADER ||
	       code == JACO_QUORUM_LOST || code == JACO_CONFLICT;
}

/* The next address; when all were tried and one may have taken us, the first again. */
static bool ask_another(struct joining *joining)
{
	bool is_last = ++joining->at >= joining->token.n_addresses;

	joining->is_again |= is_last;
	if (joining->is_again &&
	    (!joining->is_in_doubt ||
	     jaco_time_before(joining->ask_until, jaco_loop_now(joining->look.loop))))
		return false;
	if (is_last)
		joining->at = 0;
	jaco_timer_arm(&joining->look, is_last ? AGAIN_MS : 0);
	return true;
}

static void on_joined(void *ctx, const void *out, const struct jaco_err *err)
{
	struct joining *joining = ctx;
	struct jaco_err failed = *err;

	joining->is_in_doubt |=
		!out && link_join_is_asked(joining->asking) && is_doubtful(failed.code);
	link_join_cancel(
		joining->asking); /* one question is all; we only listened for its answer */
	joining->asking = NULL;
	if (out && settle_in(joining, out, &failed) >= 0) {
		forget_key(joining->raftd);
		jaco_log_notice("this node is a member", KV_STR(host, joining->raftd->node.host));
		joining->is_member = true;
		jaco_timer_arm(&joining->look, 0);
		return;
	}
	if (!out && is_doubtful(failed.code) && ask_another(joining))
		return;
	joining_fail(joining, &failed);
}

static void on_step(struct jaco_timer *timer, void *ctx)
{
	struct joining *joining = ctx;

	if (joining->is_member)
		on_look(timer, ctx);
	else
		try_next(joining);
}

static void try_next(struct joining *joining)
{
	struct jaco_err err = JACO_ERR_INIT;

	joining->msg.clock = (uint64_t)jaco_time_wall_ms();
	for (; joining->at < joining->token.n_addresses; joining->at++) {
		joining->asking = link_join(&joining->raftd->link,
					    joining->token.addresses[joining->at],
					    joining->token.ca_fingerprint, &joining->msg, on_joined,
					    joining, &err);
		if (joining->asking)
			return;
	}
	err.code = JACO_UNAVAILABLE;
	joining_fail(joining, &err);
}

static void on_cancel(struct jaco_call *call, void *ctx)
{
	struct joining *joining = ctx;

	joining->call = NULL;
}

static void fill_request(struct joining *joining)
{
	struct raftd *raftd = joining->raftd;

	joining->msg =
		(struct wire_raft_join){.host = raftd->node.host,
					.secret = joining->token.secret,
					.request = raftd->joining_key->cert,
					.version = jaco_version,
					.settings = member_read_settings(raftd),
					.knows = member_get_level(),
					.peer_addr = raftd->node.peer_addr,
					.api_addr = raftd->api_addr[0] ? raftd->api_addr : NULL,
					.cpus = (uint32_t)get_nprocs(),
					.memory_bytes = (uint64_t)sysconf(_SC_PHYS_PAGES) *
							(uint64_t)sysconf(_SC_PAGE_SIZE)};
	if (uname(&joining->uts) == 0)
		joining->msg.arch = jaco_arch_name(joining->uts.machine);
}

/* The opaque one, or its parts. */
static int read_token(const struct wire_node_join *req, struct join_token *out_token,
		      struct jaco_err *err)
{
	char fingerprint[IDENTITY_FINGERPRINT_TEXT];

	if (req->token && !req->peer && !req->secret && !req->ca_cert)
		return join_token_parse(req->token, out_token, err);
	if (req->token || !req->peer || !req->secret || !req->ca_cert)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "pass either the token from jaco node issue-join-token, or "
				    "peer, token and CA certificate");
	if (identity_fingerprint(req->ca_cert, fingerprint, err) < 0)
		return jaco_err_wrap(err, "the CA certificate");
	return join_token_compose(fingerprint, req->secret, req->peer, out_token, err);
}

int raftd_on_node_join(struct raftd *raftd, struct jaco_call *call,
		       const struct wire_node_join *req, struct jaco_err *err)
{
	struct joining *joining;
	struct join_token token;

	if (!raftd->node.removed[0] && caught_up_has_no_state(raftd))
		return jaco_err_set(err, JACO_CLUSTER_ALREADY_INITIALIZED,
				    "node %s " CAUGHT_UP_NO_STATE, raftd->node.host);
	if (raftd->joining)
		return jaco_err_set(err, JACO_CONFLICT, "a join is in progress");
	if (!raftd->node.peer_addr[0])
		return selfcheck_explain_listen(raftd, err);
	if (read_token(req, &token, err) < 0) {
		jaco_wipe(&token, sizeof(token));
		return -(int)err->code;
	}
	if (!raftd->joining_key) {
		raftd->joining_key = jaco_alloc(sizeof(*raftd->joining_key));
		if (identity_make_request(raftd->node.host, raftd->joining_key, err) < 0) {
			forget_key(raftd);
			jaco_wipe(&token, sizeof(token));
			return -(int)err->code;
		}
	}
	joining = jaco_alloc(sizeof(*joining));
	*joining = (struct joining){.raftd = raftd, .call = call, .token = token};
	jaco_wipe(&token, sizeof(token));
	jaco_timer_init(&raftd->node.daemon->loop, &joining->look, on_step, joining);
	joining->ask_until = jaco_time_add_ms(jaco_loop_now(&raftd->node.daemon->loop), ASK_MS);
	joining->give_up = jaco_time_add_ms(jaco_loop_now(&raftd->node.daemon->loop), CATCH_UP_MS);
	raftd->joining = joining;
	fill_request(joining);
	jaco_call_on_cancel(call, on_cancel, joining);
	jaco_timer_arm(&joining->look, 0);
	return 0;
}

void join_fini(struct raftd *raftd)
{
	if (raftd->joining)
		joining_free(raftd->joining);
	forget_key(raftd);
}
