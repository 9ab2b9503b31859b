/* SPDX-License-Identifier: Apache-2.0
 *
 * takeover.h - decides whether a standby may take over, what that loses, and when it is automatic.
 *
 * Pure.  standby.h makes the facts from records. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define JACO_TAKEOVER_MS    INT64_C(10000) /* until a synchronous standby takes over */
/* Long enough to outlast a stalled leader.  A promotion that loses changes waits for it. */
#define JACO_TAKEOVER_FENCE_MS INT64_C(30000)
/* A primary that is cut off still acknowledges writes for this long. */
#define JACO_TAKEOVER_PAUSE_MS INT64_C(6000)
#define JACO_TAKEOVER_LOSS_MS INT64_C(30000) /* the default of max_loss */
#define JACO_TAKEOVER_NEVER INT64_C(-1)

/* Why the primary or the standby cannot do its part. */
enum jaco_takeover_code {
	JACO_TAKEOVER_OK,
	JACO_TAKEOVER_REMOVED, /* its node is no longer a member */
	JACO_TAKEOVER_UNREACHABLE,
	JACO_TAKEOVER_NO_ENGINE,
	JACO_TAKEOVER_NO_DATA,    /* the primary's data was deleted or replaced */
	JACO_TAKEOVER_FORCED,     /* the user does not want the primary's last changes */
	JACO_TAKEOVER_INCOMPLETE, /* the standby has no complete copy */
	JACO_TAKEOVER_BROKEN,     /* the standby cannot catch up */
	JACO_TAKEOVER_UNFIT,      /* the service would lack something on the standby's node */
};

struct jaco_takeover_facts {
	enum jaco_takeover_code primary, standby; /* of their nodes: up to NO_ENGINE */
	bool is_primary_draining, is_standby_active;
	bool lacks_data; /* the service does not start, because the primary's data is missing */
	bool is_complete, is_synchronous, is_detached, is_broken; /* the copy */
	uint64_t copied;                                          /* its time; 0: unknown */
	bool is_previous; /* it is not complete, but is the intact data of the old primary */
	bool has_gap, is_gap_fatal;                               /* needs.h */
	bool is_forced;
	bool is_failing; /* a release that used to work keeps exiting on the primary's node */
	/* Only for wait_ms and serves_drain. */
	bool is_primary_down;        /* its machine has failed, and the timeouts are auto */
	bool has_ended;              /* without its engine, all writers are known to have exited */
	bool is_standby_full;        /* the disk of its node */
	bool is_local;               /* nobody can tell whether the service works elsewhere */
	bool is_stuck;               /* the standby does not replicate, and reports an error */
	bool is_behind;              /* the copy may lack more than max_loss */
	bool has_taken_over;         /* the primary itself took over a short time ago */
	bool may_lose;               /* failover: reschedule */
	int64_t reschedule_after_ms; /* negative: off */
};

struct jaco_takeover {
	enum jaco_takeover_code refusal; /* OK: the standby may take over */
	enum jaco_takeover_code cause;   /* OK: the primary sends its last changes first */
	bool is_synchronous;             /* the copy has every acknowledged change, */
	uint64_t copied;                 /* or else those until this time; 0: unknown */
	bool loses;                      /* the takeover loses the later ones */
	bool serves_drain;               /* a drain of the primary's node can count on it */
	bool escapes;    /* it is automatic because the service fails, and must be forced */
	int64_t wait_ms; /* it is automatic once the primary's node has had its fault so long */
};

struct jaco_takeover jaco_takeover_decide(const struct jaco_takeover_facts *facts);
