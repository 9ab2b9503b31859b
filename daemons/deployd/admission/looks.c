/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/looks.h"

#include "daemons/deployd/admission/images.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/needs.h"
#include "libjaco/wire/records.h"

#define LOOKS_MAX  128
#define ROUNDS_MAX 4  /* the paths, the logins, the data, and what an answer leads to */
#define PATHS_MAX  64 /* places_query in runtimed.def */

/* Returns the look if it was noted before.  A read-only token must not learn the names of files. */
static const struct admission_look *looks_want(const struct apply *apply, const char *key,
					       const struct jaco_method *method, const void *req)
{
	struct admission_looks *looks = apply->looks;
	const struct admission_look *known;
	void *copy;

	if (!looks || apply->call->read_only)
		return NULL;
	known = JACO_FIND(looks->v, looks->n, .key, key);
	if (known || looks->n == LOOKS_MAX || looks->n_rounds == ROUNDS_MAX)
		return known;
	copy = jaco_arena_alloc(apply->arena, method->in->size); /* it outlives the facts */
	if (jaco_copy_msg(method->in, req, apply->arena, copy, &JACO_ERR_INIT) >= 0)
		*JACO_ARENA_APPEND(apply->arena, looks->v, looks->n) =
			(struct admission_look){key, method, copy};
	return NULL;
}

static void looks_add_path(const struct apply *apply, const char *path, struct wire_strs *paths)
{
	if (paths->n < PATHS_MAX && *path == '/' && strlen(path) <= JACO_PLACE_MAX)
		wire_strs_add(paths, path, apply->arena);
}

void looks_want_paths(const struct apply *apply)
{
	const struct wire_deployment *next = jaco_records_deployment(apply->manifest, apply->arena);
	struct wire_places_query query = {.has = 0};

	for (size_t i = 0; i < next->pieces.n; i++) {
		const struct wire_piece *piece = &next->pieces.v[i];
		const struct jaco_directory *directory =
			piece->name ? jaco_manifest_directory(apply->manifest, piece->name) : NULL;

		if ((!piece->name || (directory && *directory->source == '/')) &&
		    !jaco_pieces_access_by_any(apply->old_manifest, piece->place))
			looks_add_path(apply, piece->place, &query.paths);
	}
	for (size_t i = 0; i < next->services.n; i++) {
		const struct wire_service *now = &next->services.v[i];
		const struct wire_service *old = jaco_records_service(&apply->old, now->name);

		for (size_t k = 0; k < now->needs.n; k++) {
			const struct wire_need *need = &now->needs.v[k];

			if (jaco_needs_is_path(need) && (apply->old_manifest || now->standby_of) &&
			    !(old && JACO_FIND(old->needs.v, old->needs.n, .what, need->what)))
				looks_add_path(apply, need->what, &query.paths);
		}
	}
	if (query.paths.n > 0)
		(void)looks_want(apply, "paths", &wire_runtimed_volume_look, &query);
}

static const struct admission_look *looks_list_volumes(const struct apply *apply)
{
	return looks_want(apply, "volumes", &wire_runtimed_volume_list,
			  &(struct wire_nothing){.has = 0});
}

void looks_want_volumes(const struct apply *apply)
{
	(void)looks_list_volumes(apply);
}

/* The facts have the listing, but only the look tells whether it is fresh. */
static bool looks_lacks_volume(const struct apply *apply, const char *node, const char *name)
{
	const struct jaco_copies_member *member = jaco_copies_member(&apply->copies, node);
	const struct admission_look *look = looks_list_volumes(apply);

	for (size_t i = 0; member && look && i < look->n_rows; i++) {
		const struct wire_volume_seen *row = look->rows[i];

		if (row->seen && jaco_str_eq(row->node, node))
			return jaco_copies_look(&apply->copies, member, name).content ==
			       JACO_CONTENT_MISSING;
	}
	return false;
}

static enum jaco_content looks_peek(const struct apply *apply, struct looks_spot spot)
{
	struct wire_volume_peek query = {.node = spot.node,
					 .volume = *spot.place == '/' ? NULL : spot.place,
					 .path = *spot.place == '/' ? spot.place : NULL,
					 .inner = spot.inner,
					 .pattern = spot.pattern};
	const char *key =
		jaco_arena_printf(apply->arena, "%s\n%s\n%s\n%s", spot.node, spot.place,
				  spot.inner ? spot.inner : "", spot.pattern ? spot.pattern : "");
	const struct admission_look *look =
		looks_want(apply, key, &wire_runtimed_volume_peek, &query);

	return look && look->n_rows > 0 ? ((const struct wire_obs_place *)look->rows[0])->content
					: JACO_CONTENT_UNKNOWN;
}

enum jaco_content looks_find(const struct apply *apply, struct looks_spot spot)
{
	const struct jaco_manifest *old = apply->old_manifest;
	const struct jaco_volume *volume;
	enum jaco_content content;

	if (!spot.node || !spot.place)
		return JACO_CONTENT_UNKNOWN;
	volume = JACO_FIND(old->volumes, old->n_volumes, .engine_name, spot.place);
	content = looks_peek(apply, spot);
	if (!volume)
		return content;
	if (content == JACO_CONTENT_UNKNOWN && !volume->is_kept &&
	    looks_lacks_volume(apply, spot.node, spot.place))
		return JACO_CONTENT_MISSING;
	/* the engine mounts a share or a device only while a container uses it */
	if ((volume->is_external || volume->driver_opts.n > 0) &&
	    looks_peek(apply, (struct looks_spot){spot.node, spot.place}) != JACO_CONTENT_FILLED) {
		spot.place = jaco_mounts_find_bound(volume);
		return spot.place ? looks_peek(apply, spot) : JACO_CONTENT_UNKNOWN;
	}
	return content;
}

enum jaco_login looks_try_login(const struct apply *apply, const char *service, const char *user,
				const char *password)
{
	struct jaco_copies copies = api_facts_get_copies(apply->facts, &apply->old);
	struct wire_database_query query = {.node = jaco_copies_find_last(&copies, service),
					    .deployment = apply->old.name,
					    .service = service,
					    .user = user,
					    .password = password};
	const char *key =
		jaco_arena_printf(apply->arena, "login %s\n%s\n%s", service, user, password);
	const struct admission_look *look =
		query.node ? looks_want(apply, key, &wire_runtimed_database_check, &query) : NULL;
	const struct wire_database_state *state = look && look->n_rows > 0 ? look->rows[0] : NULL;

	if (state && state->accepted)
		return JACO_LOGIN_ACCEPTED;
	return state && state->refused ? JACO_LOGIN_REFUSED : JACO_LOGIN_UNKNOWN;
}

/* True as long as there is no answer. */
static bool looks_has_image(const struct apply *apply, const char *image,
			    const struct jaco_method *method, const void *req)
{
	const char *key = jaco_arena_printf(apply->arena, "%s %s", method->name, image);
	const struct admission_look *look = looks_want(apply, key, method, req);

	if (!look || look >= apply->looks->v + apply->looks->n_answered)
		return true;
	for (size_t i = 0; i < look->n_rows; i++)
		if (((const struct wire_image_row *)look->rows[i])->id)
			return true;
	return false;
}

static bool looks_lists_image(const struct apply *apply, const char *image)
{
	return looks_has_image(apply, image, &wire_imaged_image_list,
			       &(struct wire_image_query){.image = image, .expect = true});
}

/* A copy between nodes keeps no digest, and engines may disagree about the id. */
bool looks_find_image(const struct apply *apply, const struct jaco_service *service,
		      const struct wire_pin *pin)
{
	struct wire_image_pull pull = {.node = images_choose_puller(apply, service->name, NULL),
				       .image = pin ? pin->content : service->image,
				       .platform = service->platform};
	bool has_id = pin && pin->id && looks_lists_image(apply, pin->id);

	return looks_lists_image(apply, pull.image) || has_id || !pull.node ||
	       looks_has_image(apply, pull.image, &wire_imaged_image_pull, &pull);
}
