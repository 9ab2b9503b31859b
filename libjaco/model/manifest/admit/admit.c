/* SPDX-License-Identifier: Apache-2.0
 *
 * admit.c - a manifest against the cluster: hosts, owners of ports and routes, rights, limits. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/base/zone.h"
#include "libjaco/model/domain.h"
#include "libjaco/model/engine_api.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/admit/admit_confined.h"
#include "libjaco/model/manifest/manifest.h"

#define CLUSTER_SERVICES_MAX 5000

struct admit {
	const struct jaco_manifest *manifest;
	const struct jaco_cluster_facts *facts;
	struct jaco_findings *findings;
	unsigned refused, offered; /* the last port in conflict, and its replacement */
};

static const char *path_of(struct admit *admit, const char *service, const char *key)
{
	return jaco_arena_printf(admit->findings->arena, "services.%s.%s", service, key);
}

static void report(struct admit *admit, enum jaco_code code, struct jaco_pos pos, const char *path,
		   const char *message, const char *remedy, const char *key, const char *value)
{
	jaco_findings_add(admit->findings, &(struct jaco_finding){.code = code,
								  .severity = JACO_SEVERITY_ERROR,
								  .pos = pos,
								  .path = path,
								  .message = message,
								  .remedy = remedy,
								  .detail_key = key,
								  .detail_value = value});
}

static void check_hosts(struct admit *admit, const struct jaco_service *s)
{
	if (!admit->facts->hosts)
		return;
	for (size_t i = 0; i < s->hosts.n; i++)
		if (!jaco_str_is_in(s->hosts.items[i], admit->facts->hosts, admit->facts->n_hosts))
			report(admit, JACO_UNKNOWN_HOST, s->hosts_pos,
			       path_of(admit, s->name, "hosts"),
			       jaco_arena_printf(admit->findings->arena,
						 "host \"%.63s\" is not a member of the cluster",
						 s->hosts.items[i]),
			       "join it first, or name another (jaco node list)", "host",
			       s->hosts.items[i]);
}

static bool has_label(const struct jaco_node_fact *node, const char *name, const char *value)
{
	for (size_t i = 0; i < node->labels.n; i++)
		if (strcmp(node->labels.items[i].key, name) == 0)
			return strcmp(node->labels.items[i].value, value) == 0;
	return false;
}

/* What is not known of a member may hold. */
static bool holds(const struct jaco_constraint *constraint, const char *host,
		  const struct jaco_node_fact *node)
{
	bool is = false;

	switch (constraint->subject) {
	case JACO_CONSTRAINT_HOSTNAME:
		is = strcmp(host, constraint->value) == 0;
		break;
	case JACO_CONSTRAINT_LABEL:
		if (!node)
			return true;
		is = has_label(node, constraint->label, constraint->value);
		break;
	case JACO_CONSTRAINT_ARCH:
		if (!node || !node->arch || !*node->arch)
			return true;
		is = strcmp(node->arch, constraint->value) == 0;
		break;
	}
	return is != constraint->is_negated;
}

/* Some member meets the first @n constraints of @s. */
static bool is_met(const struct jaco_cluster_facts *facts, const struct jaco_service *s, size_t n)
{
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const struct jaco_node_fact *node =
			JACO_FIND(facts->nodes, facts->n_nodes, .host, facts->hosts[i]);
		size_t met = 0;

		while (met < n && holds(&s->constraints[met], facts->hosts[i], node))
			met++;
		if (met == n)
			return true;
	}
	return false;
}

/* "n1, n2 and 7 more" */
static const char *name_hosts(struct admit *admit)
{
	const struct jaco_cluster_facts *facts = admit->facts;
	size_t shown = JACO_MIN(facts->n_hosts, 8u);
	const char *text = "";

	for (size_t i = 0; i < shown; i++)
		text = jaco_arena_printf(admit->findings->arena, "%s%s%.63s", text, i ? ", " : "",
					 facts->hosts[i]);
	return shown == facts->n_hosts
		       ? text
		       : jaco_arena_printf(admit->findings->arena, "%s and %zu more", text,
					   facts->n_hosts - shown);
}

/* A warning: the node may be about to join, or to get its label. */
static void check_constraints(struct admit *admit, const struct jaco_service *s)
{
	const struct jaco_constraint *constraint;
	const char *remedy = "join such a node, or change the constraint";
	size_t n = 1;

	if (admit->facts->n_hosts == 0 || is_met(admit->facts, s, s->n_constraints) ||
	    (s->replicas == 0 && s->placement != JACO_PLACE_GLOBAL))
		return;
	while (is_met(admit->facts, s, n))
		n++;
	constraint = &s->constraints[n - 1];
	if (constraint->subject == JACO_CONSTRAINT_LABEL && !constraint->is_negated)
		remedy = jaco_arena_printf(admit->findings->arena,
					   "jaco node label NODE %.63s=%.63s", constraint->label,
					   constraint->value);
	jaco_findings_warn(
		admit->findings, constraint->pos.file ? constraint->pos : s->pos,
		path_of(admit, s->name, "constraints"), remedy,
		"no node meets %s %s %.63s%s, so its replicas cannot be placed; the nodes are %s",
		constraint->subject == JACO_CONSTRAINT_HOSTNAME ? "node.hostname"
		: constraint->subject == JACO_CONSTRAINT_ARCH
			? "node.platform.arch"
			: jaco_arena_printf(admit->findings->arena, "node.labels.%.63s",
					    constraint->label),
		constraint->is_negated ? "!=" : "==", constraint->value,
		n > 1 ? " together with the constraints before it" : "", name_hosts(admit));
}

/* dnsd would be the way into another scope. */
static void check_dns(struct admit *admit, const struct jaco_service *s)
{
	uint32_t addr;

	if (!admit->facts->pool || s->network_mode != JACO_NETMODE_NETWORKS)
		return;
	for (size_t i = 0; i < s->dns.n; i++)
		if (jaco_ipv4_parse(s->dns.items[i], &addr) &&
		    jaco_cidr_contains(*admit->facts->pool, addr))
			report(admit, JACO_VALIDATION_FAILED, s->pos,
			       path_of(admit, s->name, "dns"),
			       jaco_arena_printf(
				       admit->findings->arena,
				       "%s is in JACO's address pool, where addresses change",
				       s->dns.items[i]),
			       "publish that server's port 53 and use the node's address", NULL,
			       NULL);
}

/* @key is left out where the engine is older than @minor; the first such member is named. */
static void check_engine(struct admit *admit, const struct jaco_service *s, const char *key,
			 unsigned minor, bool podman_knows)
{
	for (size_t i = 0; i < admit->facts->n_engines; i++) {
		const struct jaco_engine_fact *engine = &admit->facts->engines[i];

		if (engine->api_minor >= minor || (engine->is_podman && podman_knows))
			continue;
		jaco_findings_warn(
			admit->findings, s->pos, path_of(admit, s->name, key),
			"upgrade the engine, or leave the key out",
			"ignored on %.63s: its engine has API 1.%u, and this key needs 1.%u",
			engine->host, engine->api_minor, minor);
		return;
	}
}

/* No container can be made there; which members it may run on is not known here. */
static void check_image_mount(struct admit *admit, const struct jaco_service *s,
			      const struct jaco_mount *mount)
{
	for (size_t i = 0; i < admit->facts->n_engines; i++) {
		const struct jaco_engine_fact *engine = &admit->facts->engines[i];

		if (engine->api_minor >= JACO_API_IMAGE_MOUNT)
			continue;
		jaco_findings_warn(
			admit->findings, mount->pos, path_of(admit, s->name, "volumes"),
			"upgrade the engine, or keep the service off that node",
			"%.63s cannot mount an image: its engine has API 1.%u, and this needs 1.%u",
			engine->host, engine->api_minor, JACO_API_IMAGE_MOUNT);
		return;
	}
}

static void check_engines(struct admit *admit, const struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_mounts; i++)
		if (s->mounts[i].type == JACO_MOUNT_IMAGE && !s->mounts[i].is_sent) {
			check_image_mount(admit, s, &s->mounts[i]);
			break;
		}
	if (s->annotations.n > 0)
		check_engine(admit, s, "annotations", JACO_API_ANNOTATIONS, true);
	for (size_t i = 1; i < s->n_attachments; i++)
		if (s->attachments[i].mac_address) {
			check_engine(admit, s, "networks.mac_address", JACO_API_CONNECT_MAC, false);
			break;
		}
	for (size_t i = 0; i < s->n_attachments; i++)
		if (s->attachments[i].gw_priority != 0) {
			check_engine(admit, s, "networks.gw_priority", JACO_API_GW_PRIORITY, false);
			return;
		}
}

/* "" if the caller may keep the path of @gate, else why not; NULL if that is not its own data. */
static const char *find_own_path(const struct admit *admit, const struct jaco_gate *gate)
{
	const struct jaco_pairs *paths = &admit->facts->own_paths;
	const struct jaco_pair *own = JACO_FIND(paths->items, paths->n, .key, gate->bound);

	return own ? own->value : NULL;
}

/* The user did not write the backup job, so the error names the service that mounts its data. */
static bool is_refused_elsewhere(const struct admit *admit, const struct jaco_service *s,
				 const struct jaco_gate *gate)
{
	const struct jaco_service *user =
		s->backup && s->beside ? jaco_manifest_service(admit->manifest, s->beside) : NULL;

	for (size_t i = 0; gate->bound && user && !user->backup && i < user->n_gates; i++)
		if (jaco_str_eq(user->gates[i].bound, gate->bound))
			return true;
	return false;
}

static const char *advise_gate(const struct admit *admit, const struct jaco_gate *gate)
{
	const struct jaco_directory *directory =
		gate->bound ? jaco_manifest_directory(admit->manifest, gate->bound) : NULL;
	const char *obstacle = find_own_path(admit, gate);

	if (obstacle)
		return jaco_arena_printf(admit->findings->arena, "%s, so " JACO_PRIVILEGED_REMEDY,
					 obstacle);
	if (directory && jaco_str_starts(directory->source, "./"))
		return "use a named volume, or have an administrator apply this directory once";
	if (gate->is_of_scope && gate->is_of_node && !admit->facts->scope &&
	    jaco_str_eq(gate->key, "volumes"))
		return "use a named volume, a directory directly in /srv, or a token issued with "
		       "--allow-privileged";
	return JACO_PRIVILEGED_REMEDY;
}

static void refuse_gate(struct admit *admit, const struct jaco_service *s,
			const struct jaco_gate *gate)
{
	if (jaco_str_eq(find_own_path(admit, gate), "") || is_refused_elsewhere(admit, s, gate))
		return;
	report(admit, JACO_PERMISSION_DENIED, gate->pos, path_of(admit, s->name, gate->key),
	       jaco_arena_printf(admit->findings->arena, "service \"%.63s\" uses %s, which %s",
				 s->name, gate->why,
				 jaco_gate_is_shut(gate, NULL)
					 ? "needs a privileged token"
					 : "a token issued with --deployment does not allow"),
	       advise_gate(admit, gate), "key", gate->key);
}

static void check_gates(struct admit *admit, const struct jaco_service *s)
{
	const struct jaco_gate *privileged = NULL;

	for (size_t i = 0; i < s->n_gates; i++) {
		const struct jaco_gate *gate = &s->gates[i];

		if (!gate->is_of_scope && !privileged)
			privileged = gate;
		if (!admit->facts->may_privileged && jaco_gate_is_shut(gate, admit->facts->scope))
			refuse_gate(admit, s, gate);
	}
	if (privileged && admit->facts->may_privileged && admit->facts->require_privileged_label &&
	    !s->has_privileged_label)
		report(admit, JACO_PERMISSION_DENIED, privileged->pos,
		       path_of(admit, s->name, privileged->key),
		       jaco_arena_printf(admit->findings->arena,
					 "service \"%.63s\" uses %s and lacks the "
					 "label " JACO_PRIVILEGED_LABEL,
					 s->name, privileged->why),
		       "add the label " JACO_PRIVILEGED_LABEL ": \"true\"", "key",
		       privileged->key);
}

/* For a range the two that are left of it. */
static const char *avoid_port(struct admit *admit, const struct jaco_port *port, uint16_t reserved)
{
	struct jaco_arena *arena = admit->findings->arena;
	unsigned before = (unsigned)reserved - port->published, after = port->more - before;

	if (before == 0 || after == 0)
		return port->more ? "exclude it from the range"
				  : "choose another port, or change JACO's (listen_addr, "
				    "cluster_addr and wg_port in jacod.yaml)";
	return jaco_arena_printf(
		arena, "leave it out: \"%s:%s/%s\" and \"%s:%s/%s\"",
		jaco_port_text(port->published, (uint16_t)(before - 1), arena),
		jaco_port_text(port->target, (uint16_t)(before - 1), arena),
		jaco_proto_name(port->proto),
		jaco_port_text((uint16_t)(reserved + 1), (uint16_t)(after - 1), arena),
		jaco_port_text((uint16_t)(port->target + before + 1), (uint16_t)(after - 1), arena),
		jaco_proto_name(port->proto));
}

static void check_sshd(struct admit *admit, const struct jaco_published *p)
{
	const struct jaco_cluster_facts *facts = admit->facts;
	uint16_t number = 0;
	const char *host = facts->sshd_host && p->port.proto == JACO_PROTO_TCP
				   ? facts->sshd_host(facts->ctx, &p->port, &number)
				   : NULL;

	if (host)
		report(admit, JACO_RESERVED_PORT, p->port.pos, path_of(admit, p->service, "ports"),
		       jaco_arena_printf(admit->findings->arena,
					 "port %u belongs to the SSH server of %.63s", number,
					 host),
		       p->port.more ? avoid_port(admit, &p->port, number)
				    : "publish another port, or change Port in that node's "
				      "/etc/ssh/sshd_config and let all users read that file",
		       NULL, NULL);
}

/* publish: moves both protocols of a port, so both must be free. */
static bool is_port_free(const struct admit *admit, uint16_t number)
{
	const struct jaco_cluster_facts *facts = admit->facts;
	struct jaco_port tcp = {.proto = JACO_PROTO_TCP, .published = number};
	struct jaco_port udp = {.proto = JACO_PROTO_UDP, .published = number};
	bool is_used = facts->port_owner(facts->ctx, &tcp) || facts->port_owner(facts->ctx, &udp);

	for (size_t i = 0; i < facts->n_reserved_ports; i++)
		is_used |= facts->reserved_ports[i] == number;
	for (size_t i = 0; i < facts->n_node_ports; i++)
		is_used |= facts->node_ports[i] == number;
	for (size_t i = 0; i < admit->manifest->n_published; i++)
		is_used |= jaco_port_shared(&admit->manifest->published[i].port, &tcp) ||
			   jaco_port_shared(&admit->manifest->published[i].port, &udp);
	return !is_used && !(facts->sshd_host && facts->sshd_host(facts->ctx, &tcp, &number));
}

/* The ports come in ascending order, so no replacement is offered for two numbers. */
static const char *offer_port(struct admit *admit, const struct jaco_published *p,
			      const char *owner)
{
	const struct jaco_cluster_facts *facts = admit->facts;
	bool shares_file =
		facts->is_renamed || (facts->is_copy && facts->is_copy(facts->ctx, owner));
	struct jaco_arena *arena = admit->findings->arena;
	unsigned first = p->port.published + (p->port.published < 1024 ? 8000u : 1u);

	if (p->port.published != admit->refused)
		admit->offered = JACO_MAX(first, admit->offered + 1);
	admit->refused = p->port.published;
	while (admit->offered <= UINT16_MAX && !is_port_free(admit, (uint16_t)admit->offered))
		admit->offered++;
	if (p->port.more || admit->offered > UINT16_MAX)
		return "choose another port";
	return jaco_arena_printf(
		arena, JACO_PORT_ADVICE, p->service,
		shares_file ? jaco_arena_printf(arena, "%s/", admit->manifest->deployment) : "",
		p->port.written, jaco_arena_printf(arena, "%u", admit->offered));
}

static void check_ports(struct admit *admit)
{
	const struct jaco_cluster_facts *facts = admit->facts;

	for (size_t i = 0; i < admit->manifest->n_published; i++) {
		const struct jaco_published *p = &admit->manifest->published[i];
		const char *path = path_of(admit, p->service, "ports");
		const char *owner;

		for (size_t j = 0; j < facts->n_reserved_ports; j++) {
			uint16_t reserved = facts->reserved_ports[j];

			if (reserved >= p->port.published &&
			    reserved - p->port.published <= p->port.more)
				report(admit, JACO_RESERVED_PORT, p->port.pos, path,
				       jaco_arena_printf(admit->findings->arena,
							 "port %u belongs to JACO itself",
							 reserved),
				       avoid_port(admit, &p->port, reserved), NULL, NULL);
		}
		check_sshd(admit, p);
		if (facts->public_zone && jaco_domain_conflicts(&p->port))
			report(admit, JACO_RESERVED_PORT, p->port.pos, path,
			       jaco_arena_printf(admit->findings->arena,
						 "the nodes serve %s on port 53",
						 facts->public_zone),
			       "publish another port, or run: jaco cluster domain --off", NULL,
			       NULL);
		if (!facts->port_owner)
			continue;
		owner = facts->port_owner(facts->ctx, &p->port);
		owner = owner ? jaco_arena_strdup(admit->findings->arena, owner) : NULL;
		if (owner && strcmp(owner, admit->manifest->deployment) != 0)
			report(admit, JACO_PORT_CONFLICT, p->port.pos, path,
			       jaco_arena_printf(
				       admit->findings->arena,
				       "%s %s/%s is already published by deployment \"%.40s\"",
				       p->port.more ? "a port of" : "port",
				       jaco_port_text(p->port.published, p->port.more,
						      admit->findings->arena),
				       jaco_proto_name(p->port.proto), owner),
			       jaco_port_is_of_ingress(&p->port)
				       ? "give the service a name of its own in jaco.yaml: "
					 "routes: [{domain: ..., service: ..., port: ...}]"
				       : offer_port(admit, p, owner),
			       "owner", owner);
	}
}

/* A warning: deployments are applied and restored in any order. */
static void check_login_service(struct admit *admit, const struct jaco_route *route)
{
	const struct jaco_forward_auth *auth = &route->forward_auth;
	const struct jaco_cluster_facts *facts = admit->facts;
	bool is_domain;

	if (!auth->host || jaco_str_eq(auth->deployment, admit->manifest->deployment))
		return;
	is_domain = jaco_ingress_login_is_domain(auth->service, auth->port);
	if (!facts->hosts && !(is_domain && strchr(auth->service, '.')))
		return;
	for (size_t i = 0; facts->others && i < facts->other_services; i++)
		if (jaco_str_eq(facts->others[i].deployment, auth->deployment) &&
		    jaco_str_eq(facts->others[i].service, auth->service))
			return;
	if (is_domain)
		jaco_findings_warn(admit->findings, route->pos, "routes", JACO_INGRESS_LOGIN_FORM,
				   "forward_auth needs a service of this cluster, but %.120s is "
				   "not one, so %.120s refuses all requests",
				   auth->host, route->domain);
	else
		jaco_findings_warn(
			admit->findings, route->pos, "routes",
			"apply that deployment, or correct forward_auth",
			"the login service %s/%s does not exist, so %.120s refuses all requests",
			auth->deployment, auth->service, route->domain);
}

/* On the host's network, such a port leads to JACO itself, and the ingress would call itself. */
static void check_host_target(struct admit *admit, const struct jaco_route *route, const char *name,
			      uint16_t port)
{
	const struct jaco_service *s = name ? jaco_manifest_service(admit->manifest, name) : NULL;

	for (size_t i = 0;
	     s && s->network_mode == JACO_NETMODE_HOST && i < admit->facts->n_node_ports; i++)
		if (admit->facts->node_ports[i] == port)
			jaco_findings_error(admit->findings, JACO_RESERVED_PORT, route->pos,
					    "routes", "make the service listen on another port",
					    "service \"%.63s\" uses the host's network, where "
					    "port %u belongs to JACO itself",
					    name, port);
}

static void check_routes(struct admit *admit)
{
	const struct jaco_cluster_facts *facts = admit->facts;

	for (size_t i = 0; i < admit->manifest->n_routes; i++) {
		const struct jaco_route *route = &admit->manifest->routes[i];
		const enum jaco_tls_mode *tls =
			facts->domain_tls ? facts->domain_tls(facts->ctx, route->domain) : NULL;
		const char *owner;

		check_login_service(admit, route);
		check_host_target(admit, route, route->service, route->port);
		check_host_target(admit, route, route->canary_service, route->canary_port);
		if (jaco_str_eq(route->forward_auth.deployment, admit->manifest->deployment))
			check_host_target(admit, route, route->forward_auth.service,
					  route->forward_auth.port);
		owner = facts->route_owner
				? facts->route_owner(facts->ctx, route->domain, route->path)
				: NULL;

		if (owner && strcmp(owner, admit->manifest->deployment) != 0)
			report(admit, JACO_ROUTE_CONFLICT, route->pos, "routes",
			       jaco_arena_printf(
				       admit->findings->arena,
				       "%.120s%.120s is already routed by deployment \"%.40s\"",
				       route->domain, route->path, owner),
			       "choose another domain or path", "owner",
			       jaco_arena_strdup(admit->findings->arena, owner));
		if (tls && *tls != route->tls)
			report(admit, JACO_ROUTE_TLS_MIXED, route->pos, "routes",
			       jaco_arena_printf(admit->findings->arena,
						 "domain %.120s has tls %s in another deployment, "
						 "%s here",
						 route->domain, jaco_tls_mode_name(*tls),
						 jaco_tls_mode_name(route->tls)),
			       "use the same tls mode everywhere", NULL, NULL);
	}
}

static struct jaco_replica_names names_of(const struct admit *admit, const struct jaco_service *s)
{
	return (struct jaco_replica_names){admit->manifest->deployment, s->name,
					   s->placement == JACO_PLACE_GLOBAL};
}

static void check_name(struct admit *admit, const struct jaco_service *s,
		       const struct jaco_replica_names *other)
{
	const struct jaco_cluster_facts *facts = admit->facts;
	struct jaco_replica_names own = names_of(admit, s);

	if (!jaco_replica_names_collide(&own, other, facts->hosts, facts->n_hosts))
		return;
	report(admit, JACO_VALIDATION_FAILED, s->pos,
	       jaco_arena_printf(admit->findings->arena, "services.%s", s->name),
	       jaco_arena_printf(admit->findings->arena,
				 "its replica names would collide with those of %.40s/%.63s",
				 other->deployment, other->service),
	       "rename the service or the deployment", "owner",
	       jaco_arena_printf(admit->findings->arena, "%s/%s", other->deployment,
				 other->service));
}

static void check_names(struct admit *admit)
{
	const struct jaco_manifest *manifest = admit->manifest;

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];

		for (size_t j = 0; j < i; j++) {
			struct jaco_replica_names other = names_of(admit, &manifest->services[j]);

			check_name(admit, s, &other);
		}
		for (size_t j = 0; admit->facts->others && j < admit->facts->other_services; j++)
			check_name(admit, s, &admit->facts->others[j]);
	}
}

static void check_limits(struct admit *admit)
{
	const struct jaco_manifest *manifest = admit->manifest;
	struct jaco_pos pos =
		manifest->n_services ? manifest->services[0].pos : (struct jaco_pos){0};
	size_t services = admit->facts->other_services + manifest->n_services;

	if (manifest->n_services > JACO_SERVICES_MAX)
		report(admit, JACO_LIMIT_EXCEEDED, pos, "services",
		       jaco_arena_printf(admit->findings->arena,
					 "the deployment has %zu services and jobs, at most %d fit",
					 manifest->n_services, JACO_SERVICES_MAX),
		       "split it into several deployments", NULL, NULL);
	else if (services > CLUSTER_SERVICES_MAX)
		report(admit, JACO_LIMIT_EXCEEDED, pos, "services",
		       jaco_arena_printf(admit->findings->arena,
					 "the cluster would have %zu services, at most %d fit",
					 services, CLUSTER_SERVICES_MAX),
		       "remove another deployment first", NULL, NULL);
}

static void forget_addresses(const struct jaco_manifest *manifest, const char *network)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_attachments; k++)
			if (strcmp(manifest->services[i].attachments[k].network, network) == 0) {
				manifest->services[i].attachments[k].address = 0;
				manifest->services[i].attachments[k].address6 = NULL;
			}
}

static const struct jaco_attachment *find_address(const struct jaco_manifest *manifest,
						  const char *network)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_attachments; k++) {
			const struct jaco_attachment *a = &manifest->services[i].attachments[k];

			if ((a->address || a->address6) && strcmp(a->network, network) == 0)
				return a;
		}
	return NULL;
}

static bool has_written(const struct jaco_manifest *manifest, const struct jaco_network *network,
			struct jaco_pos *out_pos)
{
	const struct jaco_attachment *written = find_address(manifest, network->name);

	*out_pos = !written           ? network->subnet_pos
		   : written->address ? written->address_pos
				      : written->address6_pos;
	return written || network->subnet.bits || network->subnet6;
}

void jaco_manifest_tell_addresses(const struct jaco_manifest *manifest,
				  struct jaco_findings *findings)
{
	struct jaco_pos pos;

	for (size_t i = 0; i < manifest->n_networks; i++)
		if (has_written(manifest, &manifest->networks[i], &pos))
			jaco_findings_warn(findings, pos,
					   jaco_arena_printf(findings->arena, "networks.%.63s",
							     manifest->networks[i].name),
					   "clients have to use the name of the service",
					   "the cluster has several nodes, so a new network gets "
					   "addresses from JACO's pool, not the written ones");
}

/* A subnet is a route of the node: whoever chooses one could take the place of any server that the
 * node asks. */
static void take_subnet(struct admit *admit, struct jaco_network *network)
{
	struct jaco_pos pos;

	if (!has_written(admit->manifest, network, &pos))
		return;
	jaco_findings_warn(
		admit->findings, pos,
		jaco_arena_printf(admit->findings->arena, "networks.%.63s", network->name),
		JACO_PRIVILEGED_REMEDY,
		"this token cannot choose addresses: the network gets addresses from JACO's pool");
	network->subnet = (struct jaco_cidr){.bits = 0};
	network->subnet6 = NULL;
	network->is_pooled = true;
	forget_addresses(admit->manifest, network->name);
}

/* A network gets IPv6 when it is created on a node, not while containers use it. */
static void check_ipv6(struct admit *admit, const struct jaco_network *network)
{
	const struct jaco_cluster_facts *facts = admit->facts;
	struct jaco_arena *arena = admit->findings->arena;
	const char *host = network->has_ipv6 && facts->without_ipv6
				   ? facts->without_ipv6(facts->ctx, network->name)
				   : NULL;
	const char *deployment = admit->manifest->deployment;

	if (host)
		jaco_findings_warn(admit->findings, network->pos,
				   jaco_arena_printf(arena, "networks.%.63s", network->name),
				   jaco_arena_printf(arena,
						     "run jaco stop %s --wait and jaco start %s",
						     deployment, deployment),
				   "enable_ipv6 has no effect yet: the network exists without IPv6 "
				   "on %.63s",
				   host);
}

static void check_subnets(struct admit *admit)
{
	bool is_pooled = !admit->facts->may_privileged || admit->facts->is_pooled;

	for (size_t i = 0; i < admit->manifest->n_networks; i++)
		check_ipv6(admit, &admit->manifest->networks[i]);
	for (size_t i = 0; is_pooled && i < admit->manifest->n_networks; i++)
		take_subnet(admit, &admit->manifest->networks[i]);
	if (admit->facts->n_hosts > 1)
		jaco_manifest_tell_addresses(admit->manifest, admit->findings);
}

/* The rest is said of the service it runs in. */
static void check_job(struct admit *admit, const struct jaco_service *s)
{
	if (jaco_zone_check(s->job->timezone) == JACO_ZONE_UNKNOWN)
		report(admit, JACO_VALIDATION_FAILED, s->job->timezone_pos, "jobs",
		       jaco_arena_printf(admit->findings->arena, "\"%.60s\" is not a time zone",
					 s->job->timezone),
		       "write one such as Europe/Berlin", NULL, NULL);
}

int jaco_manifest_admit(const struct jaco_manifest *manifest,
			const struct jaco_cluster_facts *facts, struct jaco_findings *findings,
			struct jaco_err *err)
{
	struct admit admit = {.manifest = manifest, .facts = facts, .findings = findings};

	for (size_t i = 0; i < manifest->n_services; i++) {
		if (manifest->services[i].job)
			check_job(&admit, &manifest->services[i]);
		check_hosts(&admit, &manifest->services[i]);
		check_constraints(&admit, &manifest->services[i]);
		check_gates(&admit, &manifest->services[i]);
		check_dns(&admit, &manifest->services[i]);
		check_engines(&admit, &manifest->services[i]);
	}
	check_names(&admit);
	check_ports(&admit);
	if (facts->scope)
		jaco_admit_confined(manifest, facts, findings);
	check_routes(&admit);
	check_limits(&admit);
	check_subnets(&admit);
	jaco_findings_sort(findings);
	return jaco_findings_to_err(findings, err);
}
