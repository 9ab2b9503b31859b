/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/oneoff/once.h"

#include <string.h>
#include <sys/stat.h>

#include "daemons/runtimed/slot/run.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/wire/records.h"

#define SETTLE_MS 10
#define STUCK_MS  60000
#define IMAGED_MS 5000 /* between two checks that both miss it; a restart is shorter */

#define OOM_SCORE_FIRST 1000

/* Only a limit.  A load builds indexes of full tables, for which pgvector needs shared memory. */
#define SHM_BYTES (INT64_C(256) << 30)

struct once {
	struct jaco_life life;
	struct slot *slot; /* holds a reference, since the slot may end; NULL: released */
	struct jaco_arena arena;
	char of[JACO_REPLICA_ID_BYTES];
	struct jaco_argv command;
	struct jaco_pairs env;
	const char *user, *workdir;
	bool has_terminal, is_patient, is_idle, is_offline, is_stand_in, has_copy;
	bool is_copy;                    /* an isolated copy of the service */
	struct jaco_pairs places;        /* of its data; empty: that is dropped */
	int64_t stuck_ms;                /* monotonic: first seen without its image; 0: never */
	struct jaco_mount filled;        /* restic restores into it; no target: none */
	struct wire_backup_storage storage; /* empty: that of the cluster */
	bool writes_current;             /* @filled is the data that the backup job saves */
	const struct jaco_service *from; /* NULL: not read yet */
	struct jaco_service service;     /* @from with our overrides */
	struct engine_attach *attach;
	bool is_attached;
	struct engine_call *call; /* of a restart */
	int64_t ended_run_ms;     /* start of the run that a restart has ended */
	struct jaco_timer refused, settled, imaged;
	bool lacked_imaged;
	bool has_ended; /* @status is set, but the start may still turn out to have failed */
	int status;
	struct jaco_err why;
	const struct engine_attach_ops *ops;
	void *ctx;
};

static void on_once_over(struct jaco_life *life)
{
	struct once *once = JACO_CONTAINER_OF(life, struct once, life);

	jaco_arena_fini(&once->arena);
	jaco_free(once);
}

void once_end(struct once *once)
{
	struct slot *slot = once ? once->slot : NULL;

	if (!slot)
		return;
	engine_attach_cancel(once->attach);
	engine_cancel(once->call);
	slot->once = NULL;
	if (slot->service) /* our copy is about to be freed; engine calls may be pending */
		slot->service = once->from;
	slot->drain_until_wall_ms = 1; /* no traffic to drain */
	slot_poke(slot);
	once->slot = NULL;
	jaco_life_release(&slot->life);
	jaco_life_end(&once->life);
}

static void once_finish(struct once *once, int status, const struct jaco_err *err)
{
	const struct engine_attach_ops *ops = once->ops;
	void *ctx = once->ctx;

	once->attach = NULL;
	once_end(once);
	ops->on_end(ctx, status, err);
}

static void once_on_output(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct once *once = ctx;

	once->ops->on_output(once->ctx, is_stderr, data, n);
}

static void once_on_start(void *ctx)
{
	struct once *once = ctx;

	once->is_attached = true;
	slot_poke(once->slot);
	if (once->ops->on_start)
		once->ops->on_start(once->ctx);
}

/* A failed start also ends the attachment, so wait for the start step to report its error. */
static void once_on_end(void *ctx, int status, const struct jaco_err *err)
{
	struct once *once = ctx;

	if (!once->why.code && (once->slot->busy != PLAN_START || err)) {
		once_finish(once, status, err);
		return;
	}
	once->attach = NULL;
	if (once->why.code) /* once_fail() reports it */
		return;
	once->has_ended = true;
	once->status = status;
	jaco_timer_arm(&once->settled, SETTLE_MS);
}

/* Runs from a timer, outside the step that failed. */
static void once_on_failed(struct jaco_timer *timer, void *ctx)
{
	struct once *once = ctx;
	struct jaco_err why = once->why;

	engine_attach_cancel(once->attach);
	once_finish(once, 0, &why);
}

static void once_on_settled(struct jaco_timer *timer, void *ctx)
{
	struct once *once = ctx;

	if (once->slot->busy == PLAN_START)
		jaco_timer_arm(timer, SETTLE_MS);
	else if (once->why.code)
		once_on_failed(timer, once);
	else
		once_finish(once, once->status, NULL);
}

static const struct engine_attach_ops attach_ops = {
	.on_output = once_on_output, .on_start = once_on_start, .on_end = once_on_end};

void once_fail(struct once *once, const struct jaco_err *err)
{
	if (once->is_patient && (!once->slot->has_container || once->slot->busy == PLAN_LEASE) &&
	    (err->code == JACO_UNAVAILABLE || err->code == JACO_NO_LEADER ||
	     err->code == JACO_TIMEOUT))
		return;
	once->why = *err;
	if (!once->has_ended)
		jaco_timer_arm_if_idle(&once->refused, 0);
}

/* A person may be waiting, who sees no state of the slot. */
static void once_on_imaged(struct jaco_timer *timer, void *ctx)
{
	struct once *once = ctx;
	const struct slot *slot = once->slot;
	bool lacks = jaco_str_eq(slot->r.reason.waits_for, PLAN_IMAGED);
	struct jaco_err err = JACO_ERR_INIT;

	if (slot->has_container)
		return;
	if (lacks && once->lacked_imaged) {
		jaco_err_set(&err, JACO_UNAVAILABLE,
			     "imaged is not running on %s. Run there: systemctl restart "
			     "jaco-imaged",
			     slot->rt->daemon->host);
		once_fail(once, &err);
	}
	once->lacked_imaged = lacks;
	jaco_timer_arm(timer, IMAGED_MS);
}

/* --- a restart --- */

static void once_on_restarted(void *ctx, const struct jaco_err *err)
{
	struct once *once = ctx;

	once->call = NULL;
	if (err)
		once_fail(once, err);
	else
		slot_inspect(once->slot);
}

static void once_on_reattached(void *ctx)
{
	struct once *once = ctx;

	once->call = engine_container_start(once->slot->rt->engine, once->slot->c.id,
					    once_on_restarted, once);
}

static void once_on_stopped(void *ctx, const struct jaco_err *err)
{
	static const struct engine_attach_ops ops = {
		.on_output = once_on_output, .on_start = once_on_reattached, .on_end = once_on_end};
	struct once *once = ctx;

	once->call = NULL;
	if (err)
		once_fail(once, err);
	else
		once->attach = engine_attach_container(once->slot->rt->engine, once->slot->c.id,
						       once->has_terminal, &ops, once);
}

void once_restart(struct once *once, int grace_s)
{
	struct slot *slot = once->slot;

	engine_attach_cancel(once->attach);
	once->attach = NULL;
	once->ended_run_ms = slot->c.started_ms;
	slot->is_exit_expected = true;
	once->call =
		engine_container_stop(slot->rt->engine, slot->c.id, grace_s, once_on_stopped, once);
}

/* --- setup --- */

static void once_copy_spec(struct once *once, const struct engine_attach_spec *spec)
{
	struct jaco_arena *arena = &once->arena;

	once->is_copy = !spec->command;
	if (once->is_copy)
		return;
	once->command = (struct jaco_argv){
		.is_set = true,
		.items = jaco_arena_alloc_n(arena, spec->command->n + 1, sizeof(char *)),
		.n = spec->command->n};
	for (size_t i = 0; i < spec->command->n; i++)
		((const char **)once->command.items)[i] =
			jaco_arena_strdup(arena, spec->command->items[i]);
	once->env.items = jaco_arena_alloc_n(arena, spec->env->n + 1, sizeof(*once->env.items));
	for (size_t i = 0; i < spec->env->n; i++) {
		char *key = jaco_arena_strdup(arena, spec->env->items[i]);
		char *value = strchr(key, '=');

		if (!value)
			continue;
		*value++ = '\0';
		once->env.items[once->env.n].key = key;
		once->env.items[once->env.n++].value = value;
	}
	once->user = spec->user ? jaco_arena_strdup(arena, spec->user) : NULL;
	once->workdir = spec->workdir ? jaco_arena_strdup(arena, spec->workdir) : NULL;
	once->has_terminal = spec->has_terminal;
}

const struct slot *once_find_service(struct runtimed *rt, const char *deployment, const char *name,
				     struct jaco_arena *arena)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(rt->view, deployment);
	const struct wire_service *service = jaco_records_service(record, name);
	struct slot *slot;

	if (!record || !service)
		return NULL;
	slot = jaco_arena_alloc(arena, sizeof(*slot));
	slot->rt = rt;
	slot->revision = record->revision;
	slot->epoch = record->epoch;
	(void)jaco_str_format(slot->id, sizeof(slot->id), "%s-%s", record->name, name);
	(void)jaco_str_copy(slot->deployment, sizeof(slot->deployment), record->name);
	(void)jaco_str_copy(slot->service_name, sizeof(slot->service_name), name);
	(void)jaco_str_copy(slot->spec_hash, sizeof(slot->spec_hash), service->spec_hash);
	(void)jaco_str_copy(slot->image, sizeof(slot->image), service->image ? service->image : "");
	return slot;
}

const struct jaco_backup *once_find_backup(struct runtimed *rt, const char *deployment,
					   const char *part)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(rt->view, deployment);
	const struct jaco_service *job;
	const struct spec *spec;
	char name[JACO_KEY_MAX];

	(void)jaco_str_format(name, sizeof(name), JACO_BACKUP_JOB "%s", part);
	if (!record || !jaco_records_service(record, name))
		return NULL;
	spec = spec_get(&rt->specs, rt->view, deployment, record->revision);
	job = spec && spec->manifest ? jaco_manifest_service(spec->manifest, name) : NULL;
	return job ? job->backup : NULL;
}

static struct slot *once_new_slot(const struct slot *of)
{
	char id[JACO_REPLICA_ID_BYTES], hex[9];
	struct slot *slot;

	jaco_random_hex(hex, 4);
	(void)jaco_str_format(id, sizeof(id), "%.*s-run-%s", JACO_REPLICA_ID_MAX - 13, of->id, hex);
	slot = slot_new(of->rt, id, 1);
	(void)jaco_str_copy(slot->deployment, sizeof(slot->deployment), of->deployment);
	(void)jaco_str_copy(slot->service_name, sizeof(slot->service_name), of->service_name);
	(void)jaco_str_copy(slot->spec_hash, sizeof(slot->spec_hash), of->spec_hash);
	(void)jaco_str_copy(slot->image, sizeof(slot->image), of->image);
	(void)jaco_str_copy(slot->content, sizeof(slot->content), of->content);
	return slot;
}

static struct once *once_new(struct slot *slot, const struct slot *of,
			     const struct engine_attach_spec *spec,
			     const struct engine_attach_ops *ops, void *ctx)
{
	struct once *once = jaco_alloc(sizeof(*once));

	once->ops = ops;
	once->ctx = ctx;
	once_copy_spec(once, spec);
	(void)jaco_str_copy(once->of, sizeof(once->of), once->is_copy ? "" : of->id);
	jaco_life_begin(&once->life, of->rt->loop, on_once_over);
	jaco_life_timer(&once->life, &once->refused, once_on_failed, once);
	jaco_life_timer(&once->life, &once->settled, once_on_settled, once);
	jaco_life_timer(&once->life, &once->imaged, once_on_imaged, once);
	jaco_timer_arm(&once->imaged, IMAGED_MS);
	once->slot = slot;
	slot->once = once;
	slot->is_once = true;
	slot->revision = of->revision;
	slot->epoch = of->epoch;
	slot->is_filling = once->is_copy;
	jaco_life_hold(&slot->life);
	slot_poke(slot);
	return once;
}

struct once *once_begin(const struct slot *of, const struct engine_attach_spec *spec,
			const struct engine_attach_ops *ops, void *ctx)
{
	return once_new(once_new_slot(of), of, spec, ops, ctx);
}

struct once *once_adopt(struct slot *slot, const struct slot *of,
			const struct engine_attach_ops *ops, void *ctx)
{
	struct once *once = once_new(slot, of, &(struct engine_attach_spec){0}, ops, ctx);

	once->attach =
		engine_attach_container(slot->rt->engine, slot->c.id, false, &attach_ops, once);
	return once;
}

void once_mount_target(struct once *once, const char *name, const char *place)
{
	struct jaco_arena *arena = &once->arena;
	const char *slash = strrchr(place, '/');

	once->slot->is_filling = true;
	if (slash)
		once->filled = (struct jaco_mount){
			.type = JACO_MOUNT_BIND,
			.source = jaco_arena_strndup(arena, place,
						     JACO_MAX((size_t)(slash - place), (size_t)1)),
			.target = ONCE_PARENT,
			.create_host_path = true};
	else
		once->filled = (struct jaco_mount){.type = JACO_MOUNT_VOLUME,
						   .source = jaco_arena_strdup(arena, name),
						   .engine_name = jaco_arena_strdup(arena, place),
						   .target = JACO_BACKUP_DATA,
						   .is_external = true,
						   .no_copy = true};
}

void once_mount_copy(struct once *once)
{
	once->has_copy = true;
}

bool once_has_copy(const struct once *once)
{
	return once && once->has_copy;
}

void once_set_storage(struct once *once, const struct wire_dict *env)
{
	struct wire_dict *own = &once->storage.env;

	for (size_t i = 0; i < env->n; i++)
		*JACO_ARENA_APPEND(&once->arena, own->v, own->n) =
			(struct wire_pair){jaco_arena_strdup(&once->arena, env->v[i].key),
					   jaco_arena_strdup(&once->arena, env->v[i].value)};
}

const struct wire_backup_storage *once_find_storage(const struct once *once)
{
	return once && once->storage.env.n ? &once->storage : NULL;
}

void once_mount_current(struct once *once)
{
	once->writes_current = true;
}

void once_replace_mounts(struct once *once, const struct jaco_pairs *places)
{
	struct jaco_arena *arena = &once->arena;

	once->places.items = jaco_arena_alloc_n(arena, places->n + 1, sizeof(*places->items));
	for (size_t i = 0; i < places->n; i++)
		once->places.items[once->places.n++] =
			(struct jaco_pair){jaco_arena_strdup(arena, places->items[i].key),
					   jaco_arena_strdup(arena, places->items[i].value)};
}

void once_be_idle(struct once *once)
{
	once->is_idle = true;
	once->user = "0:0";
	once->workdir = "/";
}

void once_be_idle_offline(struct once *once)
{
	once_be_idle(once);
	once->is_offline = true;
}

void once_stand_in(struct once *once, const char *replica)
{
	once->is_stand_in = true;
	(void)jaco_str_copy(once->of, sizeof(once->of), replica);
}

bool once_is_stand_in(const struct once *once)
{
	return once && once->is_stand_in;
}

void once_be_patient(struct once *once)
{
	once->is_patient = true;
}

const struct slot *once_slot(const struct once *once)
{
	return once->slot;
}

const char *once_waits_for(const struct once *once)
{
	return once->slot->has_container ? "" : once->slot->r.reason.message;
}

bool once_is_stuck(struct once *once, struct jaco_err *err)
{
	const struct slot *slot = once->slot;
	const char *code = slot->r.reason.code;
	int64_t now = runtimed_now(slot->rt);

	if (slot->has_container || (!jaco_str_eq(code, jaco_code_name(JACO_IMAGE_NOT_FOUND)) &&
				    !jaco_str_eq(code, jaco_code_name(JACO_IMAGE_PULL_FAILED))))
		return false;
	if (!once->stuck_ms)
		once->stuck_ms = now;
	jaco_err_set(err, JACO_IMAGE_PULL_FAILED, "%s", slot->r.reason.message);
	return now - once->stuck_ms >= STUCK_MS;
}

struct engine_attach *once_attached(struct once *once)
{
	return once->is_attached ? once->attach : NULL;
}

const char *once_container(const struct once *once)
{
	const struct slot *slot = once->slot;

	if (once->ended_run_ms && (once->call || slot->c.started_ms <= once->ended_run_ms))
		return NULL;
	return once->is_attached && slot->has_container && engine_container_is_up(&slot->c)
		       ? slot->c.id
		       : NULL;
}

/* --- for the slot --- */

const char *once_volume_owner(const struct once *once)
{
	return once->of;
}

static void once_merge_env(struct once *once, const struct jaco_pairs *of)
{
	struct jaco_pairs *env = &once->service.environment;
	size_t n = 0;

	if (once->env.n == 0)
		return;
	env->items = jaco_arena_alloc_n(&once->arena, of->n + once->env.n, sizeof(*env->items));
	for (size_t i = 0; i < of->n; i++) {
		bool is_replaced = false;

		for (size_t k = 0; k < once->env.n; k++)
			is_replaced |= jaco_str_eq(of->items[i].key, once->env.items[k].key);
		if (!is_replaced)
			env->items[n++] = of->items[i];
	}
	for (size_t k = 0; k < once->env.n; k++)
		env->items[n++] = once->env.items[k];
	env->n = n;
}

static const char *once_find_place(const struct once *once, const struct jaco_mount *mount)
{
	for (size_t i = 0; i < once->places.n; i++)
		if (jaco_str_eq(once->places.items[i].key, mount->source))
			return once->places.items[i].value;
	return NULL;
}

static bool once_has_extension(const char *path)
{
	const char *dot = strrchr(path, '.');

	return dot && dot > path && dot[-1] != '/' && !strchr(dot, '/');
}

/* A single file is configuration.  A socket leads to another program, so it is replaced.  Where the
 * unit's sandbox hides the source, as in /home, a name with an extension means a file. */
enum jaco_mounts_role once_mount_role(const struct once *once, const struct jaco_service *service,
				      const struct jaco_mount *mount)
{
	enum jaco_mounts_role role = jaco_mounts_role(service, mount);
	const char *place = once_find_place(once, mount);
	struct stat st = {.st_mode = S_IFDIR};

	if (mount->type == JACO_MOUNT_BIND && stat(mount->source, &st) < 0 && !place &&
	    once_has_extension(mount->target))
		st.st_mode = jaco_str_ends(mount->target, ".sock") ? S_IFSOCK : S_IFREG;
	if (S_ISSOCK(st.st_mode))
		return JACO_MOUNTS_SCRATCH;
	if (S_ISREG(st.st_mode) || (place && !*place))
		return JACO_MOUNTS_INPUT;
	return role == JACO_MOUNTS_DATA && once->places.items && !place ? JACO_MOUNTS_FOREIGN
									: role;
}

/* Inputs stay, read-only.  Other mounts become empty volumes, unless they have a new place. */
static struct jaco_mount once_isolate_mount(const struct once *once, const struct jaco_mount *mount)
{
	enum jaco_mounts_role role = once_mount_role(once, once->from, mount);
	const char *place = role == JACO_MOUNTS_DATA ? once_find_place(once, mount) : NULL;
	struct jaco_mount out = *mount;

	if (role == JACO_MOUNTS_INPUT) {
		out.read_only |= mount->type == JACO_MOUNT_BIND;
	} else if (!place) {
		out = (struct jaco_mount){.type = JACO_MOUNT_VOLUME, .target = mount->target};
	} else if (mount->type == JACO_MOUNT_BIND) {
		out.source = place;
		out.create_host_path |= once->is_idle;
	} else if (*place == '/') { /* it becomes the device of the volume */
		out = (struct jaco_mount){
			.type = JACO_MOUNT_BIND, .source = place, .target = mount->target};
	} else {
		out.engine_name = place;
		out.is_external = true;
	}
	return out;
}

/* Root may have to create the directories of a service that runs as another user.  The engine
 * grants these capabilities by default.  Labels could make other tools send it traffic. */
static void once_make_idle(struct once *once)
{
	static const char *idle[] = {"/bin/sh", "-c", "while sleep 86400; do :; done"};
	static const char *rights[] = {"CHOWN", "DAC_OVERRIDE", "FOWNER"}, *all[] = {"ALL"};
	struct jaco_service *own = &once->service;
	struct jaco_attachment *attachments =
		jaco_arena_alloc_n(&once->arena, own->n_attachments + 1, sizeof(*attachments));

	for (size_t i = 0; i < own->n_attachments; i++)
		attachments[i].network = own->attachments[i].network;
	own->attachments = attachments;
	own->entrypoint = (struct jaco_argv){.is_set = true, .items = idle, .n = 1};
	own->command = (struct jaco_argv){.is_set = true, .items = idle + 1, .n = 2};
	own->stop_signal = "SIGKILL";
	own->privileged = own->read_only = false;
	own->cap_drop = (struct jaco_strings){.items = all, .n = JACO_ARRAY_SIZE(all)};
	own->cap_add = (struct jaco_strings){.items = rights, .n = JACO_ARRAY_SIZE(rights)};
	own->labels = (struct jaco_pairs){.n = 0};
	own->logging = (struct jaco_logging){.driver = "none"};
}

/* Cut the copy off from the data of the service and, unless it is idle, from other containers. */
static void once_isolate(struct once *once)
{
	struct jaco_service *own = &once->service;
	struct jaco_mount *mounts =
		jaco_arena_alloc_n(&once->arena, own->n_mounts + 1, sizeof(*mounts));

	for (size_t i = 0; i < own->n_mounts; i++)
		mounts[i] = once_isolate_mount(once, &own->mounts[i]);
	own->mounts = mounts;
	own->network_service = own->ipc = own->pid = own->mac_address = NULL;
	own->n_ports = own->n_expose = 0;
	own->shm_bytes = (struct jaco_opt_i64){.is_set = true, .value = SHM_BYTES};
	if (once->is_idle)
		once_make_idle(once);
	if (!once->is_idle || once->is_offline) {
		own->network_mode = JACO_NETMODE_NONE;
		own->n_attachments = 0;
		/* If memory runs out, the kernel must end the copy, and not its original. */
		own->oom_score_adj =
			(struct jaco_opt_i64){.is_set = true, .value = OOM_SCORE_FIRST};
	}
}

/* The engine must not create the data: it would be empty, and look like the real one. */
static struct jaco_mount once_make_writable(struct jaco_mount mount)
{
	mount.read_only = mount.create_host_path = false;
	mount.is_external = mount.no_copy = mount.type == JACO_MOUNT_VOLUME;
	return mount;
}

const struct jaco_service *once_service(struct once *once, const struct jaco_service *service)
{
	struct jaco_service *own = &once->service;

	if (service == once->from)
		return service ? own : NULL;
	once->from = service;
	if (!service)
		return NULL;
	*own = *service;
	if (once->is_copy)
		once_isolate(once);
	else
		own->command = once->command;
	own->user = once->user ? once->user : service->user;
	own->working_dir = once->workdir ? once->workdir : service->working_dir;
	own->tty = once->has_terminal;
	own->stdin_open = true;
	own->healthcheck =
		(struct jaco_healthcheck){.is_set = true, .kind = JACO_HEALTHCHECK_DISABLED};
	own->probe = (struct jaco_probe){.kind = JACO_PROBE_NONE};
	own->post_start = own->pre_stop = (struct jaco_hooks){.n = 0};
	own->n_depends_on = 0;
	if (once->is_stand_in)
		own->stop_grace_ms = (struct jaco_opt_i64){.is_set = true, .value = ONCE_GRACE_MS};
	if (service->backup) { /* only reads the backup storage for its caller */
		if (once->writes_current && service->n_mounts > 0)
			once->filled = once_make_writable(service->mounts[0]);
		own->mounts = &once->filled;
		own->n_mounts = once->filled.target ? 1 : 0;
		once->slot->has_no_data = own->n_mounts == 0;
		own->logging = (struct jaco_logging){.driver = "none"};
	}
	once_merge_env(once, &service->environment);
	return own;
}

bool once_is_ready(struct once *once)
{
	struct slot *slot = once->slot;

	if (!once->attach && slot->has_container && slot->busy == PLAN_NOTHING &&
	    slot->c.state == ENGINE_CREATED)
		once->attach = engine_attach_container(slot->rt->engine, slot->c.id,
						       once->has_terminal, &attach_ops, once);
	return once->is_attached;
}
