/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/claim.h"

#include <string.h>

#include "daemons/certd/acme/account.h"
#include "daemons/certd/acme/issue.h"
#include "daemons/certd/plan.h"
#include "libjaco/base/str.h"
#include "libjaco/crypto/ssl.h"
#include "libjaco/rules/liveness.h"

#define ORDER_TIMEOUT_MS INT64_C(600000) /* after this, assume the authority lost the order */

bool claim_is_held(const struct certd *certd, const struct wire_acme_domain *record)
{
	int64_t now_ms = jaco_time_wall_ms();

	/* an unreachable node cannot write to the store, so its lease is void */
	return record->holder && strcmp(record->holder, certd->daemon->host) != 0 &&
	       plan_lease_end((int64_t)record->until, now_ms) > now_ms &&
	       !jaco_liveness_is_lost(&certd->daemon->view, record->holder);
}

/* Resume the order that another node's certd, or an earlier process on this node, left behind. */
static void claim_take_over(struct order *order, const struct wire_acme_domain *record)
{
	jaco_auto(jaco_buf) struct jaco_buf pem = JACO_BUF_SECRET(0);
	struct jaco_err err = JACO_ERR_INIT;

	if (!record->order || !answer_is_url(record->order) ||
	    !jaco_str_eq(record->directory, order->session.directory_url) ||
	    jaco_seal_open(order->certd->cert_key, order->record_key, record->key.data,
			   record->key.n, &pem, &err) < 0)
		return;
	order->key = jaco_ssl_key(jaco_buf_str(&pem));
	if (order->key)
		(void)jaco_str_copy(order->run.url, sizeof(order->run.url), record->order);
	order->run.is_in_ledger = order->key && record->counted;
}

/* After a failed validation, try the staging directory first: authorities count failures and block
 * names that keep failing for weeks. */
static const char *claim_choose_directory(struct order *order,
					  const struct wire_acme_domain *record)
{
	const struct jaco_config *config = &order->certd->daemon->config;
	const char *directory = config->acme_ca.v[order->turn % config->acme_ca.n];
	const char *staging = plan_staging(directory, config->acme_staging);

	order->is_staging = record && record->rehearse && staging && !config->acme_skip_staging &&
			    !order->is_dns_persist && !order->is_forced;
	return order->is_staging ? staging : directory;
}

void claim_begin(struct order *order)
{
	const struct jaco_config *config = &order->certd->daemon->config;
	const struct jaco_view_entry *entry =
		jaco_view_entry(&order->certd->daemon->view, order->record_key);

	if (entry && claim_is_held(order->certd, entry->msg)) {
		order_end(order);
		return;
	}
	order->state = ORDER_ORDERING;
	order->is_listed = true;
	jaco_err_clear(&order->obstacle);
	order->since_ms = jaco_time_wall_ms();
	order->deadline = jaco_time_add_ms(jaco_time_now(), ORDER_TIMEOUT_MS);
	order->turn = entry ? ((const struct wire_acme_domain *)entry->msg)->turn : 0;
	if (order->is_dns_persist)
		(void)account_choose(order);
	session_init(&order->session, order->certd->http,
		     claim_choose_directory(order, entry ? entry->msg : NULL),
		     config->acme_ca_bundle);
	order->lease.revision = entry ? entry->revision : 0;
	if (entry) {
		const struct wire_acme_domain *record = entry->msg;

		order->failures = record->failures;
		claim_take_over(order, record);
	}
	order_keep_lease(order, issue_begin);
	certd_wake_soon(order->certd);
}
