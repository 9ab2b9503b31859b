/* SPDX-License-Identifier: Apache-2.0
 *
 * simulator.h - a cluster in one process, under a virtual clock.
 *
 * The jaco command, raftd's API and state machine, schedd, imaged and runtimed are the product's
 * own code, and talk over their sockets.  These files define the functions at their edges again,
 * and the linker prefers them: time, consensus, the engine, copies of data and the network. */
#pragma once

#include <jansson.h>
#include <limits.h>

#include "daemons/imaged/state.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/daemon/daemon.h"

#define SIM_NODES 3
#define SIM_FULL  "no space left on device"
#define SIM_MUST(call)                                                                             \
	do {                                                                                       \
		struct jaco_err err = JACO_ERR_INIT;                                               \
		if ((call) < 0)                                                                    \
			sim_die("%s: %s", #call, err.text);                                        \
	} while (0)

struct sim_node {
	char name[8], root[200];
	char hostname[64]; /* what gethostname(2) returns there */
	bool is_on, is_cut, is_full;
	bool is_stalled; /* copies to it make no progress, and report no fault */
	struct jaco_daemon daemon;
	struct runtimed rt;
	struct jaco_daemon imaged;
	struct imaged im; /* zeroed while it is stopped */
	struct jaco_server ipamd;
	json_t *disk;       /* by a volume's name or a path: marks, until, deployment, created */
	json_t *unmounted;  /* what disk_unmount() has replaced; or NULL */
	json_t *containers; /* by id */
	json_t *images;     /* that it has pulled: the id by name, and the digest by id */
	void (*on_event)(void *ctx, const struct engine_event *event);
	void *event_ctx;
};

/* --- main.c --- */

extern const char *sim_directory;
[[noreturn]] void sim_die(const char *format, ...) JACO_PRINTF(1, 2);
/* Report to the judge what @container has done, or with NULL the ingress. */
void sim_record(const char *what, const json_t *container, json_t *take_details);
void sim_begin_daemon(struct jaco_daemon *daemon, const char *root, const char *hostname);
double sim_now_s(void);

/* Members of the models' objects.  A missing one is "" or 0.  sim_parse() reads digits. */
const char *sim_text(const json_t *object, const char *key);
int64_t sim_number(const json_t *object, const char *key);
int64_t sim_parse(const json_t *object, const char *key);
void sim_set(json_t *object, const char *key, int64_t number);

/* --- loop.c --- */

void sim_wait(int64_t ms);
/* Check again which descriptors network_blocks(). */
void loop_unblock(void);

/* --- decider.c: the leader's deployd --- */

void decider_open(const char *host);
/* It dies during its next decision, and is restarted. */
void decider_doom(void);

/* --- control.c: the leader, which is on none of the nodes and never fails --- */

void control_open(void);
void control_join(const char *host);
/* Store a record as an earlier release did.  Returns 1 if @record is invalid. */
int control_store(const char *key, const json_t *record);
/* Gossip calls a silent node down, as with the default of unreachable_after. */
void control_set_heard(const char *host, bool is_heard);
void control_report(const char *host, const char *topic, const struct jaco_desc *desc,
		    const void *report);
/* The node on which the next commands run; NULL: the leader. */
void control_set_caller(const char *host);

/* --- node.c --- */

extern struct sim_node sim_nodes[SIM_NODES];
struct sim_node *node_find(const char *name); /* NULL: there is none */
struct sim_node *node_of(const struct runtimed *rt);
/* The name of a node that waits for the answer to @query. */
const char *node_find_asker(const struct wire_secrets_query *query);
void node_install(struct sim_node *node); /* with an empty disk */
void node_power_on(struct sim_node *node);
void node_power_off(struct sim_node *node);
/* Start or kill only that daemon.  Harmless to repeat. */
void node_start_imaged(struct sim_node *node);
void node_kill_imaged(struct sim_node *node);

/* --- network.c --- */

/* The directory of the socket through which @node reaches the leader. */
void network_format_link(const struct sim_node *node, char out[static 108]);
void network_set_cut(struct sim_node *node, bool is_cut);
bool network_reaches(const struct sim_node *node);
/* Does @fd belong to a connection that is cut? */
bool network_blocks(int fd);

/* --- ingress.c --- */

void ingress_open(void);
/* Call when a request may have another result than before. */
void ingress_check(void);
/* A visitor sends one request to each route. */
void ingress_visit(void);
/* No route has had a request, so services with idle go to sleep. */
void ingress_report_quiet(void);

/* --- visitors.c --- */

void visitors_open(struct jaco_loop *loop);
void visitors_set_present(bool is_on);
/* @container listens on @port.  It keeps the wall time of its "first_request". */
void visitors_send(struct sim_node *node, json_t *container, const char *domain, uint32_t port);
/* Add the requests that have entered at @node to @report, failing ones first. */
void visitors_report_route(const struct sim_node *node, const struct wire_route *route,
			   struct jaco_arena *arena, struct wire_obs_requests *report);
void visitors_report_containers(const struct sim_node *node, struct jaco_arena *arena,
				struct wire_obs_requests *report);

/* --- image.c --- */

/* Every tag of the registry gets the next version. */
void image_model_push(void);
/* The id of the image @name on @node.  False: it has none. */
bool image_model_find(const struct sim_node *node, const char *name,
		      char out[static ENGINE_ID_BYTES]);
/* 0 for an image that is not from the registry. */
int64_t image_model_version(const char *id);
/* The name of an image that is not from the registry; else "". */
const char *image_model_name(const char *id);

/* --- program.c --- */

void program_start(struct sim_node *node, json_t *container);
/* @container may be NULL, or have ended. */
void program_end(struct sim_node *node, json_t *container, int status);
void program_pause(struct sim_node *node, json_t *container, bool on);
/* Backups of files that start from now on exit with @status after @ms. */
void program_set_backups(int64_t status, int64_t ms);
void program_cut_power(struct sim_node *node);
bool program_is_ready(const json_t *container);
bool program_listens(const json_t *container, uint32_t port);
/* Answer a visitor.  True: it succeeded, and has added a mark that is no log. */
bool program_answer(struct sim_node *node, json_t *container);
/* Each running container adds a mark to its writable mounts. */
void program_write_all(struct sim_node *node);
/* The disk gets the time of their newest writes. */
void program_flush_all(struct sim_node *node);

/* --- disk.c --- */

/* The entry @name, which is created if it is missing.  @deployment: NULL for a directory. */
json_t *disk_ensure(struct sim_node *node, const char *name, const char *deployment);
/* The entry with the files of @name, which may be a volume that binds a directory; or NULL. */
json_t *disk_find(const struct sim_node *node, const char *name);
/* The node boots without the disk of its directories, or of its engine.  It then finds new empty
 * directories, or older volumes with the same names and no containers. */
void disk_unmount(struct sim_node *node, bool is_of_engine);
void disk_remount(struct sim_node *node);
/* @node mounts the entry @name of a file server. */
void disk_share(struct sim_node *node, const char *name);
void disk_set_full(struct sim_node *node, bool is_full);
void disk_report_low(struct sim_node *node);
void disk_rename(struct sim_node *node, const char *from, const char *to);
/* A file that is no log was created or rewritten.  @entry keeps that in "changes". */
void disk_note_change(json_t *entry, bool is_new_file);
/* @original may be NULL. */
void disk_copy_files(json_t *copy, const json_t *original);

/* --- database.c --- */

void database_note_start(const json_t *container);
void database_lock(void);
/* Change the password that @variable has given to the database @name, which is deployment/service.
 * Returns 1 if that has never started. */
int database_set_password(const char *name, const char *variable, const char *password);

/* --- single.c --- */

/* The databases in the MariaDB of @deployment; NULL if that does not run on @node. */
json_t *single_find_databases(const struct sim_node *node, const char *deployment);
/* Write the object @changes, and print all databases.  Returns 1 if the server does not run. */
int single_query(const char *deployment, const json_t *changes);

/* --- storage.c --- */

/* The backup @id of @part, which may be "latest"; or NULL. */
const json_t *storage_find(const char *part, const char *id);

/* Do what the command of a backup job's @container asks for.  Returns its exit status. */
int storage_run_script(struct sim_node *node, json_t *container);

/* --- for standby.c --- */

bool disk_can_copy(const char *from, const struct sim_node *to);
bool disk_copy(const struct wire_operation_volume *volumes, size_t n, const char *from,
	       struct sim_node *to);
bool disk_is_held(const struct wire_operation *operation);

/* Send the last change of a database to its standby.  False: the commit is not acknowledged. */
bool standby_commit(struct sim_node *node, const char *deployment);
