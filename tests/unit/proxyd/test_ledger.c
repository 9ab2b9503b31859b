/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/control/ledger.h"

#include "daemons/proxyd/control/symptom_report.h"
#include "daemons/proxyd/pass/observe.h"
#include "tests/lib/test.h"

/* Attach a table that publishes only @port. */
static void publish(struct ledger *ledger, uint64_t generation, uint16_t port)
{
	struct route_table *table = route_table_new(generation);

	route_table_add_l4(
		table, &(struct route_l4){.id = 1, .service = "shop/db", .reported_port = port});
	route_table_seal(table);
	ledger_attach(ledger, table, 1000);
	route_table_unref(table);
}

JT_CASE(old_table_keeps_only_its_own_entries)
{
	struct ledger ledger = {.n_workers = 1};

	publish(&ledger, 1, 81);
	publish(&ledger, 2, 81);
	publish(&ledger, 3, 81);
	publish(&ledger, 4, 82);
	publish(&ledger, 5, 83);
	ledger_prune(&ledger, (uint64_t[]){5, 2}, 2);
	JT_EQ(ledger.n, 2);
	JT_EQ(ledger.v[0]->port, 81);
	JT_EQ(ledger.v[1]->port, 83);
	ledger_prune(&ledger, (uint64_t[]){5}, 1);
	JT_EQ(ledger.n, 1);
	ledger_fini(&ledger);
}

JT_CASE(port_reports_refusals_only_after_it_has_accepted)
{
	struct ledger ledger = {.n_workers = 1};
	struct tally_counts counts;

	publish(&ledger, 1, 81);
	outcome_count(ledger.v[0]->outcome, 0, OUTCOME_REFUSED, 0);
	counts = ledger_collect(ledger.v[0], 2000);
	JT_EQ(counts.failed, 1);
	JT_EQ(counts.refused, 0);
	outcome_count(ledger.v[0]->outcome, 0, OUTCOME_ACCEPTED, 0);
	(void)ledger_collect(ledger.v[0], 3000);
	outcome_count(ledger.v[0]->outcome, 0, OUTCOME_REFUSED, 0);
	JT_EQ(ledger_collect(ledger.v[0], 900000).refused, 1);
	ledger_fini(&ledger);
}

static struct outcome *open_with_symptom(struct ledger *ledger, enum symptoms_kind kind)
{
	publish(ledger, 1, 81);
	symptoms_note_bad(observe_lock(ledger->v[0]->outcome), kind, 0, true, 1000);
	observe_unlock(ledger->v[0]->outcome, 1000);
	return ledger->v[0]->outcome;
}

JT_CASE(missing_pages_are_reported_without_a_counted_request)
{
	struct ledger ledger = {.n_workers = 1};

	JT_TRUE(symptom_report_has_refusals(open_with_symptom(&ledger, SYMPTOMS_MISSING), 2000));
	ledger_fini(&ledger);
}

JT_CASE(failed_handshakes_are_forgotten_when_the_certificate_changes)
{
	struct ledger ledger = {.n_workers = 1};
	struct outcome *outcome = open_with_symptom(&ledger, SYMPTOMS_HANDSHAKES);

	JT_FALSE(ledger_follow_certificates(&ledger, NULL, 2000));
	JT_TRUE(symptom_report_has_refusals(outcome, 2000));
	ledger.v[0]->certificate = 1;
	JT_TRUE(ledger_follow_certificates(&ledger, NULL, 2000));
	JT_FALSE(symptom_report_has_refusals(outcome, 2000));
	ledger_fini(&ledger);
}

JT_MAIN(JT_RUN(old_table_keeps_only_its_own_entries),
	JT_RUN(missing_pages_are_reported_without_a_counted_request),
	JT_RUN(failed_handshakes_are_forgotten_when_the_certificate_changes),
	JT_RUN(port_reports_refusals_only_after_it_has_accepted))
