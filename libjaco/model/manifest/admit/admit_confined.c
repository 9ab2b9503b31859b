/* SPDX-License-Identifier: Apache-2.0
 *
 * admit_confined.c - keeps a token for some deployments away from the domains, ports, networks and
 * images of the others. */
#include "libjaco/model/manifest/admit/admit_confined.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/domain.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/name.h"

/* Clients trust the ports below it, since only root can open them. */
#define PORT_MIN 1024

#define NOT_ALLOWED "which a token issued with --deployment does not allow"

struct confined {
	const struct jaco_manifest *manifest;
	const struct jaco_cluster_facts *facts;
	struct jaco_findings *findings;
	struct jaco_arena *arena;
};

static bool confined_is_foreign(const struct confined *confined, const char *deployment)
{
	const struct jaco_strings *scope = confined->facts->scope;

	return deployment && !jaco_name_is_in_scope(scope->items, scope->n, deployment);
}

static void confined_refuse(const struct confined *confined, struct jaco_pos pos, const char *path,
			    const char *message)
{
	jaco_findings_error(confined->findings, JACO_PERMISSION_DENIED, pos, path,
			    JACO_PRIVILEGED_REMEDY, "%s", message);
}

/* Routes of one domain share its cookies.  --allow-privileged does not lift this rule.  A route
 * that exists already stays: only an administrator can have shared its domain. */
static void confined_check_sharing(const struct confined *confined, const struct jaco_route *route)
{
	const struct jaco_cluster_facts *facts = confined->facts;
	const char *owner = facts->domain_owner ? facts->domain_owner(facts->ctx, route->domain)
						: NULL;
	struct jaco_finding finding = {.code = JACO_PERMISSION_DENIED,
				       .severity = JACO_SEVERITY_ERROR,
				       .pos = route->pos,
				       .path = "routes",
				       .remedy = "choose another domain",
				       .detail_key = "owner"};

	if (!owner || (facts->route_owner &&
		       jaco_str_eq(facts->route_owner(facts->ctx, route->domain, route->path),
				   confined->manifest->deployment)))
		return;
	finding.message = jaco_arena_printf(confined->arena,
					    "%.120s belongs to deployment \"%.40s\", and a token "
					    "issued with --deployment cannot share domains",
					    route->domain, owner);
	finding.detail_value = jaco_arena_strdup(confined->arena, owner);
	jaco_findings_add(confined->findings, &finding);
}

/* "shop-pr-1.example.com" or "api-shop-pr-1.example.com", as previews are named. */
static bool confined_has_own_name(const struct confined *confined, const char *domain)
{
	const char *label = jaco_arena_printf(confined->arena, "-%.*s", (int)strcspn(domain, "."),
					      domain);

	return jaco_str_ends(label, jaco_arena_printf(confined->arena, "-%s",
						      confined->manifest->deployment));
}

/* Only the application behind domain "*" knows all its customers, so any new name may be one. */
static void confined_check_domain(const struct confined *confined, const struct jaco_route *route)
{
	const struct jaco_cluster_facts *facts = confined->facts;
	bool is_customer = false;
	const char *owner = facts->fallback_owner
				    ? facts->fallback_owner(facts->ctx, route->domain, &is_customer)
				    : NULL;

	if (jaco_str_eq(route->domain, "*"))
		confined_refuse(confined, route->pos, "routes",
				"a token issued with --deployment cannot route all domains");
	else if (facts->public_zone && jaco_domain_contains(facts->public_zone, route->domain))
		confined_refuse(confined, route->pos, "routes",
				"a token issued with --deployment cannot route the cluster's own "
				"public name, or names below it");
	else if (owner && (is_customer || !confined_has_own_name(confined, route->domain)))
		confined_refuse(confined, route->pos, "routes",
				jaco_arena_printf(confined->arena,
						  "deployment \"%.40s\" serves %.120s and all "
						  "other domains without a route, and a token "
						  "issued with --deployment cannot take them",
						  owner, route->domain));
}

static void confined_check_tls(const struct confined *confined, const struct jaco_route *route)
{
	if (route->tls == JACO_TLS_CERT && (route->tls_cert || route->tls_key))
		confined_refuse(confined, route->pos, "routes",
				jaco_arena_printf(confined->arena,
						  "%.120s names a file of the nodes, " NOT_ALLOWED,
						  route->domain));
}

/* The ingress reaches every service, and passes its response to the client. */
static void confined_check_forward_auth(const struct confined *confined,
					const struct jaco_route *route)
{
	const struct jaco_forward_auth *auth = &route->forward_auth;
	const struct jaco_cluster_facts *facts = confined->facts;

	if (!auth->host || jaco_str_eq(auth->deployment, confined->manifest->deployment) ||
	    (facts->allows_forward_auth &&
	     facts->allows_forward_auth(facts->ctx, confined->manifest, auth)))
		return;
	jaco_findings_error(confined->findings, JACO_PERMISSION_DENIED, route->pos, "routes",
			    "have an administrator apply this forward_auth once; the token may "
			    "then keep it",
			    "forward_auth has a new URL or header of %.120s, " NOT_ALLOWED,
			    auth->host);
}

/* A port of the ingress would receive all domains without a route. */
static void confined_check_port(const struct confined *confined, const struct jaco_published *p)
{
	const struct jaco_cluster_facts *facts = confined->facts;
	const char *why = p->port.published < PORT_MIN ? "below 1024" : NULL;
	unsigned number = p->port.published;

	for (size_t i = 0; !why && i < facts->n_node_ports; i++) {
		number = facts->node_ports[i];
		if (number >= p->port.published && number - p->port.published <= p->port.more)
			why = "of the ingress or of JACO's metrics";
	}
	if (why)
		confined_refuse(confined, p->port.pos,
				jaco_arena_printf(confined->arena, "services.%s.ports", p->service),
				jaco_arena_printf(confined->arena,
						  "service \"%.63s\" publishes %u, a port %s, "
						  NOT_ALLOWED,
						  p->service, number, why));
}

/* dnsd sends the queries from the node, which reaches every network. */
static void confined_check_dns(const struct confined *confined, const struct jaco_service *s)
{
	const struct jaco_cluster_facts *facts = confined->facts;

	for (size_t i = 0; facts->address_owner && i < s->dns.n; i++) {
		const char *owner = facts->address_owner(facts->ctx, s->dns.items[i]);

		if (confined_is_foreign(confined, owner))
			confined_refuse(
				confined, s->pos,
				jaco_arena_printf(confined->arena, "services.%s.dns", s->name),
				jaco_arena_printf(confined->arena,
						  "%s is an address of deployment \"%.40s\", "
						  NOT_ALLOWED,
						  s->dns.items[i], owner));
	}
}

/* A service with build: and without image: runs "<deployment>-<service>" until it is built with
 * jaco apply --build.  resolve_gate.c handles the names of that command. */
static void confined_check_image(const struct confined *confined, const struct jaco_service *s,
				 const char *image)
{
	const struct jaco_cluster_facts *facts = confined->facts;
	char repository[JACO_REGKEY_BYTES], name[JACO_REGKEY_BYTES];

	if (!facts->others || !jaco_imageref_repository(image, repository) ||
	    (!jaco_str_starts(repository, "docker.io/library/") &&
	     !jaco_str_starts(repository, "localhost/")))
		return;
	for (size_t i = 0; i < facts->other_services; i++) {
		const struct jaco_replica_names *other = &facts->others[i];

		(void)jaco_str_format(name, sizeof(name), "%s-%s", other->deployment,
				      other->service);
		if (jaco_str_eq_nocase(strrchr(repository, '/') + 1, name) &&
		    confined_is_foreign(confined, other->deployment))
			confined_refuse(
				confined, s->pos,
				jaco_arena_printf(confined->arena, "services.%s.image", s->name),
				jaco_arena_printf(confined->arena,
						  "%.120s is the image of %s/%s, " NOT_ALLOWED,
						  image, other->deployment, other->service));
	}
}

/* Backup jobs run in the deployment's network.  A service there can pose as the storage, with a DNS
 * alias or with forged ARP replies, and only TLS or SSH detects that. */
static void confined_check_backup(const struct confined *confined)
{
	const struct jaco_manifest *manifest = confined->manifest;

	if (!confined->facts->exposes_storage_password)
		return;
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].backup) {
			confined_refuse(confined, manifest->services[i].backup->pos, "backup",
					"backups send the storage's password over HTTP instead of "
					"HTTPS, " NOT_ALLOWED);
			return;
		}
}

static void confined_check_service(const struct confined *confined, const struct jaco_service *s)
{
	confined_check_dns(confined, s);
	confined_check_image(confined, s, s->image);
	for (size_t i = 0; i < s->images.n; i++)
		confined_check_image(confined, s, s->images.items[i].value);
	for (size_t i = 0; i < s->n_mounts; i++)
		if (s->mounts[i].type == JACO_MOUNT_IMAGE)
			confined_check_image(confined, s, s->mounts[i].source);
}

void jaco_admit_confined(const struct jaco_manifest *manifest,
			 const struct jaco_cluster_facts *facts, struct jaco_findings *findings)
{
	const struct confined confined = {manifest, facts, findings, findings->arena};

	for (size_t i = 0; i < manifest->n_routes; i++)
		confined_check_sharing(&confined, &manifest->routes[i]);
	if (facts->may_privileged)
		return;
	confined_check_backup(&confined);
	for (size_t i = 0; i < manifest->n_routes; i++) {
		confined_check_domain(&confined, &manifest->routes[i]);
		confined_check_tls(&confined, &manifest->routes[i]);
		confined_check_forward_auth(&confined, &manifest->routes[i]);
	}
	for (size_t i = 0; i < manifest->n_published; i++)
		confined_check_port(&confined, &manifest->published[i]);
	for (size_t i = 0; i < manifest->n_services; i++)
		if (!manifest->services[i].copy_of)
			confined_check_service(&confined, &manifest->services[i]);
}
