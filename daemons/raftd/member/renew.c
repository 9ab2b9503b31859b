/* SPDX-License-Identifier: Apache-2.0
 *
 * renew.c - one file is replaced, and the TLS context with it. */
#include "daemons/raftd/member/renew.h"

#include <string.h>

#include "daemons/raftd/member/ca.h"
#include "daemons/raftd/member/member.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define LOOK_MAX_MS (10 * 60 * 1000ll)
#define LOOKS       20   /* in a life, at least */
#define CLOCK_MS    INT64_C(5000) /* between checks for a step of the wall clock */

static int renew(struct raftd *raftd, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(identity) struct identity ca = {.key = ""};
	jaco_auto(jaco_buf) struct jaco_buf key = JACO_BUF_SECRET(0);
	char cert[IDENTITY_PEM_MAX];
	struct wire_cluster_meta meta;

	if (ca_open(raftd, &arena, &ca, &meta, err) < 0 ||
	    identity_read(raftd->node.dir, "node.key", &key, err) < 0 ||
	    identity_renew(&ca, meta.id, raftd->node.host, jaco_buf_str(&key), cert, err) < 0 ||
	    identity_write(raftd->node.dir, "node.crt", cert, strlen(cert), err) < 0 ||
	    link_renew(&raftd->link, err) < 0)
		return -(int)err->code;
	jaco_timer_arm(&raftd->remote.review, 0);
	jaco_log_notice("renewed the certificate of this node");
	return 0;
}

/* Answers when to look again. */
static int64_t look(struct raftd *raftd)
{
	jaco_auto(jaco_buf) struct jaco_buf cert = JACO_BUF_INIT;
	int64_t whole, now = jaco_time_wall_ms() / 1000;
	struct jaco_err err = JACO_ERR_INIT;
	struct identity_life life;

	if (!raftd->node.is_initialised || raftd->node.removed[0])
		return LOOK_MAX_MS;
	if (identity_read(raftd->node.dir, "node.crt", &cert, &err) < 0 ||
	    identity_get_life(jaco_buf_str(&cert), &life, &err) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_ERR, "the certificate of this node cannot be read", &err);
		return LOOK_MAX_MS;
	}
	whole = life.not_after - life.issued;
	/* from the future: made while the clock was ahead, and in force for nobody */
	if (now + IDENTITY_BACKDATE_S >= life.issued && now < life.issued + whole * 2 / 3)
		raftd->cert_not_after = (uint64_t)life.not_after * 1000;
	else if (renew(raftd, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot renew the certificate of this node",
				 &err);
	else
		return 0; /* to see the new one */
	return JACO_MIN(LOOK_MAX_MS, whole * 1000 / LOOKS + 1);
}

void renew_look(struct raftd *raftd)
{
	int64_t wait_ms;

	raftd->renew_looked_ms = jaco_time_wall_ms();
	wait_ms = look(raftd);
	raftd->renew_due_ms = raftd->renew_looked_ms + wait_ms;
	jaco_timer_arm(&raftd->renew, JACO_MIN(wait_ms, CLOCK_MS));
	member_poke(raftd); /* its end stands in the record of this node */
}

/* Peers reject a certificate from a wrong clock, so replace it as soon as the clock is right. */
static void on_look(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;
	int64_t now_ms = jaco_time_wall_ms();

	if (now_ms < raftd->renew_looked_ms || now_ms >= raftd->renew_due_ms)
		renew_look(raftd);
	else
		jaco_timer_arm(timer, JACO_MIN(raftd->renew_due_ms - now_ms, CLOCK_MS));
}

void renew_init(struct raftd *raftd)
{
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->renew, on_look, raftd);
}
