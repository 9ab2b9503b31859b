/* SPDX-License-Identifier: Apache-2.0
 *
 * integrity.c - reads the state, says what it found, and leads no longer when in doubt. */
#include "daemons/raftd/member/integrity.h"

#include <string.h>

#include "daemons/raftd/member/handover.h"
#include "daemons/raftd/member/suspect.h"
#include "daemons/raftd/raftd.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/wire/faults.h"

#define TELL_MS     30000
#define READ_MS     (60 * 60 * 1000ll)
#define READ_SOON   60000 /* after a start */
#define PIECE_KEYS  2000  /* read in one go: about a millisecond */
#define PIECE_BYTES (256u * 1024)
#define PIECE_MS    10

static void say(struct raftd *raftd)
{
	struct integrity *integrity = &raftd->integrity;
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_state state = {.applied = integrity->trail.last};
	uint64_t mark = trail_mark(&integrity->trail);
	const struct record *record = NULL;
	struct jaco_err err = JACO_ERR_INIT;
	char key[JACO_KEY_MAX];

	state.damage = jaco_faults_export(&integrity->damage, &state.fault, &arena);
	(void)trail_find(&integrity->trail, state.applied, &state.hash);
	if (mark > 0 && trail_find(&integrity->trail, mark, &state.mark_hash)) {
		JACO_SET(&state, obs_state, mark_hash, state.mark_hash);
		JACO_SET(&state, obs_state, mark, mark);
	}
	if (integrity->checked)
		JACO_SET(&state, obs_state, checked, integrity->checked);
	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/state", raftd->node.host);
	if (jaco_pack(&packed, &wire_obs_state_desc, &state, &err) < 0 ||
	    records_publish(&raftd->node.records, key, (struct kv_bytes){packed.data, packed.n},
			    &record, &err) <= 0)
		return;
	watch_note_record(&raftd->node.hub, record);
	watch_pump(&raftd->node.hub);
	gossip_published(&raftd->gossip);
}

static void act(struct raftd *raftd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct integrity *integrity = &raftd->integrity;
	const char *doubt = suspect_reason(raftd, &arena, raftd->node.host, NULL);
	struct jaco_err err = JACO_ERR_INIT;

	if (doubt && !integrity->is_doubted)
		jaco_log_err("the state of this node may be damaged", KV_STR(reason, doubt));
	else if (!doubt && integrity->is_doubted)
		jaco_log_notice("the state of this node matches the other members again");
	integrity->is_doubted = doubt != NULL;
	(void)jaco_str_format(raftd->node.store.doubt, sizeof(raftd->node.store.doubt), "%s",
			      doubt ? doubt : "");
	/* nobody to take over is no reason to stop */
	if (doubt && store_is_leader(&raftd->node.store))
		(void)handover_begin(raftd, NULL, &err);
}

static void on_tell(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;

	jaco_timer_arm(timer, CHAOS_NUMBER(integrity_ms, TELL_MS));
	if (!raftd->node.is_initialised || raftd->node.removed[0])
		return;
	say(raftd);
	act(raftd);
}

/* --- reading all of it --- */

static void found(struct raftd *raftd, const char *what)
{
	struct integrity *integrity = &raftd->integrity;

	if (integrity->damage.code)
		return;
	(void)jaco_faults_set(&integrity->damage, JACO_FAULTS_STATE_DAMAGED,
			      JACO_VALUES("node", raftd->node.host, "output", what));
	jaco_log_err("the state on this disk is damaged", KV_STR(reason, what));
	jaco_timer_arm(&integrity->tell, 0);
}

/* @stored is what the machine saved beside the pairs that were read. */
static void conclude(struct raftd *raftd, struct kv_bytes stored)
{
	struct integrity *integrity = &raftd->integrity;
	struct machine saved = {.space = NULL};
	struct jaco_err err = JACO_ERR_INIT;

	if (machine_load(&saved, stored, &err) < 0)
		found(raftd, err.text);
	else if (saved.n_keys != integrity->n_keys ||
		 memcmp(&saved.digest, &integrity->sum, sizeof(saved.digest)) != 0)
		found(raftd, "the data on its disk differs from what was written");
	integrity->checked = (uint64_t)jaco_time_wall_ms();
}

/* 1: there is more; 0: that was all. */
static int read_piece(struct raftd *raftd, struct jaco_err *err)
{
	struct integrity *integrity = &raftd->integrity;
	struct kv_bytes key, stored;
	enum kv_table table;
	size_t bytes = 0;
	int rc = 1;

	for (size_t n = 0; n < PIECE_KEYS && bytes < PIECE_BYTES; n++) {
		rc = state_snapshot_next(&integrity->snapshot, &table, &key, &stored, err);
		if (rc <= 0)
			return rc;
		bytes += key.n + stored.n;
		if (table == KV_TABLE_DATA) {
			digest_add(&integrity->sum, key, stored);
			integrity->n_keys++;
		} else if (table == KV_TABLE_META && machine_is_header(key)) {
			conclude(raftd, stored);
			return 0;
		}
	}
	return 1;
}

static void on_read(struct jaco_timer *timer, void *ctx)
{
	struct raftd *raftd = ctx;
	struct integrity *integrity = &raftd->integrity;
	struct jaco_err err = JACO_ERR_INIT;
	int rc = 1;

	if (!integrity->snapshot.txn) {
		integrity->sum = (struct digest){.lanes = {0}};
		integrity->n_keys = 0;
		rc = state_snapshot_open(&raftd->node.store.state, &integrity->snapshot, &err);
	}
	if (rc < 0) { /* no room for one more reader says nothing about the disk */
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot verify the state now", &err);
		jaco_timer_arm(timer, CHAOS_NUMBER(integrity_ms, READ_SOON));
		return;
	}
	rc = read_piece(raftd, &err);
	if (rc < 0)
		found(raftd, err.text);
	if (rc <= 0)
		state_snapshot_close(&integrity->snapshot);
	jaco_timer_arm(timer, rc > 0 ? PIECE_MS : CHAOS_NUMBER(integrity_ms, READ_MS));
}

/* --- life --- */

void integrity_begin(struct raftd *raftd)
{
	struct integrity *integrity = &raftd->integrity;

	jaco_err_clear(&integrity->damage);
	integrity->checked = 0;
	raftd->node.store.machine.trail = &integrity->trail;
	trail_reset(&integrity->trail, raftd->node.store.machine.applied,
		    raftd->node.store.machine.digest.lanes[0]);
	jaco_timer_arm(&integrity->tell, CHAOS_NUMBER(integrity_ms, TELL_MS));
	jaco_timer_arm(&integrity->read, CHAOS_NUMBER(integrity_ms, READ_SOON));
}

void integrity_end(struct raftd *raftd)
{
	struct integrity *integrity = &raftd->integrity;

	state_snapshot_close(&integrity->snapshot);
	jaco_timer_disarm(&integrity->tell);
	jaco_timer_disarm(&integrity->read);
}

void integrity_init(struct raftd *raftd)
{
	struct integrity *integrity = &raftd->integrity;

	jaco_timer_init(&raftd->node.daemon->loop, &integrity->tell, on_tell, raftd);
	jaco_timer_init(&raftd->node.daemon->loop, &integrity->read, on_read, raftd);
}

void integrity_fini(struct raftd *raftd)
{
	integrity_end(raftd);
	jaco_timer_fini(&raftd->integrity.tell);
	jaco_timer_fini(&raftd->integrity.read);
}
