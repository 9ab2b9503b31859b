/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/slot.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/decide/ending.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/data.h"
#include "libjaco/wire/records.h"

void slot_wake(struct slot *slot)
{
	if (jaco_life_is_over(&slot->life))
		return;
	slot->is_woken = true;
	if (!slot->is_awake)
		TAILQ_INSERT_TAIL(&slot->rt->awake, slot, awake);
	slot->is_awake = true;
}

void slot_poke(struct slot *slot)
{
	slot_wake(slot);
	runtimed_poke_awake(slot->rt);
}

struct slot *slot_first(const struct runtimed *rt, const char *id)
{
	return jaco_strmap_find(&rt->parts.slot->by_id, id);
}

struct slot *slot_find(struct runtimed *rt, const char *id, uint32_t generation)
{
	struct slot *slot = slot_first(rt, id);

	while (slot && slot->generation != generation)
		slot = slot->sibling;
	return slot;
}

struct slot *slot_find_container(struct runtimed *rt, const char *container_id)
{
	struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if ((slot->has_container || slot->is_listed) &&
		    jaco_str_eq(slot->c.id, container_id))
			return slot;
	return NULL;
}

void slot_format_key(const struct slot *slot, char out[static JACO_KEY_MAX])
{
	(void)jaco_str_format(out, JACO_KEY_MAX, "/replica/%s/%s/%" PRIu64, slot->deployment,
			      slot->service_name, slot->index);
}

uint32_t slot_address(const struct slot *slot)
{
	if (slot->has_leases && slot->n_leases > 0)
		return slot->leases[0].address;
	for (size_t i = 0; i < slot->c.n_networks; i++)
		if (slot_network(slot, slot->c.networks[i].network))
			return slot->c.networks[i].address;
	return 0;
}

bool slot_may_run(const struct slot *slot)
{
	return slot->has_container && (slot->busy == PLAN_START || slot->busy == PLAN_RESTART ||
				       engine_container_is_up(&slot->c));
}

void slot_name_anonymous(const struct slot *slot, size_t i,
			 char out[static JACO_REPLICA_VOLUME_BYTES])
{
	(void)jaco_str_format(out, JACO_REPLICA_VOLUME_BYTES, JACO_REPLICA_VOLUME_PREFIX "%s.%s",
			      slot->id, slot->c.anonymous.v[i].suffix);
}

/* A parent, such as .:/app for ./data, counts only in the own deployment: others mount /srv to
 * monitor it or to back it up. */
enum jaco_writer slot_writes(const struct slot *slot, const char *deployment, const char *data)
{
	enum jaco_access access = jaco_pieces_access(slot->service, data, JACO_REACH_INSIDE);
	bool is_own = jaco_str_eq(slot->deployment, deployment);

	if (!slot->service)
		return is_own ? JACO_WRITER_MAYBE : JACO_WRITER_NO;
	if (access == JACO_ACCESS_WRITE ||
	    (is_own &&
	     jaco_pieces_access(slot->service, data, JACO_REACH_ABOVE) == JACO_ACCESS_WRITE))
		return JACO_WRITER_YES;
	return access && *data == '/' ? JACO_WRITER_READS : JACO_WRITER_NO;
}

bool slot_is_replaced(const struct slot *slot)
{
	const struct jaco_view *view = slot->rt->view;
	const struct wire_deployment *record = jaco_keys_find_deployment(view, slot->deployment);
	const struct wire_replica_gen gen = {.revision = slot->revision, .epoch = slot->epoch};

	return jaco_data_is_replaced(view, record, jaco_records_service(record, slot->service_name),
				     &gen);
}

bool slot_needs_addresses(const struct slot *slot)
{
	return slot->service && slot->service->network_mode == JACO_NETMODE_NETWORKS &&
	       slot->service->n_attachments > 0;
}

const char *slot_network(const struct slot *slot, const char *engine_name)
{
	char prefix[JACO_ENGINE_NAME_BYTES];

	for (int is_internal = 0; is_internal < 2; is_internal++) {
		(void)jaco_engine_network_name_render(prefix, slot->deployment, "", is_internal);
		if (jaco_str_starts(engine_name, prefix))
			return engine_name + strlen(prefix);
	}
	return NULL;
}

/* NULL if the container is not attached to @network. */
static const struct engine_attachment *slot_find_attachment(const struct slot *slot,
							    const char *network)
{
	for (size_t i = 0; i < slot->c.n_networks; i++) {
		const char *name = slot_network(slot, slot->c.networks[i].network);

		if (name && jaco_str_eq(name, network))
			return &slot->c.networks[i];
	}
	return NULL;
}

static bool slot_has_known_networks(const struct slot *slot)
{
	return slot_needs_addresses(slot) && slot->has_container && slot->c.is_inspected &&
	       engine_container_is_up(&slot->c);
}

uint32_t slot_address_in(const struct slot *slot, const char *network)
{
	const struct engine_attachment *found =
		slot_has_known_networks(slot) ? slot_find_attachment(slot, network) : NULL;

	return found ? found->address : 0;
}

const char *slot_address6_in(const struct slot *slot, const char *network)
{
	const struct engine_attachment *found =
		slot_has_known_networks(slot) ? slot_find_attachment(slot, network) : NULL;

	return found && found->address6[0] ? found->address6 : NULL;
}

const char *slot_lost_network(const struct slot *slot)
{
	if (!slot_has_known_networks(slot))
		return NULL;
	for (size_t i = 0; i < slot->service->n_attachments; i++)
		if (!slot_find_attachment(slot, slot->service->attachments[i].network))
			return slot->service->attachments[i].network;
	return NULL;
}

static bool slot_is_lease_lost(const struct slot *slot, const struct slot_lease *lease)
{
	const struct jaco_view *view = slot->rt->view;
	const struct jaco_view_entry *entry;
	struct jaco_cidr subnet;
	char key[JACO_KEY_MAX];

	if (!view->is_current || view->revision <= lease->revision)
		return false; /* the view may not have it yet */
	(void)jaco_str_format(key, sizeof(key), "/subnet/%s/%s/%s", slot->deployment,
			      lease->network, slot->rt->daemon->host);
	entry = jaco_view_entry(view, key);
	if (!entry)
		return true;
	return entry->revision > lease->revision &&
	       jaco_cidr_parse(((const struct wire_subnet *)entry->msg)->cidr, &subnet, NULL) ==
		       0 &&
	       !jaco_cidr_eq(subnet, lease->subnet);
}

bool slot_has_lost_lease(const struct slot *slot)
{
	for (size_t i = 0; slot->has_leases && i < slot->n_leases; i++)
		if (slot_is_lease_lost(slot, &slot->leases[i]))
			return true;
	return false;
}

bool slot_has_old_address(const struct slot *slot)
{
	for (size_t i = 0; slot->has_leases && i < slot->n_leases; i++) {
		uint32_t address = slot_address_in(slot, slot->leases[i].network);

		if (address && address != slot->leases[i].address)
			return true;
	}
	return false;
}

bool slot_is_zero_final(const struct slot *slot)
{
	return !slot->is_cut_short &&
	       ending_is_final(slot->service, slot->has_ended,
			       engine_info(slot->rt->engine)->is_podman, slot->image_port.port);
}

bool slot_is_standby(const struct slot *slot)
{
	return strstr(slot->id, "-standby-run-");
}
