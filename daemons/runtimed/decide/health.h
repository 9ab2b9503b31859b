/* SPDX-License-Identifier: Apache-2.0
 *
 * health.h - decides when a running container counts as healthy.
 *
 * Pure; times are monotonic milliseconds.  The first of these applies: the probe in jaco.yaml, the
 * compose healthcheck (run by the engine), a TCP connect to the first routed, published or exposed
 * port, one to the ports of the image's EXPOSE, or a short time of running.  One success makes a
 * container healthy.  It takes `retries` consecutive failures to make it unhealthy, so one lost
 * probe never takes it out of service.
 *
 * A check that the user did not write is inferred.  It is only a guess, so it restarts a container
 * late, and one with data never.  No check restarts a database unless the user asks for that: one
 * that answers is only slow, and one that does not may be recovering.
 *
 * EXPOSE is the weakest guess: a worker often runs the image of a web server.  A container that
 * opens none of these ports is healthy after a while, much later if its predecessor opened one.
 *
 * `interval` applies to healthy containers.  A new one is probed at once and then with growing
 * pauses, so that it serves as early as possible.  During that time runtimed also runs the engine's
 * check command itself.  Only successes of these extra runs count: the engine counts the failures,
 * because it applies start_period and retries.
 *
 * Before the first success, no failure is final, not even one that the engine reports.  A
 * configured check fails the start only after the rollout timeout; an inferred one never does.
 *
 * A timeout is not counted while the node is overloaded (slot/pressure.h), at most for the rollout
 * timeout.  The engine does count it.  If the engine then reports a healthy container as unhealthy,
 * runtimed runs the same command itself, with a timeout extended by the node's stall time, until
 * the engine reports the container as healthy again.  After that time, timeouts make the container
 * unhealthy, which raises the alarm.  They restart it only on a node that is no longer busy. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/engine/types.h"
#include "libjaco/model/faults.h"
#include "libjaco/model/manifest/manifest.h"

#define HEALTH_SETTLE_MS         1000 /* run time that counts as healthy without a check */
#define HEALTH_INTERVAL_MS       2000
#define HEALTH_TIMEOUT_MS        5000
#define HEALTH_ENGINE_MS         30000 /* the engine's default interval and timeout */
#define HEALTH_RETRIES           3
#define HEALTH_INSPECT_MS        5000 /* delay before the next inspection */
#define HEALTH_EXPOSED_MS        30000  /* wait for a port of the image that may never open */
#define HEALTH_SPARED_MS         600000 /* an inferred check fails this long before a restart */
#define HEALTH_CALM_MS           60000  /* the least time to recover after an overload */
#define HEALTH_ERRING_MS         30000  /* error responses for this long are no slow start */
#define HEALTH_LOAD_MS           3000   /* between two looks at the load of the node */

/* Before the first success, the pause between probes is a fraction of the time since the start, so
 * that waiting for the next probe delays the start by at most that fraction. */
#define HEALTH_PAUSE_SHARE  4
#define HEALTH_PAUSE_MIN_MS 100
#define HEALTH_PAUSE_MAX_MS 5000

enum health_kind { HEALTH_SETTLE, HEALTH_ENGINE, HEALTH_TCP, HEALTH_HTTP };

/* What a container did with the ports of its image. */
struct health_image_port {
	bool is_known;
	uint16_t port; /* the one that it opened; 0: none */
};

struct health_rule {
	enum health_kind kind;
	bool is_inferred; /* the user wrote no check */
	uint16_t port;
	struct engine_ports exposed; /* of the image, instead of @port: any of them will do */
	int64_t expects_exposed_ms;  /* its predecessor opened one of them: the wait for it */
	bool expects_proxy; /* the port expects a PROXY header */
	char path[JACO_PATH_MAX + 1];
	char host[JACO_DOMAIN_MAX + 1]; /* Host header; "": the address */
	uint16_t expect_min, expect_max;
	int64_t interval_ms, timeout_ms;
	int64_t start_interval_ms; /* configured pause for a new container; 0: unset */
	int64_t settle_ms;         /* without a check: healthy after running this long */
	int64_t gate_ms;           /* time limit for the first success; 0: none */
	int64_t excuse_ms;         /* timeouts count after this long, even under overload */
	uint32_t retries;
};

enum health_verdict { HEALTH_UNKNOWN, HEALTH_GOOD, HEALTH_BAD };

struct health {
	enum health_verdict verdict;
	uint32_t fails; /* consecutive */
	int64_t started_ms;
	int64_t bad_ms;                      /* when the verdict became HEALTH_BAD */
	struct health_image_port image_port; /* in this run */
	bool is_unproven;   /* healthy by a previous check; the new one has no result yet */
	bool is_spared;     /* the same, until the new one passes: it may be wrong, so no restart */
	bool is_overruled;  /* the engine said unhealthy under overload: our probes decide */
	int64_t excused_ms; /* first uncounted failure since the last success; 0: none */
	bool is_late;       /* the last failure was a timeout */
	bool is_load_known; /* it has been measured since the verdict became HEALTH_BAD */
	int64_t busy_ms;    /* when the node was last found busy; 0: never */
	int64_t error_ms;   /* the first of the current run of error responses; 0: none */
	bool is_erring;     /* they have lasted HEALTH_ERRING_MS */
	bool is_at_work; /* it may be changing data, change/work.h: its start has no time limit */
	int64_t took_ms;    /* duration of the last check command; the minimum pause */
	int64_t next_ms;    /* when to probe; INT64_MAX: never */
	int64_t inspect_ms; /* when to inspect; INT64_MAX: wait for an event */
	char output[ENGINE_TEXT_BYTES]; /* of the last failure */
	enum jaco_faults_id fault;      /* what a probe found out about it */
};

/* The rule for a service.  @is_isolated: the container has no address to connect to. */
void health_rule_of(const struct jaco_service *service, bool is_isolated,
		    struct health_rule *out_rule);

/* Switch @rule to the check that the engine runs, from the compose file or the image. */
void health_rule_engine(const struct jaco_service *service, struct health_rule *rule);

/* Adapt @rule to a container with anonymous volumes, which count as data. */
void health_rule_keeps_data(const struct jaco_service *service, struct health_rule *rule);

/* Let a @rule without a port use those that the image exposes.  @before: of an earlier run or of
 * another container with the same command. */
void health_rule_exposed(const struct jaco_service *service, const struct engine_ports *exposed,
			 struct health_image_port before, struct health_rule *rule);

/* Use the first domain routed to @service as the Host header: many servers reject any other. */
void health_rule_route(const struct jaco_manifest *manifest, const struct jaco_service *service,
		       struct health_rule *rule);

/* The container was started or adopted at @now_ms.  @was_good: a previous runtimed saw it pass. */
void health_begin(struct health *h, const struct health_rule *rule, bool was_good, int64_t now_ms);

/* An apply replaces @rule with @next.  A different check starts over, as for a new container, and
 * the result is true.  A healthy container stays in service until the first probe ends. */
bool health_revise(struct health *h, struct health_rule *rule, const struct health_rule *next,
		   int64_t now_ms);

/* Skip the settle time: an identical container has been running on this node for a while. */
void health_skip_settle(struct health *h, const struct health_rule *rule, int64_t now_ms);

enum health_result {
	HEALTH_PASSED,
	HEALTH_FAILED,
	HEALTH_EXCUSED, /* timed out while the node was overloaded */
};

/* A probe ended; @output describes a failure. */
void health_on_probe(struct health *h, const struct health_rule *rule, enum health_result result,
		     const char *output, int64_t now_ms);

/* An HTTP probe got @status, which it does not expect; 0: it passed, or got no response.  Only 500
 * counts: programs also answer 404, 429 or 503 while they start.  True if is_erring has changed. */
bool health_on_status(struct health *h, int status, int64_t now_ms);

/* A probe of the image's ports ended.  @port: the one that is open, or 0.  @has_other_port: the
 * program listens elsewhere.  False: the result is a failure, for health_on_probe(). */
bool health_on_exposed(struct health *h, const struct health_rule *rule, uint16_t port,
		       bool has_other_port, int64_t now_ms);

/* True if healthy only means that the container runs. */
bool health_is_unchecked(const struct health *h, const struct health_rule *rule);

/* The earliest time at which a failing check may restart the container; INT64_MAX: never.
 * @keeps_data: it has anonymous volumes.  health_is_slowed() delays it further. */
int64_t health_restart_ms(const struct health *h, const struct health_rule *rule,
			  const struct jaco_service *service, bool keeps_data);

/* True if it is unhealthy by timeouts, so that its restart depends on the load of the node. */
bool health_awaits_load(const struct health *h);

/* The load of the node was measured. */
void health_on_load(struct health *h, bool is_busy, int64_t now_ms);

/* True if its timeouts may come from an overload, from which it has not had time to recover. */
bool health_is_slowed(const struct health *h, const struct health_rule *rule, int64_t now_ms);

/* Apply the result of the engine's own check.  @is_excused: the node is overloaded. */
void health_on_engine(struct health *h, const struct health_rule *rule, enum engine_health health,
		      bool is_excused, const char *output, int64_t now_ms);

/* Mark the container healthy once its settle time has passed. */
void health_on_tick(struct health *h, const struct health_rule *rule, int64_t now_ms);

/* Whether a probe is due.  For HEALTH_ENGINE, the probe is the container's own check. */
bool health_is_probe_due(const struct health *h, const struct health_rule *rule, int64_t now_ms);

/* Whether to inspect again: the engine's last result was ignored, and it reports only changes. */
bool health_is_inspect_due(const struct health *h, const struct health_rule *rule, int64_t now_ms);

/* When the next probe or inspection is due; INT64_MAX: never.  @is_probing: a probe is running. */
int64_t health_wake_ms(const struct health *h, bool is_probing);

/* The container continues after a pause, which does not count against it. */
void health_resume(struct health *h, const struct health_rule *rule, int64_t now_ms);
