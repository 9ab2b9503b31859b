/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/spec.h"

#include <inttypes.h>
#include <string.h>
#include <sys/utsname.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/constraint.h"
#include "libjaco/rules/data.h"
#include "libjaco/wire/records.h"

/* Of images built for several platforms, use the one for this node. */
static void choose_images(const struct jaco_manifest *manifest)
{
	struct utsname machine;
	const char *arch = uname(&machine) == 0 ? jaco_arch_name(machine.machine) : "";
	size_t n = strlen(arch);

	for (size_t i = 0; i < manifest->n_services; i++) {
		struct jaco_service *service = &manifest->services[i];

		for (size_t k = 0; k < service->images.n; k++) {
			const struct jaco_pair *image = &service->images.items[k];
			const char *slash = strchr(image->key, '/');

			if (slash && jaco_str_starts(slash + 1, arch) && strchr("/", slash[1 + n]))
				service->image = image->value;
		}
	}
}

static void spec_copy_pins(struct spec *spec, const struct wire_revision *record)
{
	spec->pins.images.v =
		jaco_arena_alloc_n(&spec->arena, record->images.n + 1, sizeof(struct wire_pin));
	for (size_t i = 0; i < record->images.n; i++)
		if (jaco_copy_msg(&wire_pin_desc, &record->images.v[i], &spec->arena,
				  &spec->pins.images.v[spec->pins.images.n], NULL) >= 0)
			spec->pins.images.n++;
}

static void parse(struct spec *spec, const struct wire_revision *record)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&spec->arena);
	struct wire_revision own = *record;
	struct jaco_err err = JACO_ERR_INIT;

	spec->time_ms = (int64_t)record->time;
	spec->is_strict = record->strict && !record->release; /* a takeover must not fail for it */
	spec_copy_pins(spec, record);
	for (size_t i = 0; i < record->set_values.n; i++)
		wire_strs_add(&spec->set_values, record->set_values.v[i], &spec->arena);
	/* The texts of a manifest point into its documents, and the view may drop the record. */
	own.jaco.data = jaco_arena_strndup(&spec->arena, record->jaco.data, record->jaco.n);
	own.compose.data =
		jaco_arena_strndup(&spec->arena, record->compose.data, record->compose.n);
	if (jaco_records_manifest(&own, &findings, &spec->manifest, &err) < 0)
		jaco_str_format(spec->error, sizeof(spec->error), "%.500s", err.text);
	else
		choose_images(spec->manifest);
}

static const struct jaco_view_entry *spec_find_record(const struct jaco_view *view,
						      const char *deployment, uint64_t revision)
{
	char key[JACO_KEY_MAX];

	jaco_str_format(key, sizeof(key), "/revision/%s/%" PRIu64, deployment, revision);
	return jaco_view_entry(view, key);
}

static const struct spec *spec_load(struct spec_cache *cache, const struct jaco_view *view,
				    const char *deployment, uint64_t revision, uint64_t epoch)
{
	const struct jaco_view_entry *record = spec_find_record(view, deployment, revision);
	struct spec *spec;

	TAILQ_FOREACH(spec, cache, entry) {
		if (spec->is_stale || spec->revision != revision || spec->epoch != epoch ||
		    !jaco_str_eq(spec->deployment, deployment))
			continue;
		/* A deployment that is deleted and applied again counts from 1 once more. */
		spec->is_stale = record && record->revision != spec->stored;
		if (spec->is_stale)
			break;
		spec->is_used = true;
		return spec;
	}
	if (!record)
		return NULL;
	spec = jaco_alloc(sizeof(*spec));
	jaco_str_copy(spec->deployment, sizeof(spec->deployment), deployment);
	spec->revision = revision;
	spec->epoch = epoch;
	spec->stored = record->revision;
	spec->is_used = true;
	parse(spec, record->msg);
	if (spec->manifest && epoch) {
		struct jaco_data data = jaco_data_read_named(view, deployment, &spec->arena);

		jaco_data_resolve(&data, epoch, spec->manifest, &spec->arena);
		spec->is_strict &= epoch < (uint64_t)spec->time_ms; /* nor must a later switch */
	}
	TAILQ_INSERT_TAIL(cache, spec, entry);
	return spec;
}

const struct spec *spec_get(struct spec_cache *cache, const struct jaco_view *view,
			    const char *deployment, uint64_t revision)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);

	return spec_load(cache, view, deployment, revision, record ? record->epoch : 0);
}

const struct spec *spec_refresh(struct spec_cache *cache, const struct jaco_view *view,
				const struct spec *last, const char *deployment, uint64_t revision,
				uint64_t epoch)
{
	const struct jaco_view_entry *record = spec_find_record(view, deployment, revision);

	if (!last || last->is_stale || last->revision != revision || last->epoch != epoch ||
	    !jaco_str_eq(last->deployment, deployment) ||
	    (record && record->revision != last->stored))
		return spec_load(cache, view, deployment, revision, epoch);
	((struct spec *)last)->is_used = true; /* it is the cache's own */
	return last;
}

static void drop(struct spec_cache *cache, struct spec *spec)
{
	TAILQ_REMOVE(cache, spec, entry);
	jaco_arena_fini(&spec->arena);
	jaco_free(spec);
}

void spec_sweep(struct spec_cache *cache)
{
	struct spec *spec = TAILQ_FIRST(cache);

	while (spec) {
		struct spec *next = TAILQ_NEXT(spec, entry);

		if (!spec->is_used || spec->is_stale)
			drop(cache, spec);
		else
			spec->is_used = false;
		spec = next;
	}
}

void spec_fini(struct spec_cache *cache)
{
	struct spec *spec;

	while ((spec = TAILQ_FIRST(cache)))
		drop(cache, spec);
}
