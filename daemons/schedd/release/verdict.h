/* SPDX-License-Identifier: Apache-2.0
 *
 * verdict.h - decides whether the container of a release has failed, and what follows.
 *
 * Pure.  facts.c makes the facts; replace.c, routes.c and trial.c act.  The rules:
 *
 * 1. A container that serves is never ended for one that does not, unless it must stop first.
 * 2. A failure with a known cause elsewhere is no verdict.
 * 3. A rollback goes to the last release that served and that nobody rejected.  deployd chooses it,
 *    in admission/revision.c.  It is automatic only if that release can still use the data.
 * 4. A release that exits at once is taken back within 15 seconds.
 * 5. Advice names a release only if the fault began with it: verdict_is_troubled().
 * 6. A container that has never served is stopped before its timeout only after 30 seconds without
 *    work.  If it may be changing data, the rollout pauses and stops nothing.
 * 7. No container fails while a user runs a command in it, such as the application's upgrade. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/rules/deadline.h"

enum verdict_stage {
	VERDICT_START, /* it has to become healthy */
	VERDICT_WATCH, /* it has been healthy for seconds */
	VERDICT_REST,  /* it has settled, and others are yet to be replaced */
	VERDICT_TRIAL, /* the rollout has completed */
};

enum verdict_state {
	VERDICT_EXCUSED,  /* it waits for its node, its image, its data or a job */
	VERDICT_LACKING,  /* its node lacks something that it needs */
	VERDICT_ABSENT,   /* it has not started */
	VERDICT_STARTING, /* it runs, but is not healthy */
	VERDICT_EXITING,  /* it has failed twice, and waits for its next start */
	VERDICT_HEALTHY,  /* or ready for its turn, or completed */
	VERDICT_FAILED,   /* for good */
};

enum verdict_finding {
	VERDICT_GOOD,    /* or there is no evidence against it */
	VERDICT_OPEN,    /* it is not healthy yet */
	VERDICT_DOUBTED, /* it fails requests; wait until it recovers or has failed long enough */
	VERDICT_BAD,
};

struct verdict {
	enum verdict_finding finding;
	int64_t wake_ms;                    /* when time alone may change it; 0: never */
	enum jaco_deadline_symptom symptom; /* whose deadline runs, or has passed */
};

/* About the services that the release may need. */
struct verdict_cause {
	int64_t up_ms;      /* since when all have been up; INT64_MAX: one is down */
	int64_t excuses_ms; /* an exit until then may be the result of their outage */
	bool is_known;      /* one that it does need has gone down, by no fault of the release */
};

/* What a new container that runs has done in the last 30 seconds. */
struct verdict_work {
	bool is_busy;   /* it works, or has not been watched for so long */
	bool may_write; /* it changes data, or nothing shows that it does not */
};

struct verdict_facts {
	enum verdict_stage stage;
	enum verdict_state state;
	int64_t now_ms;
	int64_t placed_ms, started_ms; /* from when its time counts: to start, and to be healthy */
	struct jaco_deadline_timeout timeout;
	enum jaco_deadline_symptom symptom; /* of VERDICT_STARTING */
	bool is_busy;                       /* the same */
	bool is_attended;                   /* a user runs a command in it */
	bool is_final;                      /* there is no release to return to */
	bool has_relapsed; /* it was healthy, and has ended or fails its check */
	bool is_own_fault; /* and not because its engine or its machine restarted */
	bool is_crashing;  /* again and again */
	int64_t down_ms;   /* since when it waits for a restart; 0: it runs */
	struct verdict_cause cause;
	struct verdict requests; /* evidence.h, which allows for the cause itself */
};

struct verdict verdict_judge(const struct verdict_facts *facts);

/* Has a container on trial a fault that nothing but the release explains? */
bool verdict_is_troubled(const struct verdict_facts *facts, bool fails_requests);

/* What is known once a container is VERDICT_BAD. */
struct verdict_failure {
	bool must_return;    /* on_failure says so, or its predecessor has other data */
	bool may_write;      /* it runs, has never served, and its node sees that or is unsure */
	bool may_be_at_work; /* it is still starting, and could be migrating */
	bool has_wrong_port; /* or else merely listens elsewhere, or answers with errors */
	bool is_pinned;      /* its data has changed since its predecessor was current */
	bool is_migrated;    /* any data of the deployment has, or could not be inspected */
	bool awaits_look;    /* the nodes have yet to say so */
	bool is_old_up;      /* its predecessor can take over without a new start */
	bool is_running;     /* only its requests are bad */
	bool serves;         /* and its port is open, and not all of them fail */
	/* the old containers that are in service */
	bool has_serving_old; /* one is not known to fail its requests */
	bool has_better_old;  /* one is known to serve them better */
	bool has_other_old;   /* there is one besides its predecessor */
};

enum verdict_action {
	VERDICT_LOOK,             /* nothing, until the nodes have looked at the data */
	VERDICT_RETURN,           /* to its predecessor; on_failure decides about the revision */
	VERDICT_RETURN_AND_PAUSE, /* the revision stays, since the data has changed */
	VERDICT_LEAVE_AND_PAUSE,  /* it stays, since its predecessor must not start again */
	VERDICT_SERVE_AND_PAUSE,  /* it fails requests, but nothing is known to do better */
	VERDICT_WAIT,             /* it may be migrating; the rollout pauses until it is healthy */
	VERDICT_KEEP_AND_PAUSE,   /* the same, but healthy: it gets no requests if others serve */
	VERDICT_GO_ON,            /* the old replicas may fail too: requests no longer decide */
};

enum verdict_action verdict_decide(const struct verdict_failure *failure);
