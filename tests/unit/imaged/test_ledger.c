/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/ledger.h"

#include "tests/lib/test.h"

#define NOW (1000 * LEDGER_DOUBT_MS)

static void boot(struct ledger *ledger)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	ledger_render(ledger, &text);
	ledger_fini(ledger);
	ledger_parse(ledger, text.data);
	ledger->is_after_boot = true;
}

JT_CASE(only_an_image_from_before_the_flush_is_trusted_after_a_boot)
{
	struct ledger ledger = {.n = 0};

	JT_EQ(ledger_get(&ledger, "early", NOW)->state, LEDGER_WRITTEN);
	JT_EQ(ledger_move(&ledger, LEDGER_WRITTEN, LEDGER_FLUSHING), 1);
	(void)ledger_get(&ledger, "late", NOW);
	JT_EQ(ledger_move(&ledger, LEDGER_FLUSHING, LEDGER_FLUSHED), 1);
	boot(&ledger);
	ledger_begin_listing(&ledger);
	JT_EQ(ledger_get(&ledger, "early", NOW)->state, LEDGER_FLUSHED);
	JT_EQ(ledger_get(&ledger, "late", NOW)->state, LEDGER_SUSPECT);
	ledger_end_listing(&ledger);
	JT_EQ(ledger_get(&ledger, "new", NOW)->state, LEDGER_WRITTEN);
	ledger_fini(&ledger);
}

JT_CASE(image_that_returns_needs_another_flush)
{
	struct ledger ledger = {.n = 0};

	ledger_parse(&ledger, "flushed removed\nflushed kept\n");
	ledger_begin_listing(&ledger);
	(void)ledger_get(&ledger, "kept", NOW);
	ledger_end_listing(&ledger);
	JT_EQ(ledger_get(&ledger, "kept", NOW)->state, LEDGER_FLUSHED);
	JT_EQ(ledger_get(&ledger, "removed", NOW)->state, LEDGER_WRITTEN);
	ledger_fini(&ledger);
}

JT_CASE(flush_during_a_load_does_not_count)
{
	struct ledger ledger = {.n_writes = 2};

	ledger_get(&ledger, "a", NOW)->state = LEDGER_FLUSHED;
	ledger_end_write(&ledger);
	JT_EQ(ledger_move(&ledger, LEDGER_WRITTEN, LEDGER_FLUSHED), 1);
	boot(&ledger);
	JT_EQ(ledger_get(&ledger, "a", NOW)->state, LEDGER_SUSPECT);
	ledger_fini(&ledger);
}

JT_CASE(doubt_outlasts_a_boot_and_ends_even_if_the_clock_was_ahead)
{
	struct ledger ledger = {.doubt_ms = NOW};

	boot(&ledger);
	ledger_end_listing(&ledger);
	JT_EQ(ledger_get(&ledger, "a", NOW + LEDGER_DOUBT_MS - 1)->state, LEDGER_SUSPECT);
	JT_EQ(ledger_get(&ledger, "b", NOW + LEDGER_DOUBT_MS)->state, LEDGER_WRITTEN);
	JT_EQ(ledger_get(&ledger, "c", NOW - LEDGER_DOUBT_MS)->state, LEDGER_WRITTEN);
	ledger_fini(&ledger);
}

JT_CASE(check_without_a_verdict_neither_records_an_image_nor_clears_its_damage)
{
	struct ledger ledger = {.is_after_boot = true};

	ledger_set_verdict(ledger_get(&ledger, "bad", NOW), LEDGER_VERDICT_DAMAGED);
	ledger_recheck(&ledger, LEDGER_VERDICT_DAMAGED);
	ledger_set_verdict(ledger_find_state(&ledger, LEDGER_SUSPECT), LEDGER_VERDICT_UNKNOWN);
	JT_EQ(ledger_get(&ledger, "bad", NOW)->state, LEDGER_DAMAGED);
	ledger_set_verdict(ledger_get(&ledger, "large", NOW), LEDGER_VERDICT_UNKNOWN);
	JT_EQ(ledger_move(&ledger, LEDGER_WRITTEN, LEDGER_FLUSHED), 1);
	boot(&ledger);
	JT_EQ(ledger_get(&ledger, "large", NOW)->state, LEDGER_SUSPECT);
	ledger_fini(&ledger);
}

JT_CASE(check_that_fails_during_a_load_is_repeated_after_it)
{
	struct ledger ledger = {.n_writes = 1, .doubt_ms = NOW};

	ledger_set_verdict(ledger_get(&ledger, "a", NOW), LEDGER_VERDICT_UNKNOWN);
	ledger_end_write(&ledger);
	JT_EQ(ledger_get(&ledger, "a", NOW)->state, LEDGER_SUSPECT);
	ledger_fini(&ledger);
}

JT_CASE(malformed_lines_are_ignored)
{
	struct ledger ledger = {.n = 0};

	ledger_parse(&ledger, "\ndoubt soon\nnewer key\nflushed a\nflushed a\nflushed torn");
	JT_EQ(ledger.n, 1);
	JT_EQ(ledger.doubt_ms, 0);
	ledger_fini(&ledger);
}

JT_MAIN(JT_RUN(only_an_image_from_before_the_flush_is_trusted_after_a_boot),
	JT_RUN(image_that_returns_needs_another_flush), JT_RUN(flush_during_a_load_does_not_count),
	JT_RUN(doubt_outlasts_a_boot_and_ends_even_if_the_clock_was_ahead),
	JT_RUN(check_without_a_verdict_neither_records_an_image_nor_clears_its_damage),
	JT_RUN(check_that_fails_during_a_load_is_repeated_after_it),
	JT_RUN(malformed_lines_are_ignored))
