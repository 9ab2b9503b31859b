/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_ingress.c - names the causes that the ingress knows first-hand: its descriptors, its
 * limits, its certificates, and the release after which pages changed. */
#include "libjaco/base/time.h"
#include "libjaco/model/ingress.h"
#include "libjaco/status/explain/explain_chain.h"

static bool ingress_explain_files(struct chain *chain, const char *host)
{
	struct jaco_conditions list = chain_conditions(chain);

	jaco_conditions_network_add(&list, host);
	for (size_t i = 0; i < list.n; i++)
		if (list.v[i].id == JACO_CONDITIONS_INGRESS_FILES) {
			chain_condition(chain, &list.v[i]);
			return true;
		}
	return false;
}

static void ingress_explain_handshakes(struct chain *chain,
				       const struct jaco_symptoms_finding *found)
{
	const struct wire_route *route = found->route;

	if (found->is_general)
		chain_add(chain, 0, "the ingress has no certificate for the requested name");
	else
		chain_add(chain, 0, "clients reject the certificate");
	if (route->tls == JACO_TLS_CERT)
		chain_remedy(chain, "tls_failing",
			     "check the names, dates and intermediate certificates in the route's "
			     "certificate file");
	else
		chain_remedy(
			chain, "tls_failing",
			"check it with `jaco cert list`; to replace it, run `jaco cert renew %s`",
			route->domain);
}

static void ingress_explain_rate(struct chain *chain, const struct jaco_symptoms_finding *found)
{
	chain_add(chain, 0, "the route's rate allows %s for each address%s", found->route->rate,
		  found->is_general ? ", and the clients come through one proxy" : "");
	chain_remedy(chain, "rate_limited", "%sraise rate in jaco.yaml, then run `jaco apply`",
		     found->is_general
			     ? "add the proxy to ingress.trusted_proxies in jacod.yaml; or "
			     : "");
}

static void ingress_explain_release(struct chain *chain, const struct jaco_requests_fault *fault)
{
	const struct jaco_symptoms_finding *found = &fault->finding;
	const char *code = found->kind == JACO_SYMPTOMS_SLOW ? "pages_slow" : "pages_missing";
	const char *name = found->release->name;

	if (found->by_login)
		chain_add(chain, 0, "this began with a release of its login service %s/%s", name,
			  found->route->forward_auth->service);
	else
		chain_add(chain, 0, "this began with a release of %s", name);
	chain_remedy(chain, code, "`jaco logs %s/%s` may show why", name,
		     found->by_login ? found->route->forward_auth->service : fault->service);
}

static void ingress_explain_replica(struct chain *chain, const struct jaco_requests_fault *fault)
{
	chain_add(chain, 0, "only %s is slow", fault->slow);
	chain_remedy(chain, "replica_slow",
		     "`jaco top` and `jaco logs %s` may show why; to start it again, run `jaco "
		     "restart %s/%s`",
		     fault->slow, fault->deployment, fault->service);
}

bool chain_ingress_fault(struct chain *chain, const struct jaco_requests_fault *fault)
{
	if (fault->finding.kind == JACO_SYMPTOMS_HANDSHAKES)
		ingress_explain_handshakes(chain, &fault->finding);
	else if (fault->finding.kind == JACO_SYMPTOMS_LIMITED)
		ingress_explain_rate(chain, &fault->finding);
	else if (fault->slow)
		ingress_explain_replica(chain, fault);
	else if (fault->finding.release)
		ingress_explain_release(chain, fault);
	else
		return fault->out_of_files && ingress_explain_files(chain, fault->out_of_files);
	return true;
}

bool chain_ingress_timeout(struct chain *chain, const struct jaco_requests_fault *fault)
{
	const struct wire_route *route = fault->finding.route;
	char limit[JACO_DURATION_TEXT_BYTES];

	if (!fault->by_timeout || !route)
		return false;
	jaco_duration_render(limit,
			     route->response_ms ? route->response_ms : JACO_INGRESS_RESPONSE_MS);
	chain_add(chain, 0, "the ingress ends them after %s, %s", limit,
		  route->response_ms ? "the route's response timeout"
				     : "since the replica answers nothing else either");
	chain_remedy(chain, "requests_failing",
		     "`jaco logs %s/%s` may show why they take so long; to allow that, raise "
		     "timeouts.response in jaco.yaml, then run `jaco apply`",
		     fault->deployment, fault->service);
	return true;
}
