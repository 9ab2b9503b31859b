/* SPDX-License-Identifier: Apache-2.0
 *
 * standalone.c - see standalone.h. */
#include "daemons/dnsd/standalone/standalone.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/cidr.h"
#include "libjaco/wire/print.h"
#include "libjaco/wire/wire.h"

#include "libjaco/wire/pass_types.h"
#include "daemons/dnsd/standalone/standalone.def"
#include "libjaco/wire/pass_end.h"

#include "libjaco/wire/pass_numbers.h"
#include "daemons/dnsd/standalone/standalone.def"
#include "libjaco/wire/pass_end.h"

#include "libjaco/wire/pass_tables.h"
#include "daemons/dnsd/standalone/standalone.def"
#include "libjaco/wire/pass_end.h"

#define TIMEOUT_DEFAULT_MS  2000
#define TCP_IDLE_DEFAULT_MS 10000
#define TCP_CONNECTIONS     256
#define TCP_CONNECTIONS_MAX 10000
#define CACHE_BYTES         (10u * 1024 * 1024)
#define CACHE_BYTES_MAX     (1024u * 1024 * 1024)

static int wrong(struct jaco_err *err, const char *key, const char *what)
{
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s: %s", key, what);
}

static int read_duration(const char *text, const char *key, int64_t otherwise, int64_t *out_ms,
			 struct jaco_err *err)
{
	*out_ms = otherwise;
	return !text || (jaco_duration_parse(text, out_ms) && *out_ms > 0)
		       ? 0
		       : wrong(err, key, "expected a duration such as \"2s\"");
}

static int read_cidrs(const struct wire_strs *texts, const char *key, struct jaco_arena *arena,
		      const struct jaco_netmatch **out, size_t *out_n, struct jaco_err *err)
{
	struct jaco_netmatch *cidrs = jaco_arena_alloc_n(arena, texts->n + 1, sizeof(*cidrs));

	for (size_t i = 0; i < texts->n; i++)
		if (jaco_netmatch_parse(texts->v[i], &cidrs[i], err) < 0)
			return jaco_err_wrap(err, "%s[%zu]", key, i);
	*out = cidrs;
	*out_n = texts->n;
	return 0;
}

/* --- scopes --- */

static int read_replica(const struct wire_file *file, const struct zone_spec *scope,
			const char *service, const struct wire_file_replica *replica,
			struct jaco_arena *arena, struct zone_replica_spec *out,
			struct jaco_err *err)
{
	const char *state = replica->state ? replica->state : "running";
	bool is_running = strcmp(state, "running") == 0;
	bool is_healthy = !JACO_HAS(replica, file_replica, healthy) || replica->healthy;

	if (replica->address && !jaco_ipv4_parse(replica->address, &out->addr))
		return wrong(err, "address", "expected an IPv4 address");
	if (replica->address6 &&
	    (!replica->address || !jaco_netmatch_ip_parse(replica->address6, &out->addr6) ||
	     jaco_netmatch_ip_is_v4(&out->addr6)))
		return wrong(err, "address6",
			     "expected an IPv6 address together with an IPv4 address");
	out->host = replica->host ? replica->host : "local";
	out->slot = JACO_HAS(replica, file_replica, index)
			    ? jaco_arena_printf(arena, "%u", replica->index)
			    : out->host;
	out->id = replica->id ? replica->id
			      : jaco_arena_printf(arena, "%s-%s-%s", scope->deployment, service,
						  out->slot);
	out->is_started = !replica->draining && (is_running || strcmp(state, "starting") == 0 ||
						 strcmp(state, "degraded") == 0);
	out->is_eligible = out->is_started && is_running && is_healthy &&
			   !jaco_str_eq(wire_dict_get(&file->nodes, out->host), "unreachable");
	return 0;
}

static int read_service(const struct wire_file *file, const struct zone_spec *scope,
			const struct wire_file_service *service, struct jaco_arena *arena,
			struct zone_service_spec *out, struct jaco_err *err)
{
	struct zone_replica_spec *replicas =
		jaco_arena_alloc_n(arena, service->replicas.n + 1, sizeof(*replicas));

	if (service->dns.n > STANDALONE_UPSTREAMS_MAX)
		return wrong(err, "dns", "at most 16 servers are allowed");
	for (size_t i = 0; i < service->replicas.n; i++)
		if (read_replica(file, scope, service->name, &service->replicas.v[i], arena,
				 &replicas[i], err) < 0)
			return jaco_err_wrap(err, "replicas[%zu]", i);
	*out = (struct zone_service_spec){.name = service->name,
					  .aliases = service->aliases.v,
					  .n_aliases = service->aliases.n,
					  .resolvers = service->dns.v,
					  .n_resolvers = service->dns.n,
					  .replicas = replicas,
					  .n_replicas = service->replicas.n};
	return 0;
}

static int read_scope(const struct wire_file *file, const struct wire_file_scope *scope,
		      struct jaco_arena *arena, struct zone_spec *out, struct jaco_err *err)
{
	struct zone_service_spec *services =
		jaco_arena_alloc_n(arena, scope->services.n + 1, sizeof(*services));

	*out = (struct zone_spec){.deployment = scope->deployment,
				  .network = scope->network ? scope->network : "default",
				  .services = services,
				  .n_services = scope->services.n,
				  .is_served = true,
				  .is_internal = scope->internal};
	for (size_t i = 0; i < scope->services.n; i++)
		if (read_service(file, out, &scope->services.v[i], arena, &services[i], err) < 0)
			return jaco_err_wrap(err, "services[%zu]", i);
	return read_cidrs(&scope->subnets, "subnets", arena, &out->subnets, &out->n_subnets, err);
}

/* --- the rest --- */

/* "shop/default" must be one of the scopes. */
static int read_listener(const struct wire_file_listener *listener,
			 const struct zone_table_spec *spec, struct jaco_arena *arena,
			 struct standalone_listener *out, struct jaco_err *err)
{
	size_t n = strcspn(listener->scope, "/");

	*out = (struct standalone_listener){
		.address = listener->address,
		.deployment = jaco_arena_strndup(arena, listener->scope, n),
		.network = listener->scope[n] ? listener->scope + n + 1 : "default"};
	for (size_t i = 0; i < spec->n_scopes; i++)
		if (strcmp(spec->scopes[i].deployment, out->deployment) == 0 &&
		    strcmp(spec->scopes[i].network, out->network) == 0)
			return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "scope: there is no scope %s/%s",
			    out->deployment, out->network);
}

static int read_limits(const struct wire_file *file, struct standalone *out, struct jaco_err *err)
{
	out->tcp_connections =
		JACO_HAS(file, file, tcp_connections) ? file->tcp_connections : TCP_CONNECTIONS;
	out->cache_bytes = JACO_HAS(file, file, cache_bytes) ? file->cache_bytes : CACHE_BYTES;
	out->forwarders = file->forwarders.v;
	out->n_forwarders = file->forwarders.n;
	if (out->n_forwarders > STANDALONE_UPSTREAMS_MAX)
		return wrong(err, "forwarders", "at most 16 are allowed");
	if (out->tcp_connections > TCP_CONNECTIONS_MAX)
		return wrong(err, "tcp_connections", "at most 10000 are allowed");
	if (out->cache_bytes > CACHE_BYTES_MAX)
		return wrong(err, "cache_bytes", "at most 1 GiB is allowed");
	if (read_duration(file->forwarder_timeout, "forwarder_timeout", TIMEOUT_DEFAULT_MS,
			  &out->forwarder_timeout_ms, err) < 0)
		return -(int)err->code;
	return read_duration(file->tcp_idle_timeout, "tcp_idle_timeout", TCP_IDLE_DEFAULT_MS,
			     &out->tcp_idle_ms, err);
}

static int read_file(const struct wire_file *file, uint32_t serial, struct standalone *out,
		     struct jaco_err *err)
{
	struct jaco_arena *arena = &out->arena;
	struct zone_spec *scopes = jaco_arena_alloc_n(arena, file->scopes.n + 1, sizeof(*scopes));
	struct zone_table_spec spec = {.serial = serial,
				       .alias_zone = file->alias_zone,
				       .scopes = scopes,
				       .n_scopes = file->scopes.n};

	if (file->listeners.n == 0 || file->listeners.n > STANDALONE_LISTENERS_MAX)
		return wrong(err, "listeners", "expected 1 to 256");
	for (size_t i = 0; i < file->scopes.n; i++)
		if (read_scope(file, &file->scopes.v[i], arena, &scopes[i], err) < 0)
			return jaco_err_wrap(err, "scopes[%zu]", i);
	out->n_listeners = file->listeners.n;
	out->listeners = jaco_arena_alloc_n(arena, out->n_listeners, sizeof(*out->listeners));
	for (size_t i = 0; i < out->n_listeners; i++)
		if (read_listener(&file->listeners.v[i], &spec, arena, &out->listeners[i], err) < 0)
			return jaco_err_wrap(err, "listeners[%zu]", i);
	if (read_cidrs(&file->pool, "pool", arena, &spec.pool, &spec.n_pool, err) < 0 ||
	    read_limits(file, out, err) < 0)
		return -(int)err->code;
	return zone_table_build(&spec, &out->table, err);
}

int standalone_parse(const char *text, size_t n, uint32_t serial, struct standalone *out,
		     struct jaco_err *err)
{
	struct standalone fresh = STANDALONE_INIT;
	struct wire_file file;
	json_error_t where;
	json_t *root = json_loadb(text, n, JSON_REJECT_DUPLICATES, &where);
	int rc;

	if (!root)
		return jaco_err_set(err, JACO_PARSE_FAILED, "line %d, column %d: %s", where.line,
				    where.column, where.text);
	rc = jaco_json_to_msg(&wire_file_desc, root, &fresh.arena, &file, err);
	json_decref(root);
	if (rc >= 0)
		rc = read_file(&file, serial, &fresh, err);
	if (rc < 0)
		standalone_fini(&fresh);
	else
		*out = fresh;
	return rc;
}

void standalone_fini(struct standalone *standalone)
{
	zone_table_free(standalone->table);
	jaco_arena_fini(&standalone->arena);
	*standalone = STANDALONE_INIT;
}
