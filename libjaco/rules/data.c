/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/data.h"

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/ids.h"

#define FORMER_MAX 16 /* data.former in state.def */

struct jaco_data jaco_data_read(const struct jaco_view *view,
				const struct wire_deployment *deployment, struct jaco_arena *arena)
{
	struct jaco_data data = {.n = 0};

	for (size_t i = 0; i < deployment->data.n; i++) {
		const struct wire_data *record = jaco_keys_find_data(view, deployment->data.v[i]);

		if (record)
			*JACO_ARENA_APPEND(arena, data.v, data.n) = *record;
	}
	if (!deployment->revision) /* it is not stored, so it lists no ids */
		JACO_VIEW_FOREACH_RECORD(view, "/data/", wire_data, record)
			if (JACO_FIND(record->names.v, record->names.n, .deployment,
				      deployment->name))
				*JACO_ARENA_APPEND(arena, data.v, data.n) = *record;
	jaco_data_add_legacy(&data, view, deployment, arena);
	return data;
}

struct jaco_data jaco_data_read_named(const struct jaco_view *view, const char *name,
				      struct jaco_arena *arena)
{
	const struct wire_deployment *stored = jaco_keys_find_deployment(view, name);

	return jaco_data_read(view, stored ? stored : &(struct wire_deployment){.name = name},
			      arena);
}

struct wire_data *jaco_data_find(const struct jaco_data *data, const char *place)
{
	return JACO_FIND(data->v, data->n, .place, place);
}

/* The list of former copies is bounded, and begins with the conversion of the record. */
const struct wire_data *jaco_data_trace(const struct jaco_data *data, const char *place,
					const char *volume)
{
	const struct wire_data *named = NULL;

	if (*place == '/')
		return jaco_data_find(data, place);
	for (size_t i = 0; i < data->n; i++) {
		const struct wire_data *one = &data->v[i];

		if (JACO_FIND(one->former.v, one->former.n, .place, place))
			return one;
		if (*one->place != '/' && JACO_FIND(one->names.v, one->names.n, .volume, volume))
			named = one;
	}
	return named;
}

/* --- names --- */

bool jaco_data_has_name(const struct jaco_data *data, const char *deployment, const char *volume)
{
	for (size_t i = 0; i < data->n; i++)
		for (size_t k = 0; *data->v[i].place != '/' && k < data->v[i].names.n; k++)
			if (jaco_str_eq(data->v[i].names.v[k].deployment, deployment) &&
			    jaco_str_eq(data->v[i].names.v[k].volume, volume))
				return true;
	return false;
}

struct wire_data_name jaco_data_name(const char *deployment, const struct jaco_volume *volume)
{
	const char *written = jaco_pieces_get_written(volume);
	char usual[JACO_ENGINE_NAME_BYTES];

	(void)jaco_engine_name_render(usual, deployment, volume->name);
	return (struct wire_data_name){.deployment = deployment,
				       .volume = volume->name,
				       .instead = jaco_str_eq(written, usual) ? NULL : written,
				       .mount = volume->anonymous_at,
				       .bound = jaco_pieces_get_bound(volume)};
}

bool jaco_data_is_same_name(const struct wire_data_name *a, const struct wire_data_name *b)
{
	return jaco_str_eq(a->deployment, b->deployment) && jaco_str_eq(a->volume, b->volume) &&
	       jaco_str_eq(a->instead, b->instead);
}

struct wire_data *jaco_data_lookup(const struct jaco_data *data, const char *deployment,
				   const struct jaco_volume *volume,
				   const struct wire_data_name **out_name)
{
	struct wire_data_name name = jaco_data_name(deployment, volume);

	for (size_t i = 0; i < data->n; i++)
		for (size_t k = 0; *data->v[i].place != '/' && k < data->v[i].names.n; k++) {
			if (!jaco_data_is_same_name(&data->v[i].names.v[k], &name))
				continue;
			if (out_name)
				*out_name = &data->v[i].names.v[k];
			return &data->v[i];
		}
	return NULL;
}

const struct wire_data_name *jaco_data_find_keeper(const struct wire_data *record,
						   const char *deployment)
{
	char own[JACO_ENGINE_NAME_BYTES];

	(void)jaco_engine_name_render(own, deployment, "");
	for (size_t i = 0; i < record->names.n; i++) {
		const struct wire_data_name *name = &record->names.v[i];

		if (!jaco_str_eq(name->deployment, deployment) &&
		    !(name->instead && jaco_str_starts(name->instead, own)))
			return name;
	}
	return NULL;
}

/* --- epochs --- */

static const char *data_find_copy(const struct wire_data *record, uint64_t epoch)
{
	const char *place = record->place;
	uint64_t since = record->epoch;

	for (size_t i = 0; since > epoch && i < record->former.n; i++) {
		place = record->former.v[i].place;
		since = record->former.v[i].epoch;
	}
	JACO_ASSERT(epoch < record->epoch || place == record->place); /* rule 4 */
	return place;
}

void jaco_data_resolve(const struct jaco_data *data, uint64_t epoch,
		       const struct jaco_manifest *manifest, struct jaco_arena *arena)
{
	for (size_t i = 0; data->n > 0 && i < manifest->n_volumes; i++) {
		const struct jaco_volume *volume = &manifest->volumes[i];
		const struct wire_data_name *name = NULL;
		const struct wire_data *record =
			jaco_data_lookup(data, manifest->deployment, volume, &name);

		if (record && record->id && name->epoch <= epoch)
			jaco_pieces_redirect(
				manifest, volume->name,
				jaco_arena_strdup(arena, data_find_copy(record, epoch)));
	}
}

void jaco_data_switch(struct wire_data *record, const char *place, const char *node, uint64_t epoch,
		      struct jaco_arena *arena)
{
	struct wire_data_copy *former = jaco_arena_alloc_n(arena, FORMER_MAX, sizeof(*former));
	size_t n = 0;

	JACO_ASSERT(epoch > record->epoch); /* rule 3 */
	if (*place != '/')
		former[n++] = (struct wire_data_copy){
			.place = record->place, .epoch = record->epoch, .node = record->node};
	for (size_t i = 0; i < record->former.n && n < FORMER_MAX; i++)
		former[n++] = record->former.v[i];
	*record = (struct wire_data){.id = record->id,
				     .place = place,
				     .node = node,
				     .epoch = epoch,
				     .former = {former, n},
				     .names = record->names};
}

bool jaco_data_is_replaced(const struct jaco_view *view, const struct wire_deployment *deployment,
			   const struct wire_service *service, const struct wire_replica_gen *gen)
{
	return service && jaco_data_epoch(gen->epoch, gen->revision) <
				  jaco_data_get_epoch(view, deployment, service);
}
