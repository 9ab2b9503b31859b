/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/wire/pins.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/imageref.h"

bool jaco_pins_is_tag(const char *image)
{
	return image && !strchr(image, '@') && !jaco_str_starts(image, "sha256:") &&
	       !jaco_str_starts(image, JACO_BUILT);
}

bool jaco_pins_applies(const struct jaco_service *service)
{
	return jaco_pins_is_tag(service->image) && !service->backup && service->images.n == 0;
}

const struct wire_pin *jaco_pins_find_own(const struct wire_revision *revision, const char *name)
{
	return revision ? JACO_FIND(revision->images.v, revision->images.n, .service, name) : NULL;
}

static bool pins_is_for(const struct wire_pin *pin, const struct jaco_service *service)
{
	return jaco_str_eq(pin->platform, service->platform) &&
	       (jaco_str_eq(pin->image, service->image) ||
		jaco_imageref_is_same_tag(pin->image, service->image));
}

const struct wire_pin *jaco_pins_find(const struct wire_revision *revision,
				      const struct jaco_service *service)
{
	const struct wire_pin *own = jaco_pins_find_own(revision, service->name);

	if (!revision || !jaco_pins_applies(service))
		return NULL;
	if (own && pins_is_for(own, service))
		return own;
	for (size_t i = 0; i < revision->images.n; i++)
		if (pins_is_for(&revision->images.v[i], service))
			return &revision->images.v[i];
	return NULL;
}

const struct wire_pin *jaco_pins_find_tag(const struct wire_revision *revision, const char *image)
{
	return revision ? JACO_FIND(revision->images.v, revision->images.n, .image, image) : NULL;
}

/* "sha256:...": engines spell the repository differently. */
static const char *pins_get_digest(const struct wire_pin *pin)
{
	const char *at = strchr(pin->content, '@');

	return at ? at + 1 : pin->content;
}

bool jaco_pins_is_same(const struct wire_pin *a, const struct wire_pin *b)
{
	return jaco_str_eq(pins_get_digest(a), pins_get_digest(b)) ||
	       (a->id && jaco_str_eq(a->id, b->id)) || (a->sum && jaco_str_eq(a->sum, b->sum));
}

static bool pins_has_updates_of(const struct wire_revision *revision,
				const struct wire_revision *other)
{
	for (size_t i = 0; i < other->images.n; i++) {
		const struct wire_pin *pin = &other->images.v[i];
		const struct wire_pin *own =
			pin->update ? jaco_pins_find_own(revision, pin->service) : pin;

		if (!own || own->update != pin->update || !jaco_str_eq(own->content, pin->content))
			return false;
	}
	return true;
}

bool jaco_pins_have_same_updates(const struct wire_revision *a, const struct wire_revision *b)
{
	return pins_has_updates_of(a, b) && pins_has_updates_of(b, a);
}

void jaco_pins_hash(const struct wire_revision *revision, const struct jaco_manifest *manifest,
		    struct jaco_arena *arena)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		struct jaco_service *service = &manifest->services[i];
		const struct wire_pin *pin = jaco_pins_find_own(revision, service->name);
		const char *text;

		if (!pin || !pin->update)
			continue;
		service->update = jaco_arena_strdup(arena, pins_get_digest(pin));
		text = jaco_arena_printf(arena, "%s %s", service->spec_hash, service->update);
		jaco_sha256_text(text, strlen(text), service->spec_hash);
	}
}

const char *jaco_pins_describe(const struct wire_pin *pin, const struct wire_pin *other,
			       struct jaco_arena *arena)
{
	char date[JACO_RFC3339_BYTES];
	const char *digest = jaco_arena_printf(arena, "%.19s", pins_get_digest(pin));

	if (!pin->version)
		return digest;
	if (!other || !pin->created || !jaco_str_eq(pin->version, other->version))
		return jaco_arena_printf(arena, "%s (%s)", pin->version, digest);
	jaco_rfc3339_render(date, (int64_t)pin->created);
	return jaco_arena_printf(arena, "%s of %.10s (%s)", pin->version, date, digest);
}
