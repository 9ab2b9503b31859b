/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/ledger.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define DOUBT   "doubt "
#define FLUSHED "flushed "

void ledger_parse(struct ledger *ledger, const char *text)
{
	for (const char *end; (end = strchr(text, '\n')); text = end + 1) {
		char line[sizeof(FLUSHED) - 1 + ENGINE_ID_BYTES];
		uint64_t ms;

		if (!jaco_str_format(line, sizeof(line), "%.*s", (int)(end - text), text))
			continue;
		if (jaco_str_starts(line, FLUSHED))
			ledger_get(ledger, line + strlen(FLUSHED), 0)->state = LEDGER_FLUSHED;
		else if (jaco_str_starts(line, DOUBT) &&
			 jaco_str_to_u64(line + strlen(DOUBT), INT64_MAX, &ms))
			ledger->doubt_ms = (int64_t)ms;
	}
}

void ledger_render(const struct ledger *ledger, struct jaco_buf *out)
{
	jaco_buf_printf(out, DOUBT "%lld\n", (long long)ledger->doubt_ms);
	for (size_t i = 0; i < ledger->n; i++)
		if (ledger->entries[i].state == LEDGER_FLUSHED && !ledger->entries[i].may_grow &&
		    ledger->entries[i].verdict == LEDGER_VERDICT_INTACT)
			jaco_buf_printf(out, FLUSHED "%s\n", ledger->entries[i].id);
}

struct ledger_entry *ledger_get(struct ledger *ledger, const char *id, int64_t now_ms)
{
	struct ledger_entry *entry = JACO_FIND(ledger->entries, ledger->n, .id, id);
	bool is_suspect = ledger->is_after_boot ||
			  (ledger->doubt_ms && llabs(now_ms - ledger->doubt_ms) < LEDGER_DOUBT_MS);

	if (!entry) {
		entry = JACO_APPEND(ledger->entries, ledger->n, ledger->cap);
		*entry = (struct ledger_entry){.may_grow = ledger->n_writes > 0};
		entry->state = is_suspect ? LEDGER_SUSPECT : LEDGER_WRITTEN;
		(void)jaco_str_copy(entry->id, sizeof(entry->id), id);
	}
	entry->is_listed = true;
	return entry;
}

struct ledger_entry *ledger_find_state(const struct ledger *ledger, enum ledger_state state)
{
	for (size_t i = 0; i < ledger->n; i++)
		if (ledger->entries[i].state == state)
			return &ledger->entries[i];
	return NULL;
}

void ledger_forget(struct ledger *ledger, const char *id)
{
	struct ledger_entry *entry = JACO_FIND(ledger->entries, ledger->n, .id, id);

	if (entry)
		*entry = ledger->entries[--ledger->n];
}

void ledger_set_verdict(struct ledger_entry *entry, enum ledger_verdict verdict)
{
	if (verdict != LEDGER_VERDICT_UNKNOWN || entry->verdict != LEDGER_VERDICT_DAMAGED)
		entry->verdict = verdict;
	entry->state = entry->verdict == LEDGER_VERDICT_DAMAGED ? LEDGER_DAMAGED : LEDGER_WRITTEN;
}

bool ledger_has_verdict(const struct ledger *ledger, enum ledger_verdict verdict)
{
	for (size_t i = 0; i < ledger->n; i++)
		if (ledger->entries[i].verdict == verdict)
			return true;
	return false;
}

void ledger_recheck(struct ledger *ledger, enum ledger_verdict verdict)
{
	for (size_t i = 0; i < ledger->n; i++)
		if (ledger->entries[i].verdict == verdict)
			ledger->entries[i].state = LEDGER_SUSPECT;
}

size_t ledger_move(struct ledger *ledger, enum ledger_state from, enum ledger_state to)
{
	size_t n = 0;

	for (size_t i = 0; i < ledger->n; i++) {
		if (ledger->entries[i].state != from)
			continue;
		ledger->entries[i].state = to;
		n++;
	}
	return n;
}

void ledger_end_write(struct ledger *ledger)
{
	ledger->n_writes--;
	for (size_t i = 0; i < ledger->n; i++) {
		struct ledger_entry *entry = &ledger->entries[i];

		if (entry->may_grow && entry->state > LEDGER_WRITTEN)
			entry->state = LEDGER_WRITTEN;
		if (entry->may_grow && entry->verdict == LEDGER_VERDICT_UNKNOWN) {
			entry->state = LEDGER_SUSPECT; /* the check came before its files */
			entry->verdict = LEDGER_VERDICT_INTACT;
		}
		entry->may_grow &= ledger->n_writes > 0;
	}
}

void ledger_begin_listing(struct ledger *ledger)
{
	for (size_t i = 0; i < ledger->n; i++)
		ledger->entries[i].is_listed = false;
}

void ledger_end_listing(struct ledger *ledger)
{
	size_t n = 0;

	for (size_t i = 0; i < ledger->n; i++)
		if (ledger->entries[i].is_listed || (ledger->entries[i].state != LEDGER_FLUSHED &&
						     ledger->entries[i].state != LEDGER_DAMAGED))
			ledger->entries[n++] = ledger->entries[i];
	ledger->n = n;
	ledger->is_after_boot = false;
}

void ledger_fini(struct ledger *ledger)
{
	jaco_free(ledger->entries);
	*ledger = (struct ledger){.n = 0};
}
