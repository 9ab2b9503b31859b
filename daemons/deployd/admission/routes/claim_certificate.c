/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/routes/claim_certificate.h"

#include "libjaco/base/str.h"
#include "libjaco/model/name.h"
#include "libjaco/wire/records.h"

struct claim {
	const struct jaco_view *view;
	const struct jaco_call *call;
	const struct jaco_manifest *manifest;
	struct jaco_findings *findings;
};

static struct jaco_pos certificate_find_pos(const struct jaco_manifest *manifest,
					    const char *domain)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_files; k++)
			if (jaco_str_eq(manifest->services[i].files[k].domain, domain))
				return manifest->services[i].files[k].pos;
	return (struct jaco_pos){.file = NULL};
}

/* An administrator may put names below the wildcard of another deployment, as with routes. */
static bool certificate_collides(const struct claim *claim, const char *a, const char *b)
{
	return claim->call->scope ? jaco_name_domains_overlap(a, b) : jaco_str_eq(a, b);
}

/* Refuse the new certificates that collide with @domain of @owner. */
static void certificate_refuse_taken(const struct claim *claim, const struct wire_deployment *old,
				     const char *domain, const char *owner)
{
	const struct jaco_manifest *manifest = claim->manifest;

	for (size_t i = 0; i < manifest->certificates.n; i++) {
		const char *own = manifest->certificates.items[i];

		if (!jaco_str_eq(owner, manifest->deployment) && !jaco_records_cert_use(old, own) &&
		    certificate_collides(claim, own, domain))
			jaco_findings_error(claim->findings, JACO_ROUTE_CONFLICT,
					    certificate_find_pos(manifest, own), "certificates",
					    "choose a domain that only this deployment uses",
					    "%.120s belongs to deployment \"%.40s\"", domain,
					    owner);
	}
}

static void certificate_refuse_routes(const struct claim *claim, const char *domain,
				      const char *owner)
{
	const struct jaco_manifest *manifest = claim->manifest;

	for (size_t i = 0; i < manifest->n_routes; i++)
		if (certificate_collides(claim, manifest->routes[i].domain, domain))
			jaco_findings_error(
				claim->findings, JACO_ROUTE_CONFLICT, manifest->routes[i].pos,
				"routes", "choose another domain",
				"deployment \"%.40s\" has the private key of %.120s (certificates)",
				owner, domain);
}

static void certificate_check_uses(const struct claim *claim, const struct wire_deployment *old)
{
	JACO_VIEW_FOREACH_RECORD(claim->view, "/deployment/", wire_deployment, other) {
		if (other->deleting || jaco_str_eq(other->name, claim->manifest->deployment))
			continue;
		for (size_t i = 0; i < other->certificates.n; i++) {
			const char *domain = other->certificates.v[i].domain;

			certificate_refuse_taken(claim, old, domain, other->name);
			certificate_refuse_routes(claim, domain, other->name);
		}
	}
}

static void certificate_check_served(const struct claim *claim, const struct wire_deployment *old)
{
	JACO_VIEW_FOREACH_RECORD(claim->view, "/route/", wire_route, route)
		certificate_refuse_taken(claim, old, route->domain, route->deployment);
	JACO_VIEW_FOREACH_RECORD(claim->view, "/domain/", wire_customer_domain, customer)
		certificate_refuse_taken(claim, old, customer->domain, customer->deployment);
}

int claim_certificate_check(const struct api_facts *facts, const struct jaco_call *call,
			    const struct jaco_manifest *manifest, const struct wire_deployment *old,
			    struct jaco_findings *findings, struct jaco_err *err)
{
	const struct claim claim = {facts->view, call, manifest, findings};

	for (size_t i = 0; call->scope && !call->allow_privileged && i < manifest->certificates.n;
	     i++) {
		const char *domain = manifest->certificates.items[i];

		if (!jaco_records_cert_use(old, domain))
			jaco_findings_error(findings, JACO_PERMISSION_DENIED,
					    certificate_find_pos(manifest, domain), "certificates",
					    "apply it once with another token, or on a node",
					    "a token issued with --deployment cannot add the "
					    "certificate of %.120s",
					    domain);
	}
	certificate_check_uses(&claim, old);
	if (manifest->certificates.n > 0)
		certificate_check_served(&claim, old);
	return jaco_findings_to_err(findings, err);
}

void claim_certificate_put(struct draft *txn, const struct api_facts *facts,
			   struct wire_deployment *now, const struct wire_deployment *old)
{
	struct wire_counter mark = {.next = 0}; /* only its revision counts */
	bool has_new = false;

	for (size_t i = 0; i < now->certificates.n; i++) {
		struct wire_cert_use *use = &now->certificates.v[i];
		const struct wire_cert_use *before = jaco_records_cert_use(old, use->domain);

		use->digest = before ? before->digest : NULL;
		has_new |= !before;
	}
	if (has_new)
		draft_replace(txn, CERTIFICATE_MARKER,
			      api_facts_get_version(facts, CERTIFICATE_MARKER), &wire_counter_desc,
			      &mark);
}
