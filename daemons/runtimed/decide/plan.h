/* SPDX-License-Identifier: Apache-2.0
 *
 * plan.h - what to do next for one replica generation, and what to say about it.
 *
 * Pure: (memory, facts, now) -> one step, a state and its reason.  The acting half gathers the
 * facts, takes the step, and asks again when anything changes; asking twice is harmless.  Order of
 * a start: addresses, networks, image, container, ready gate, start - so that everything slow is
 * behind us when the firewall and DNS are ready, and no process runs before they are. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "daemons/runtimed/decide/replica.h"
#include "libjaco/engine/types.h"
#include "libjaco/model/manifest/service.h"

enum plan_intent {
	PLAN_RUN,
	PLAN_DRAIN,  /* drain, then stop; the container stays until the record goes */
	PLAN_REMOVE, /* no record names it any more */
};

#define PLAN_IMAGED "jaco-imaged" /* as what a replica waits for */

enum plan_image {
	PLAN_IMAGE_UNKNOWN,
	PLAN_IMAGE_ABSENT,
	PLAN_IMAGE_PRESENT,
};

/* What is true now.  Texts are borrowed; NULL means there is nothing to say. */
struct plan_facts {
	enum plan_intent intent;
	bool is_held;         /* all but the start is wanted */
	bool is_once;         /* it is not started again */
	bool is_done;         /* the cluster knows that it has completed */
	bool is_cut_off;      /* another node may run it by now, fence/fence.h */
	bool must_pause;      /* a takeover could lose its next writes, reconcile/pause.h */
	bool is_paused;       /* for that reason, or that has been requested */
	bool is_fenced_out;   /* the watchdog ended its last run */
	bool is_confirming;   /* with is_cut_off: no request for a confirmation has failed yet */
	bool view_is_current; /* false: from the saved view; nothing is removed then */
	bool engine_is_up;
	bool is_gone;        /* without the engine: no process of it is left, slot/cgroup.h */
	bool may_engine_end; /* it stops containers that we did not ask it to */
	const char *engine_error;
	const char *spec_error;  /* the manifest could not be read; NULL: it is here */
	bool has_spec;
	bool is_data_in_use;     /* by one that is about to end, fence/data.h */
	bool is_data_taken;      /* over, and a container that is not ours runs on it */
	bool is_data_copied;     /* somebody copies it, and nobody may write meanwhile */
	const char *awaited_job; /* it got older data, and may not run until this job succeeds */
	bool needs_data;         /* that it has used, and that has not been found yet */
	bool needs_view;         /* for that: a saved one is not enough */
	const char *missing_data; /* what the last look did not find */
	int64_t data_retry_ms;   /* monotonic: when to look again */
	const char *unmet;       /* depends_on that does not hold yet: "db (service_healthy)" */

	bool needs_addresses;
	bool has_addresses;
	bool has_networks;
	bool is_network_coming; /* the container may be made meanwhile */
	const char *step_error; /* why the last lease, network or create step failed */
	const char *step_code;  /* static */
	enum jaco_faults_id step_fault;
	const char *start_error; /* why the engine did not start it; until one start succeeds */

	enum plan_image image;
	const char *image_foreign; /* present, and built for another kind of machine */
	enum jaco_pull_policy pull_policy;
	bool lacks_imaged;       /* nothing can be looked up or pulled */
	bool is_room_made;       /* others are removed for it, and it is pulled again */
	bool is_pulled;          /* since this generation was placed */
	const char *pull_error;
	enum jaco_code pull_code; /* of that error */
	enum jaco_faults_id pull_fault;
	const char *pull_progress;
	const char *disk_full; /* nothing new fits on the engine's disk */

	bool needs_files; /* files that the client sent for its mounts are not in place yet */
	const char *files_error, *files_progress;
	int64_t files_retry_ms; /* monotonic; 0: an event follows */

	uint64_t gate_revision;     /* of the newest subnet record it uses; 0: no gate */
	uint64_t firewall_revision; /* applied on this node */
	uint64_t dns_revision;
	bool firewall_is_ready;

	const char *owner; /* its namespaces are those of this service, which does not run here */
	bool is_left;      /* they ended: the owner was started again since */
	const char *lost_network; /* it should be in, and is not */
	const char *missing_certificate; /* a domain; NULL: none */
	bool has_new_secrets;     /* it is to get them while it runs */

	bool has_container;
	bool is_spec_different; /* the container was made from another spec */
	enum engine_container_state container;
	bool is_inspected; /* exit code is known */
	int exit_code;
	bool oom_killed;
	bool was_stopped; /* by this node */
	bool is_left_stopped; /* by somebody else, slot/stopped.h */
	bool has_lost_engine; /* the engine went away, and its run did not outlast that */
	const char *container_error;
	const char *last_words; /* what it wrote last, when it failed */
	int64_t words_ms;       /* monotonic: until then they are waited for */

	bool is_zero_final; /* an exit with 0 asks for no restart */
	uint32_t restart_budget;
	bool is_attended;    /* a user runs a command in it */
	int64_t spared_ms;   /* monotonic: no failed check restarts it earlier; INT64_MAX: never */
	bool is_slowed;      /* its check times out, and the node is busy: health_is_slowed() */
	const char *no_turn; /* why an unhealthy one may not be restarted yet; NULL: it may */
	int64_t turn_ms;     /* monotonic: when to ask again; 0: others will tell */
	bool is_drained;           /* nobody sends it anything any more */
	int64_t drain_deadline_ms; /* monotonic */
};

enum plan_step {
	PLAN_NOTHING,   /* wait */
	PLAN_FIND_DATA, /* that is expected */
	PLAN_LEASE,     /* addresses from ipamd */
	PLAN_NETWORKS,  /* engine networks */
	PLAN_LOOK,      /* is the image here? */
	PLAN_PULL,
	PLAN_UNPACK, /* the files that the client sent for its mounts */
	PLAN_CREATE,
	PLAN_START,
	PLAN_JOIN,    /* the networks that a running container has lost */
	PLAN_RELOAD,  /* new contents of secrets, and the signal */
	PLAN_RESTART, /* stop, then start again */
	PLAN_PAUSE,
	PLAN_RESUME,
	PLAN_STOP,
	PLAN_DELETE, /* the container, which kills it */
	PLAN_FORGET, /* nothing is left: release addresses, withdraw the record */
	PLAN_STEP_END
};

const char *plan_step_name(enum plan_step step);

struct plan_decision {
	enum plan_step step;
	enum jaco_replica_state state;
	struct replica_reason reason;
};

void plan_next(const struct replica *r, const struct plan_facts *facts, int64_t now_ms,
	       struct plan_decision *out_decision);
