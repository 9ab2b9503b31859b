/* SPDX-License-Identifier: Apache-2.0
 *
 * records_read.c - answers questions about stored records. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/wire/pins.h"
#include "libjaco/wire/records.h"

/* Only a written timeout is also the patience, whose default is shorter than any other. */
int64_t jaco_records_timeout_ms(const struct wire_service *service, bool *out_is_written)
{
	const struct wire_rollout_policy *policy = service ? service->rollout : NULL;

	*out_is_written =
		!policy || !policy->patience_ms || policy->patience_ms == policy->timeout_ms;
	return policy ? policy->timeout_ms : 60000;
}

bool jaco_records_has_copies(const struct wire_service *service)
{
	return service->placement == JACO_PLACE_GLOBAL ||
	       service->per_host * service->hosts.n > 1 ||
	       (service->replicas > 1 && !service->together);
}

bool jaco_records_fits_one_node(const struct wire_service *service)
{
	return !jaco_records_has_copies(service) ||
	       (!service->stateful && !service->max_per_node && service->host_ports.n == 0 &&
		service->placement != JACO_PLACE_GLOBAL && service->placement != JACO_PLACE_HOSTS);
}

const struct wire_cert_use *jaco_records_cert_use(const struct wire_deployment *deployment,
						  const char *domain)
{
	for (size_t i = 0; deployment && !deployment->deleting && i < deployment->certificates.n;
	     i++)
		if (jaco_str_eq(deployment->certificates.v[i].domain, domain))
			return &deployment->certificates.v[i];
	return NULL;
}

/* Image number @at; "" if that service has none, NULL after the last one. */
static const char *records_image(const struct wire_deployment *deployment, size_t at)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		size_t n = JACO_MAX(service->images.n, (size_t)1);

		if (at < n && service->images.n > 0)
			return service->images.v[at].value;
		if (at < n)
			return service->image ? service->image : "";
		at -= n;
		if (at < service->files.n)
			return service->files.v[at];
		at -= service->files.n;
	}
	return NULL;
}

const struct wire_service *jaco_records_service(const struct wire_deployment *deployment,
						const char *name)
{
	return deployment ? JACO_FIND(deployment->services.v, deployment->services.n, .name, name)
			  : NULL;
}

const struct wire_service *jaco_records_get_user(const struct wire_deployment *deployment,
						 const struct wire_piece *piece, size_t i)
{
	if (i >= piece->writers.n + piece->readers.n)
		return NULL;
	return jaco_records_service(deployment, i < piece->writers.n
							? piece->writers.v[i]
							: piece->readers.v[i - piece->writers.n]);
}

const struct wire_network *jaco_records_network(const struct wire_deployment *deployment,
						const char *name)
{
	return deployment ? JACO_FIND(deployment->networks.v, deployment->networks.n, .name, name)
			  : NULL;
}

const struct wire_network *jaco_records_membership(const struct wire_deployment *deployment,
						   const char *name)
{
	const struct wire_network *network = jaco_records_network(deployment, name);

	for (size_t i = 0; !network && deployment && i < deployment->former_networks.n; i++)
		if (jaco_str_eq(deployment->former_networks.v[i].name, name))
			network = &deployment->former_networks.v[i];
	return network && network->shared ? network : NULL;
}

const char *jaco_records_next_image(const struct wire_deployment *deployment, size_t *at)
{
	const char *image;

	while ((image = records_image(deployment, *at))) {
		bool is_done = !*image || jaco_str_eq(image, JACO_BACKUP_IMAGE);

		for (size_t i = 0; i < *at; i++)
			is_done |= jaco_str_eq(records_image(deployment, i), image);
		++*at;
		if (!is_done)
			return image;
	}
	return NULL;
}

int jaco_records_manifest(const struct wire_revision *revision, struct jaco_findings *findings,
			  const struct jaco_manifest **out_manifest, struct jaco_err *err)
{
	struct jaco_document jaco = {"jaco.yaml", revision->jaco.data, revision->jaco.n};
	struct jaco_document compose = {"compose.yaml", revision->compose.data,
					revision->compose.n};
	struct jaco_pairs volumes = {.n = revision->volumes.n};
	int rc;

	volumes.items = jaco_arena_alloc_n(findings->arena, volumes.n + 1, sizeof(*volumes.items));
	for (size_t i = 0; i < volumes.n; i++)
		volumes.items[i] = (struct jaco_pair){revision->volumes.v[i].key,
						      revision->volumes.v[i].value};
	rc = jaco_manifest_load_volumes(&jaco, &compose, volumes, findings, out_manifest, err);
	if (rc >= 0)
		jaco_pins_hash(revision, *out_manifest, findings->arena);
	return rc;
}

bool jaco_records_is_crashing(const struct wire_obs_gen *seen)
{
	return seen->crashes || (seen->state == JACO_REPLICA_FAILED && seen->failures) ||
	       (seen->state == JACO_REPLICA_DEGRADED && seen->failures >= 3);
}

bool jaco_records_is_migration(const struct wire_deployment *deployment, const char *name)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *other = &deployment->services.v[i];

		for (size_t k = 0; k < other->depends_on.n; k++)
			if (other->depends_on.v[k].condition == JACO_DEPEND_COMPLETED &&
			    strcmp(other->depends_on.v[k].service, name) == 0)
				return true;
	}
	return false;
}

uint64_t jaco_records_last_backup(const struct wire_cron *cron)
{
	return cron ? JACO_MAX(cron->succeeded, cron->hourly ? cron->hourly->succeeded : 0) : 0;
}

const char *jaco_records_find_shrink(const struct wire_cron *cron,
				     const struct wire_fault **out_fault)
{
	if (cron && cron->hourly &&
	    (cron->hourly->shrank || cron->hourly->succeeded > cron->succeeded)) {
		if (out_fault)
			*out_fault = cron->hourly->shrank_fault;
		return cron->hourly->shrank;
	}
	for (size_t i = cron ? cron->runs.n : 0; i-- > 0;) {
		const struct wire_job_run *run = &cron->runs.v[i];

		if (run->state != JACO_RUN_SUCCEEDED)
			continue;
		if (run->exit_code != JACO_BACKUP_SHRANK)
			return NULL;
		if (out_fault)
			*out_fault = run->fault;
		return run->message ? run->message : "";
	}
	return NULL;
}

const struct wire_job_run *jaco_records_hourly_run(const struct wire_cron *cron)
{
	return cron && cron->hourly ? cron->hourly->run : NULL;
}

const struct wire_service *jaco_records_find_owner(const struct wire_deployment *deployment,
						   const struct wire_service *guest)
{
	static const char shared[] = "service:";
	const char *name = guest->network_mode && jaco_str_starts(guest->network_mode, shared)
				   ? guest->network_mode + strlen(shared)
				   : guest->beside;

	return name && !guest->job ? jaco_records_service(deployment, name) : NULL;
}

int jaco_records_check_storage(const struct wire_dict *env, struct jaco_err *err)
{
	for (size_t i = 0; i < env->n; i++) {
		const char *name = env->v[i].key;

		if (!*name || jaco_ascii_is_digit(*name) ||
		    name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789")])
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "\"%.60s\" is not a valid variable name", name);
	}
	if (!wire_dict_get(env, "RESTIC_REPOSITORY") || !wire_dict_get(env, "RESTIC_PASSWORD"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "RESTIC_REPOSITORY and RESTIC_PASSWORD are required");
	return 0;
}
