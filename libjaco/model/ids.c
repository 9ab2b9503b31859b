/* SPDX-License-Identifier: Apache-2.0
 *
 * ids.c - identifiers made from names. */
#include "libjaco/model/ids.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"

bool jaco_replica_id_render(char out[static JACO_REPLICA_ID_BYTES], const char *deployment,
			    const char *service, uint64_t index)
{
	return jaco_str_format(out, JACO_REPLICA_ID_BYTES, "%s-%s-%" PRIu64, deployment, service,
			       index);
}

bool jaco_replica_id_render_host(char out[static JACO_REPLICA_ID_BYTES], const char *deployment,
				 const char *service, const char *host)
{
	return jaco_str_format(out, JACO_REPLICA_ID_BYTES, "%s-%s-%s", deployment, service, host);
}

bool jaco_replica_id_suffix(const char *id, const char *deployment, const char *service,
			    const char **out_suffix)
{
	size_t n_deployment = strlen(deployment);
	size_t n_service = strlen(service);

	if (strncmp(id, deployment, n_deployment) != 0 || id[n_deployment] != '-')
		return false;
	id += n_deployment + 1;
	if (strncmp(id, service, n_service) != 0 || id[n_service] != '-' || !id[n_service + 1])
		return false;
	*out_suffix = id + n_service + 1;
	return true;
}

static bool is_suffix_of(const struct jaco_replica_names *names, const char *text,
			 const char *const *hosts, size_t n_hosts)
{
	if (!names->is_global)
		return *text && strspn(text, "0123456789") == strlen(text);
	return jaco_str_is_in(text, hosts, n_hosts);
}

bool jaco_replica_names_collide(const struct jaco_replica_names *a,
				const struct jaco_replica_names *b, const char *const *hosts,
				size_t n_hosts)
{
	char short_id[JACO_REPLICA_ID_BYTES], long_id[JACO_REPLICA_ID_BYTES];
	size_t n = JACO_MIN(strlen(a->deployment), strlen(b->deployment));
	size_t n_short;

	if (strncmp(a->deployment, b->deployment, n) != 0)
		return false;
	if (strlen(a->deployment) + strlen(a->service) > strlen(b->deployment) + strlen(b->service))
		return jaco_replica_names_collide(b, a, hosts, n_hosts);
	(void)jaco_str_format(short_id, sizeof(short_id), "%s-%s-", a->deployment, a->service);
	(void)jaco_str_format(long_id, sizeof(long_id), "%s-%s-", b->deployment, b->service);
	n_short = strlen(short_id);
	if (strncmp(short_id, long_id, n_short) != 0)
		return false;
	if (!long_id[n_short])
		return true;
	/* "web" on host "api-1" beside the second "web-api" */
	for (size_t i = 0; a->is_global && i < n_hosts; i++)
		if (jaco_str_starts(hosts[i], long_id + n_short) &&
		    is_suffix_of(b, hosts[i] + strlen(long_id + n_short), hosts, n_hosts))
			return true;
	return false;
}

bool jaco_container_name_render(char out[static JACO_CONTAINER_NAME_BYTES], const char *replica_id,
				uint64_t generation, bool is_coexisting)
{
	if (!is_coexisting)
		return jaco_str_copy(out, JACO_CONTAINER_NAME_BYTES, replica_id);
	return jaco_str_format(out, JACO_CONTAINER_NAME_BYTES, "%s.%" PRIu64, replica_id,
			       generation);
}

bool jaco_engine_network_name_render(char out[static JACO_ENGINE_NAME_BYTES],
				     const char *deployment, const char *network, bool is_internal)
{
	return jaco_str_format(out, JACO_ENGINE_NAME_BYTES, "jaco%s_%s_%s", is_internal ? "i" : "",
			       deployment, network);
}

bool jaco_engine_name_render(char out[static JACO_ENGINE_NAME_BYTES], const char *deployment,
			     const char *name)
{
	return jaco_str_format(out, JACO_ENGINE_NAME_BYTES, "jaco_%s_%s", deployment, name);
}

bool jaco_volume_is_anonymous(const char *engine_name)
{
	return strlen(engine_name) == 64 && strspn(engine_name, "0123456789abcdef") == 64;
}

void jaco_replica_volume_render(char out[static JACO_REPLICA_VOLUME_BYTES], const char *deployment,
				const char *replica_id, const char *path)
{
	char digest[JACO_SHA256_TEXT_BYTES];
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_buf_printf(&text, "%s:%s", deployment, path);
	jaco_sha256_text(text.data, text.n, digest);
	(void)jaco_str_format(out, JACO_REPLICA_VOLUME_BYTES, JACO_REPLICA_VOLUME_PREFIX "%s.%.12s",
			      replica_id, strchr(digest, ':') ? strchr(digest, ':') + 1 : digest);
}

void jaco_bridge_name_render(char out[static JACO_BRIDGE_NAME_BYTES], const char *deployment,
			     const char *network, unsigned extra)
{
	uint8_t digest[JACO_SHA1_BYTES];
	char hex_deployment[2 * JACO_SHA1_BYTES + 1];
	char hex_network[2 * JACO_SHA1_BYTES + 1];

	jaco_sha1(deployment, strlen(deployment), digest);
	jaco_hex_encode(hex_deployment, digest, sizeof(digest));
	jaco_sha1(network, strlen(network), digest);
	jaco_hex_encode(hex_network, digest, sizeof(digest));
	/* 36 further windows of the network's digest before a name could repeat */
	(void)jaco_str_format(out, JACO_BRIDGE_NAME_BYTES, "jaco-%.4s-%.4s", hex_deployment,
			      hex_network + extra % (2 * JACO_SHA1_BYTES - 3));
}

void jaco_covered_name_render(char out[static JACO_NAME_MAX + 1], const char *service,
			      const char *path, bool is_written)
{
	char digest[JACO_SHA256_TEXT_BYTES];
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_buf_printf(&text, "%s:%d:%s", service, is_written, path);
	jaco_sha256_text(text.data, text.n, digest);
	(void)jaco_str_format(out, JACO_NAME_MAX + 1, "%.16s-%.12s-%.8s", service,
			      jaco_path_name(path), digest);
	for (char *at = out; *at; at++)
		*at = jaco_ascii_is_alnum(*at) ? jaco_ascii_lower(*at) : '-';
}

bool jaco_covered_name_is(const char *name)
{
	const char *dash = strrchr(name, '-');

	return dash && strlen(dash + 1) == 8 && strspn(dash + 1, "0123456789abcdef") == 8;
}
