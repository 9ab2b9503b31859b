/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/rollback.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/deployd/admission/data/update.h"
#include "daemons/deployd/admission/looks.h"
#include "daemons/deployd/admission/rollback_keep.h"
#include "daemons/deployd/admission/variables/rollback_url.h"
#include "libjaco/api/secret.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/recipe/initial.h"
#include "libjaco/model/recipe/major.h"
#include "libjaco/rules/rollback.h"
#include "libjaco/rules/variables.h"
#include "libjaco/wire/pins.h"

#define NAMES_MAX 1024 /* of each list in rolled_back */
#define URLS_MAX  8    /* logins of clients that are tried */

/* A database of both revisions, beside its facts. */
struct returning_database {
	const struct jaco_service *then, *now;
	struct wire_strs scalars; /* paths that have its password */
};

struct returning {
	struct apply *apply;
	struct jaco_arena *arena;
	const struct wire_variables *uses;
	struct jaco_values then, now; /* the variables of the target, and those in force */
	struct jaco_scalars then_scalars, now_scalars;
	const struct jaco_manifest *manifest; /* of the target; NULL: it is not valid */
	struct returning_database *databases;
	struct jaco_rollback_facts facts;
	struct jaco_strmap used, images; /* names that the target uses at all, and in an image */
};

static void rollback_cleanup(struct returning *back)
{
	jaco_variables_close(&back->then);
	jaco_variables_close(&back->now);
	jaco_strmap_fini(&back->used);
	jaco_strmap_fini(&back->images);
}

/* The previous release recorded only the names that env.set had changed. */
uint64_t rollback_find_values_of(const struct apply *apply)
{
	if (apply->old_text.values_of)
		return apply->old_text.values_of;
	if (apply->old_variables.changed.n > 0 && apply->old.previous)
		return apply->old.previous;
	return apply->old.release ? apply->old.release : apply->old.revision;
}

static bool rollback_is_image(const char *path, struct jaco_arena *arena)
{
	return jaco_str_starts(path, "\nservices\n") &&
	       jaco_str_eq(jaco_variables_get_part(path, 2, arena), "image");
}

/* The variables behind the scalar at @path in @table. */
static struct wire_strs rollback_list_names(struct jaco_values *values,
					    const struct wire_variables *table, const char *path)
{
	const struct wire_variable_use *use = JACO_FIND(table->uses.v, table->uses.n, .keys, path);

	return use ? jaco_variables_expand(values, use).names : (struct wire_strs){.n = 0};
}

/* --- values --- */

static struct jaco_rollback_value *rollback_get_value(struct returning *back, const char *name)
{
	struct jaco_rollback_facts *facts = &back->facts;
	struct jaco_rollback_value *value = JACO_FIND(facts->values, facts->n_values, .name, name);

	if (value)
		return value;
	value = JACO_ARENA_APPEND(back->arena, facts->values, facts->n_values);
	*value = (struct jaco_rollback_value){
		name, .chooses_image = jaco_strmap_find(&back->images, name) != NULL,
		.is_latest = wire_strs_has(&back->apply->old_variables.changed, name)};
	return value;
}

static void rollback_read_uses(struct returning *back)
{
	for (size_t i = 0; i < back->uses->uses.n; i++) {
		const struct wire_variable_use *use = &back->uses->uses.v[i];
		struct wire_strs names = jaco_variables_expand(&back->then, use).names;

		for (size_t k = 0; k < names.n; k++) {
			jaco_strmap_put(&back->used, names.v[k], back);
			if (rollback_is_image(use->keys, back->arena))
				jaco_strmap_put(&back->images, names.v[k], back);
		}
	}
}

/* A value that no container of the target gets is left alone: the next apply may need it. */
static void rollback_compare_value(struct returning *back, const char *name)
{
	const struct wire_variables *record = &back->apply->env.record;
	const struct wire_variable *now = JACO_FIND(record->list.v, record->list.n, .name, name);
	const struct wire_variable *then = jaco_variables_find_set(&back->then, name);

	if (jaco_str_eq(now ? now->text : NULL, then ? then->text : NULL))
		return;
	if (back->uses->open.n > 0 || strchr(name, '/') || jaco_strmap_find(&back->used, name))
		rollback_get_value(back, name)->is_set = true;
}

static void rollback_read_values(struct returning *back, const struct wire_variables *table)
{
	const struct wire_variables *record = &back->apply->env.record;

	rollback_read_uses(back);
	for (size_t i = 0; i < record->list.n; i++)
		rollback_compare_value(back, record->list.v[i].name);
	for (size_t i = 0; i < table->list.n; i++)
		if (table->list.v[i].origin == JACO_ORIGIN_SET)
			rollback_compare_value(back, table->list.v[i].name);
}

/* --- databases --- */

/* Is the container of each replica still one from before @revision, and not about to stop? */
static bool rollback_is_untouched(const struct apply *apply, const char *service, uint64_t revision)
{
	const char *prefix = deploy_replicas_prefix(apply->arena, apply->old.name, service);
	bool has_any = false;

	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_replica, replica) {
		has_any = true;
		for (size_t i = 0; i < replica->generations.n; i++)
			if (replica->generations.v[i].revision >= revision &&
			    replica->generations.v[i].intent != JACO_INTENT_PREPARE)
				return false;
		if (replica->generations.n == 0 || replica->generations.v[0].revision >= revision)
			return false;
	}
	return has_any;
}

/* The database @name as revision @number has it; NULL: that is no longer known. */
static const struct jaco_service *rollback_find_earlier(const struct apply *apply, const char *name,
							uint64_t number)
{
	const struct wire_revision *revision =
		deploy_find_revision(apply->facts, apply->old.name, number);
	const struct jaco_manifest *manifest =
		revision ? secret_read_revision(apply->facts->seal_key, revision, apply->arena,
						&JACO_ERR_INIT)
			 : NULL;

	return manifest ? jaco_manifest_service(manifest, name) : NULL;
}

/* If the latest version has never started, one between the two may have.  A version that came with
 * another volume has left the target's files alone. */
static bool rollback_is_converted(const struct apply *apply, const struct jaco_service *then,
				  const struct jaco_service *now)
{
	const struct wire_service *record = deploy_service(&apply->old, now->name);
	uint64_t target = apply->cause->restored->number, upgraded = record ? record->upgraded : 0;
	const struct jaco_service *before;

	if (!jaco_major_find_one_way(then, now, apply->arena) ||
	    (upgraded <= target && !jaco_initial_keeps_data(then, now)))
		return false;
	if (!rollback_is_untouched(apply, now->name, upgraded ? upgraded : target + 1))
		return true;
	if (upgraded <= target + 1)
		return false;
	before = rollback_find_earlier(apply, now->name, upgraded - 1);
	return !before || (jaco_major_find_one_way(then, before, apply->arena) &&
			   !rollback_is_untouched(apply, now->name, target + 1));
}

/* Does the rollback return its dump, or a volume or directory with its data? */
static bool rollback_replaces(const struct apply *apply, const struct jaco_service *service)
{
	const struct wire_strs *parts = &apply->cause->replaced;

	for (size_t i = 0; i < parts->n; i++) {
		const struct jaco_backup *backup =
			update_find_backup(apply->old_manifest, parts->v[i]);

		if (backup && backup->kind == JACO_BACKUP_DUMP &&
		    jaco_str_eq(backup->service, service->name))
			return true;
		for (size_t k = 0; backup && k < service->n_mounts; k++)
			if (jaco_mounts_role(service, &service->mounts[k]) == JACO_MOUNTS_DATA &&
			    jaco_str_eq(service->mounts[k].source,
					backup->path ? backup->path : backup->part))
				return true;
	}
	return false;
}

/* Does it return to the data from before a major upgrade, which has the password of @then? */
static bool rollback_has_old_login(const struct apply *apply, const struct jaco_service *then)
{
	const char *ref = jaco_arena_printf(apply->arena, "%s/%s", apply->old.name, then->name);
	const struct wire_upgraded *upgrade =
		jaco_view_get(apply->facts->view, jaco_keys_upgraded(apply->arena, ref));
	const struct jaco_service *last;
	struct jaco_service same = *then;

	if (!upgrade || upgrade->created != apply->old.created || !upgrade->previous ||
	    upgrade->previous != jaco_major_of_postgres(then))
		return false;
	last = rollback_find_earlier(apply, then->name, upgrade->revision);
	if (!last)
		return true;
	same.mounts = last->mounts;
	same.n_mounts = last->n_mounts;
	return jaco_initial_compare(apply->old.name, last, &same, apply->arena).n_logins == 0;
}

/* Note those of @names whose own value in @table has @password. */
static void rollback_find_password(struct returning *back, struct jaco_values *values,
				   const struct wire_variables *table, struct wire_strs names,
				   const char *password, size_t at)
{
	for (size_t i = 0; names.n > 0 && i < table->list.n; i++) {
		const struct wire_variable *one = &table->list.v[i];

		if (wire_strs_has(&names, one->name) && one->text &&
		    rollback_url_has_password(jaco_variables_evaluate(values, one).text, password,
					      back->arena))
			rollback_get_value(back, one->name)->password_of =
				&back->facts.databases[at];
	}
}

/* Clients have the password wherever it has changed along with that of the database @at. */
static void rollback_read_password(struct returning *back, const struct wire_variables *table,
				   const struct jaco_initial_login *login, size_t at)
{
	const struct wire_variables *old = &back->apply->old_variables;

	for (size_t i = 0; i < back->then_scalars.n; i++) {
		const struct jaco_scalar *then = &back->then_scalars.v[i];
		const struct jaco_yaml_node *now =
			jaco_variables_find_scalar(&back->now_scalars, then->path);

		if (!now || jaco_str_eq(now->text, then->node->text) ||
		    rollback_is_image(then->path, back->arena) ||
		    !rollback_url_has_password(then->node->text, login->after, back->arena) ||
		    !rollback_url_has_password(now->text, login->before, back->arena))
			continue;
		wire_strs_add(&back->databases[at].scalars, then->path, back->arena);
		rollback_find_password(back, &back->then, table,
				       rollback_list_names(&back->then, table, then->path),
				       login->after, at);
		rollback_find_password(back, &back->now, old,
				       rollback_list_names(&back->now, old, then->path),
				       login->before, at);
	}
}

static void rollback_read_logins(struct returning *back, const struct wire_variables *table,
				 size_t at)
{
	const struct apply *apply = back->apply;
	struct jaco_rollback_database *facts = &back->facts.databases[at];
	struct jaco_initial_change change = jaco_initial_compare(
		apply->old.name, back->databases[at].now, back->databases[at].then, back->arena);

	for (size_t i = 0; i < change.n_logins; i++) {
		const struct jaco_initial_login *login = &change.logins[i];
		enum jaco_login answer =
			facts->is_replaced
				? JACO_LOGIN_UNKNOWN
				: looks_try_login(apply, facts->service, login->user, login->after);

		if (answer == JACO_LOGIN_ACCEPTED || facts->login == JACO_LOGIN_REFUSED)
			answer = facts->login;
		facts->login = answer;
		rollback_read_password(back, table, login, at);
	}
}

static void rollback_read_database(struct returning *back, const struct wire_variables *table,
				   const struct jaco_service *then, const struct jaco_service *now)
{
	const struct apply *apply = back->apply;
	const char *image = jaco_arena_printf(back->arena, "\nservices\n%s\nimage", now->name);
	struct wire_strs names = rollback_list_names(&back->now, &apply->old_variables, image);
	size_t at = back->facts.n_databases++;
	struct jaco_rollback_database *facts = &back->facts.databases[at];

	back->databases[at] = (struct returning_database){then, now};
	*facts = (struct jaco_rollback_database){
		now->name, .is_converted = rollback_is_converted(apply, then, now),
		.is_replaced = rollback_replaces(apply, now) || rollback_has_old_login(apply, then),
		.login = JACO_LOGIN_ACCEPTED,
		.has_new_password = apply->old.accepted > apply->cause->restored->number};
	for (size_t i = 0; facts->is_converted && i < names.n; i++)
		rollback_get_value(back, names.v[i])->version_of = facts;
	rollback_read_logins(back, table, at);
}

static bool rollback_is_password(const struct returning *back, const char *path)
{
	for (size_t i = 0; i < back->facts.n_databases; i++)
		if (wire_strs_has(&back->databases[i].scalars, path))
			return true;
	return false;
}

/* A client's @login that the variables of the database @at do not show gets its own entry.  Its URL
 * may simply be wrong, so a refusal counts only if the present password works. */
static void rollback_read_client(struct returning *back, const struct wire_variables *table,
				 const struct jaco_initial_login *login, size_t at)
{
	struct jaco_rollback_database facts = {
		back->facts.databases[at].service, .login = JACO_LOGIN_REFUSED,
		.is_replaced = back->facts.databases[at].is_replaced};
	size_t own = back->facts.n_databases;

	if (!facts.is_replaced) {
		enum jaco_login then =
			looks_try_login(back->apply, facts.service, login->user, login->after);
		enum jaco_login now =
			looks_try_login(back->apply, facts.service, login->user, login->before);

		if (then != JACO_LOGIN_REFUSED || now != JACO_LOGIN_ACCEPTED)
			return;
	}
	back->databases[own] =
		(struct returning_database){back->databases[at].then, back->databases[at].now};
	back->facts.databases[back->facts.n_databases++] = facts;
	rollback_read_password(back, table, login, own);
}

static void rollback_read_clients(struct returning *back, const struct wire_variables *table)
{
	size_t n_databases = back->facts.n_databases, n_tried = 0;

	for (size_t i = 0; i < back->then_scalars.n; i++) {
		const struct jaco_scalar *then = &back->then_scalars.v[i];
		const struct jaco_yaml_node *now =
			jaco_variables_find_scalar(&back->now_scalars, then->path);

		if (!now || jaco_str_eq(now->text, then->node->text) || !strstr(now->text, "://"))
			continue;
		for (size_t at = 0; at < n_databases && n_tried < URLS_MAX; at++) {
			struct jaco_initial_login login =
				rollback_url_compare(back->facts.databases[at].service, now->text,
						     then->node->text, back->arena);

			if (!login.user || !jaco_initial_applies(back->databases[at].then) ||
			    !jaco_initial_keeps_data(back->databases[at].now,
						     back->databases[at].then) ||
			    rollback_is_password(back, then->path))
				continue;
			n_tried++;
			rollback_read_client(back, table, &login, at);
		}
	}
}

static void rollback_read_databases(struct returning *back, const struct wire_variables *table)
{
	const struct jaco_manifest *old = back->apply->old_manifest;
	size_t n = old && back->manifest ? old->n_services : 0;

	back->databases = jaco_arena_alloc_n(back->arena, n + URLS_MAX, sizeof(*back->databases));
	back->facts.databases =
		jaco_arena_alloc_n(back->arena, n + URLS_MAX, sizeof(*back->facts.databases));
	for (size_t i = 0; i < n; i++) {
		const struct jaco_service *now = &old->services[i];
		const struct jaco_service *then = jaco_manifest_service(back->manifest, now->name);

		if (then &&
		    (jaco_initial_applies(then) || jaco_major_find_one_way(then, now, back->arena)))
			rollback_read_database(back, table, then, now);
	}
	rollback_read_clients(back, table);
}

/* Does the scalar at @path belong to a converted database, or have a password that is in doubt? */
static bool rollback_is_bound(const struct returning *back, const char *path)
{
	for (size_t i = 0; i < back->facts.n_databases; i++) {
		const struct jaco_rollback_database *one = &back->facts.databases[i];

		if (one->is_converted &&
		    jaco_str_starts(
			    path, jaco_arena_printf(back->arena, "\nservices\n%s\n", one->service)))
			return true;
		if (one->login != JACO_LOGIN_ACCEPTED &&
		    wire_strs_has(&back->databases[i].scalars, path))
			return true;
	}
	return false;
}

static bool rollback_has_other_scalar(const struct returning *back,
				      const struct jaco_scalars *these,
				      const struct jaco_scalars *those)
{
	for (size_t i = 0; i < these->n; i++) {
		const struct jaco_yaml_node *other =
			jaco_variables_find_scalar(those, these->v[i].path);

		if (!(other && jaco_str_eq(other->text, these->v[i].node->text)) &&
		    !rollback_is_bound(back, these->v[i].path))
			return true;
	}
	return false;
}

static bool rollback_has_other_changes(const struct returning *back)
{
	const struct apply *apply = back->apply;
	struct wire_bin then = apply->cause->restored->jaco, now = apply->old_text.jaco;

	return then.n != now.n || memcmp(then.data, now.data, now.n) != 0 ||
	       !jaco_pins_have_same_updates(apply->cause->restored, &apply->old_text) ||
	       rollback_has_other_scalar(back, &back->then_scalars, &back->now_scalars) ||
	       rollback_has_other_scalar(back, &back->now_scalars, &back->then_scalars);
}

/* --- the result --- */

static void rollback_add_name(struct wire_strs *names, const char *name, struct jaco_arena *arena)
{
	if (names->n < NAMES_MAX)
		wire_strs_add(names, name, arena);
}

/* An entry without a text stands for a variable that was unset. */
static void rollback_return_value(struct returning *back, const struct jaco_rollback_value *value)
{
	struct apply *apply = back->apply;
	struct wire_variables *suspected = &apply->rollback.suspected;
	const struct wire_variable *now =
		JACO_FIND(apply->env.record.list.v, apply->env.record.list.n, .name, value->name);

	if (value->fate == JACO_ROLLBACK_SUSPECTED && suspected->spare.n < NAMES_MAX)
		*JACO_ARENA_APPEND(back->arena, suspected->spare.v, suspected->spare.n) =
			now ? *now
			    : (struct wire_variable){.name = value->name,
						     .origin = JACO_ORIGIN_SET};
	env_replace(&apply->env, value->name, jaco_variables_find_set(&back->then, value->name),
		    back->arena);
	rollback_add_name(&apply->rollback.returned, value->name, back->arena);
}

static void rollback_change_values(struct returning *back, struct wire_rolled_back *answer)
{
	struct apply_rollback *out = &back->apply->rollback;

	for (size_t i = 0; i < back->facts.n_values; i++) {
		const struct jaco_rollback_value *value = &back->facts.values[i];

		if (jaco_rollback_returns(value) && value->is_set)
			rollback_return_value(back, value);
		if (jaco_rollback_returns(value))
			continue;
		wire_strs_add(&out->kept, value->name, back->arena);
		if (value->fate == JACO_ROLLBACK_STAYS)
			rollback_add_name(&answer->kept, value->name, back->arena);
		else
			wire_strs_add(&out->names, value->name, back->arena);
		if (value->fate == JACO_ROLLBACK_PASSWORD)
			rollback_add_name(&answer->passwords, value->name, back->arena);
	}
	answer->returned = out->returned;
	out->changed = out->is_retry ? answer->kept : out->returned;
}

/* The result is what rules/rollback.h has decided. */
static void rollback_assert_values(const struct returning *back)
{
	const struct apply *apply = back->apply;
	const struct wire_variables *record = &apply->env.record;

	for (size_t i = 0; i < back->facts.n_values; i++) {
		const struct jaco_rollback_value *value = &back->facts.values[i];
		const struct wire_variable *now =
			JACO_FIND(record->list.v, record->list.n, .name, value->name);
		const struct wire_variable *then =
			jaco_variables_find_set(&back->then, value->name);
		bool is_as_then = jaco_str_eq(now ? now->text : NULL, then ? then->text : NULL);

		JACO_ASSERT(!value->is_set ||
			    is_as_then == jaco_rollback_returns(value)); /* rule 1 */
		JACO_ASSERT(value->fate != JACO_ROLLBACK_PASSWORD ||
			    wire_strs_has(&apply->rollback.names, value->name)); /* rule 2 */
		JACO_ASSERT(value->fate != JACO_ROLLBACK_VERSION ||
			    wire_strs_has(&apply->rollback.names, value->name)); /* rule 3 */
	}
	JACO_ASSERT(apply->rollback.suspected.spare.n == 0 ||
		    (apply->cause->undoes && apply->rollback.is_retry)); /* rule 4 */
}

static void rollback_try_suspected(struct apply *apply)
{
	for (size_t i = 0; i < apply->old_variables.spare.n; i++) {
		const struct wire_variable *one = &apply->old_variables.spare.v[i];

		env_replace(&apply->env, one->name, one->text ? one : NULL, apply->arena);
		rollback_add_name(&apply->rollback.changed, one->name, apply->arena);
	}
}

static void rollback_keep_password(struct returning *back, const char *path,
				   struct wire_rolled_back *answer)
{
	const char *kept = rollback_keep_scalar(back->apply, path);

	if (rollback_list_names(&back->now, &back->apply->old_variables, path).n == 0)
		rollback_add_name(&answer->passwords, kept, back->arena);
}

static void rollback_keep_databases(struct returning *back, struct wire_rolled_back *answer)
{
	for (size_t i = 0; i < back->facts.n_databases; i++) {
		const struct jaco_rollback_database *one = &back->facts.databases[i];
		const struct returning_database *database = &back->databases[i];

		for (size_t k = 0; one->keeps_password && k < database->scalars.n; k++)
			rollback_keep_password(back, database->scalars.v[k], answer);
		if (one->is_replaced)
			wire_strs_add(&back->apply->rollback.replaced, one->service, back->arena);
		if (!one->keeps_image)
			continue;
		rollback_keep_service(back->apply, database->now);
		wire_dict_add(&answer->databases, one->service, database->now->image, back->arena);
	}
}

/* What is kept may use variables that the target does not have. */
static void rollback_keep_new_names(struct returning *back, const struct wire_variables *table)
{
	struct apply *apply = back->apply;
	const struct wire_variables *old = &apply->old_variables;

	for (size_t i = 0; apply->rollback.paths.n > 0 && i < old->uses.n; i++) {
		struct wire_strs names = {.n = 0};

		if (rollback_keeps_path(apply, old->uses.v[i].keys))
			names = jaco_variables_expand(&back->now, &old->uses.v[i]).names;
		for (size_t k = 0; k < names.n; k++) {
			const struct wire_variable *then =
				JACO_FIND(table->list.v, table->list.n, .name, names.v[k]);

			if (!then || !then->text)
				wire_strs_add(&apply->rollback.names, names.v[k], back->arena);
		}
	}
}

static int rollback_refuse_futile(const struct jaco_rollback *result, struct jaco_err *err)
{
	if (result->kept_database)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the new version of %s has converted its files",
				    result->kept_database);
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "the database no longer accepts the earlier password");
}

/* Keeping a version that has never started would convert the files once more. */
static int rollback_check_started(const struct returning *back, struct jaco_err *err)
{
	const struct apply *apply = back->apply;

	for (size_t i = 0; i < back->facts.n_databases; i++) {
		const char *name = back->facts.databases[i].service;
		const struct wire_service *record = deploy_service(&apply->old, name);

		if (back->facts.databases[i].keeps_image && record && record->upgraded &&
		    rollback_is_untouched(apply, name, record->upgraded) &&
		    deploy_find_revision(apply->facts, apply->old.name, record->upgraded - 1))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%s must keep the version that it runs, which has "
					    "converted its files. First run: jaco rollback %s "
					    "--to %" PRIu64,
					    name, apply->old.name, record->upgraded - 1);
	}
	return 0;
}

int rollback_decide(struct apply *apply, struct jaco_yaml_node *then,
		    const struct wire_variables *table, const struct wire_variables *uses,
		    struct jaco_err *err)
{
	struct jaco_arena *arena = apply->arena;
	const struct deploy_cause *cause = apply->cause;
	__attribute__((cleanup(rollback_cleanup))) struct returning back = {
		apply,
		arena,
		uses,
		jaco_variables_open(table, arena),
		jaco_variables_open(&apply->old_variables, arena),
		jaco_variables_list_scalars(then, arena),
		jaco_variables_list_scalars(apply->old_files.compose_tree, arena),
		.facts = {cause->undoes != 0,
			  cause->restored->number >= rollback_find_values_of(apply),
			  apply->old_variables.spare.n > 0}};
	struct wire_rolled_back *answer = cause->rolled_back;
	struct documents files = apply->files;
	struct jaco_findings findings;
	struct jaco_rollback result;

	files.compose_tree = then;
	if (documents_resolve(&files, &findings, &back.manifest, &JACO_ERR_INIT) < 0)
		back.manifest = NULL;
	else /* a restore has given its data another volume */
		deploy_resolve(apply->facts->view, &apply->old, back.manifest, arena);
	rollback_read_values(&back, table);
	rollback_read_databases(&back, table);
	back.facts.has_other_changes = rollback_has_other_changes(&back);
	result = jaco_rollback_decide(&back.facts);
	if (rollback_check_started(&back, err) < 0)
		return jaco_err_pass(err);
	if (result.is_futile && cause->undoes && !looks_are_pending(apply))
		return rollback_refuse_futile(&result, err);
	apply->rollback = (struct apply_rollback){.target = back.manifest,
						  .only_values = back.facts.only_values,
						  .is_retry = result.is_retry};
	answer->kept.n = answer->passwords.n = answer->databases.n = 0; /* of an earlier round */
	rollback_change_values(&back, answer);
	rollback_assert_values(&back);
	if (cause->undoes)
		rollback_try_suspected(apply);
	rollback_keep_databases(&back, answer);
	rollback_keep_new_names(&back, table);
	return 0;
}

bool rollback_keeps_path(const struct apply *apply, const char *path)
{
	for (size_t i = 0; i < apply->rollback.paths.n; i++) {
		const char *kept = apply->rollback.paths.v[i];

		if (jaco_str_starts(path, kept) && strchr("\n", path[strlen(kept)]))
			return true;
	}
	return false;
}

/* --- images --- */

static int rollback_check_image(const struct apply *apply, const struct jaco_service *service,
				struct jaco_err *err)
{
	const struct wire_revision *restored = apply->cause->restored;
	const struct jaco_service *then =
		jaco_manifest_service(apply->rollback.target, service->name);

	if (!then || service->backup ||
	    wire_dict_get(&apply->cause->rolled_back->databases, service->name))
		return 0;
	if (!jaco_str_eq(then->image, service->image) && !apply->cause->undoes &&
	    !jaco_imageref_is_same_tag(then->image, service->image))
		return jaco_err_set(err, JACO_CONFLICT,
				    "%s cannot return to %.200s: a variable chooses its image, and "
				    "also that of a database that has converted its files. Add "
				    "--with-data, or give the database its own variable",
				    service->name, then->image);
	if (apply->cause->replaced.n == 0 || service->job ||
	    looks_find_image(apply, service, jaco_pins_find(restored, service)))
		return 0;
	jaco_err_set(err, JACO_IMAGE_PULL_FAILED,
		     "nothing was changed: no node has the image %.200s of revision %" PRIu64
		     ", and it cannot be pulled",
		     service->image, restored->number);
	jaco_err_detail(err, "hint",
			"make it available with jaco image push or jaco registry login");
	return jaco_err_pass(err);
}

int rollback_check_images(const struct apply *apply, struct jaco_err *err)
{
	for (size_t i = 0; apply->rollback.target && i < apply->manifest->n_services; i++)
		if (rollback_check_image(apply, &apply->manifest->services[i], err) < 0)
			return jaco_err_pass(err);
	return 0;
}

void rollback_put(const struct apply *apply, struct draft *txn)
{
	for (size_t i = 0; apply->cause->restored && i < apply->old.services.n; i++) {
		const struct wire_service *old = &apply->old.services.v[i];
		const char *prefix =
			deploy_replicas_prefix(apply->arena, apply->old.name, old->name);
		const struct jaco_view_entry *entry;

		if (old->upgraded <= apply->cause->restored->number ||
		    !rollback_is_untouched(apply, old->name, old->upgraded))
			continue;
		JACO_VIEW_FOREACH(apply->facts->view, prefix, entry)
			draft_compare(txn, jaco_arena_strdup(txn->arena, entry->key),
				      entry->revision);
	}
}
