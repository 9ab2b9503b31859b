/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/store/census.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/wire/codec.h"
#include "libjaco/wire/wire.h"

#define REPLICAS "/replica/"

static const char *const census_prefixes[] = {"/deployment/", "/route/", "/subnet/"};

static void census_trim_deployment(struct wire_deployment *deployment)
{
	*deployment = (struct wire_deployment){.name = deployment->name,
					       .services = deployment->services,
					       .asked = deployment->asked,
					       .deleting = deployment->deleting,
					       .preview_of = deployment->preview_of,
					       .certificates = deployment->certificates};
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];

		*service = (struct wire_service){.name = service->name,
						 .replicas = service->replicas,
						 .placement = service->placement};
	}
}

static enum jaco_view_need census_trim(const struct jaco_desc *desc, void *msg, const char *host)
{
	struct wire_route *route = msg;
	struct wire_subnet *subnet = msg;

	if (desc == &wire_deployment_desc)
		census_trim_deployment(msg);
	else if (desc == &wire_route_desc)
		*route = (struct wire_route){.deployment = route->deployment,
					     .domain = route->domain};
	else
		*subnet = (struct wire_subnet){.deployment = subnet->deployment,
					       .network = subnet->network,
					       .cidr = subnet->cidr};
	return JACO_VIEW_TRIMMED;
}

static void census_copy_key(char out[static JACO_KEY_MAX + 1], struct kv_bytes key)
{
	(void)jaco_str_format(out, JACO_KEY_MAX + 1, "%.*s", (int)key.n, (const char *)key.data);
}

static int census_fill(struct census *census, struct machine *machine, const char *prefix,
		       struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct machine_change pair;
	int rc;

	while ((rc = machine_next(machine, KV_TEXT(prefix), KV_TEXT(key), &pair, err)) > 0) {
		census_copy_key(key, pair.key);
		if (jaco_view_put(&census->view, key, pair.revision, pair.value.data, pair.value.n,
				  err) < 0)
			return jaco_err_pass(err);
	}
	return rc;
}

const struct jaco_view *census_view(struct census *census, struct machine *machine,
				    struct jaco_err *err)
{
	census->view.trim = census_trim;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(census_prefixes) && !census->view.is_loaded; i++)
		if (census_fill(census, machine, census_prefixes[i], err) < 0) {
			census_clear(census);
			return NULL;
		}
	census->view.is_loaded = true;
	return &census->view;
}

static void census_add_replica(struct census *census, struct kv_bytes value, int step)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_replica replica;
	const char *host;
	uint32_t *count;

	if (value.n == 0 ||
	    jaco_unpack(&wire_replica_desc, value.data, value.n, &arena, &replica, &ignored) < 0 ||
	    replica.generations.n == 0)
		return;
	host = replica.generations.v[replica.generations.n - 1].host;
	count = jaco_strmap_find(&census->counts, host);
	if (!count) {
		count = jaco_arena_alloc(&census->arena, sizeof(*count));
		jaco_strmap_put(&census->counts, jaco_arena_strdup(&census->arena, host), count);
	}
	*count += (uint32_t)step;
}

static void census_clear_counts(struct census *census)
{
	jaco_strmap_fini(&census->counts);
	jaco_arena_fini(&census->arena);
	census->has_counts = false;
}

static void census_fill_counts(struct census *census, struct machine *machine)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	char key[JACO_KEY_MAX + 1] = "";
	struct machine_change pair;
	int rc;

	census_clear_counts(census);
	while ((rc = machine_next(machine, KV_TEXT(REPLICAS), KV_TEXT(key), &pair, &ignored)) > 0) {
		census_copy_key(key, pair.key);
		census_add_replica(census, pair.value, 1);
	}
	census->has_counts = rc == 0;
}

uint32_t census_count_replicas(struct census *census, struct machine *machine, const char *host)
{
	const uint32_t *count;

	if (!census->has_counts)
		census_fill_counts(census, machine);
	count = jaco_strmap_find(&census->counts, host);
	return count ? *count : 0;
}

void census_note(struct census *census, const struct machine_change *change)
{
	struct jaco_err ignored = JACO_ERR_INIT; /* census_view() reports it */
	char key[JACO_KEY_MAX + 1];

	if (census->has_counts && kv_bytes_start(change->key, KV_TEXT(REPLICAS))) {
		census_add_replica(census, change->previous, -1);
		census_add_replica(census, change->value, 1);
	}
	for (size_t i = 0; i < JACO_ARRAY_SIZE(census_prefixes) && census->view.is_loaded; i++) {
		if (!kv_bytes_start(change->key, KV_TEXT(census_prefixes[i])))
			continue;
		census_copy_key(key, change->key);
		if (!change->value.data)
			jaco_view_remove(&census->view, key);
		else if (jaco_view_put(&census->view, key, change->revision, change->value.data,
				       change->value.n, &ignored) < 0)
			census_clear(census);
	}
}

void census_clear(struct census *census)
{
	jaco_view_close(&census->view);
	census->view.is_loaded = false;
	census_clear_counts(census);
}
