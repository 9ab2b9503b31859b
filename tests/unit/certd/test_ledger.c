/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/ledger.c"

#include "tests/lib/test.h"

#define HOUR INT64_C(3600000)

struct rig {
	struct jaco_daemon daemon;
	struct jaco_client client;
	struct certd certd;
	struct order order;
};

/* An order for shop.example.org, of which nothing is known. */
static void begin(struct rig *rig)
{
	static const char *const prefixes[] = {"/acme/", NULL};
	struct jaco_err err = JACO_ERR_INIT;

	*rig = (struct rig){
		.order = {.domain = "shop.example.org", .account.name = "/acme/account/1"}};
	rig->certd.daemon = &rig->daemon;
	rig->order.certd = &rig->certd;
	(void)jaco_str_copy(rig->order.session.directory_url,
			    sizeof(rig->order.session.directory_url), "https://ca.example.org/");
	JT_OK(jaco_loop_open(&rig->daemon.loop, &err), &err);
	jaco_view_open(&rig->daemon.view, &rig->daemon.loop, &rig->client, prefixes, 20, "", NULL,
		       NULL);
}

static void end(struct rig *rig)
{
	jaco_view_close(&rig->daemon.view);
	jaco_loop_close(&rig->daemon.loop);
}

static void store(struct rig *rig, const struct row *row)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, &wire_acme_ledger_desc, &row->record, &err), &err);
	JT_OK(jaco_view_put(&rig->daemon.view, row->key, 1, raw.data, raw.n, &err), &err);
}

/* Whether an order may be placed now, and why not. */
static const char *ask(struct rig *rig)
{
	struct rows rows;
	struct verdict verdict;

	ledger_read_rows(&rig->order, &rows);
	verdict = ledger_evaluate(&rig->order, &rows, true);
	return verdict.next_ms <= rows.now_ms ? "yes" : verdict.why ? verdict.why : "rate limit";
}

JT_CASE(rate_limit_applies_only_to_affected_names)
{
	struct rows rows;
	struct rig rig;

	begin(&rig);
	JT_STR(ask(&rig), "yes");
	ledger_read_rows(&rig.order, &rows);
	JACO_SET(&rows.site.record, acme_ledger, certs, (uint64_t)(rows.now_ms + 168 * HOUR));
	store(&rig, &rows.site);
	JT_TRUE(strstr(ask(&rig), "registered domain") != NULL);
	rig.order.was_issued = true; /* renewals are given all the same */
	JT_STR(ask(&rig), "yes");
	JACO_SET(&rows.site.record, acme_ledger, rest, (uint64_t)(rows.now_ms + HOUR));
	store(&rig, &rows.site);
	JT_STR(ask(&rig), "yes"); /* also when the authority has said so itself */
	JACO_SET(&rows.name.record, acme_ledger, certs, (uint64_t)(rows.now_ms + 168 * HOUR));
	store(&rig, &rows.name);
	JT_TRUE(strstr(ask(&rig), "for one name in a week") != NULL);
	rig.order.is_private_ca = true; /* an authority of our own has none of these */
	JT_STR(ask(&rig), "yes");
	rig.order.was_issued = false; /* but for what it tells of */
	JT_TRUE(strstr(ask(&rig), "rate limit") != NULL);
	(void)jaco_str_copy(rig.order.domain, sizeof(rig.order.domain), "shop.example.net");
	JT_STR(ask(&rig), "yes");
	end(&rig);
}

JT_CASE(orders_are_limited_per_account_and_failures_per_name)
{
	struct rows rows;
	struct rig rig;

	begin(&rig);
	ledger_read_rows(&rig.order, &rows);
	JACO_SET(&rows.name.record, acme_ledger, proofs, (uint64_t)(rows.now_ms + HOUR));
	store(&rig, &rows.name);
	JT_TRUE(strstr(ask(&rig), "in an hour") != NULL);
	(void)jaco_str_copy(rig.order.domain, sizeof(rig.order.domain), "blog.example.org");
	JT_STR(ask(&rig), "yes");
	JACO_SET(&rows.account.record, acme_ledger, orders, (uint64_t)(rows.now_ms + 3 * HOUR));
	store(&rig, &rows.account);
	JT_TRUE(strstr(ask(&rig), "in three hours") != NULL);
	(void)jaco_str_copy(rig.order.account.name, sizeof(rig.order.account.name),
			    "/acme/account/2");
	JT_STR(ask(&rig), "yes");
	end(&rig);
}

JT_MAIN(JT_RUN(rate_limit_applies_only_to_affected_names),
	JT_RUN(orders_are_limited_per_account_and_failures_per_name))
