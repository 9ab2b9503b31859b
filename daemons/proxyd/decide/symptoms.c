/* SPDX-License-Identifier: Apache-2.0
 *
 * symptoms.c - see symptoms.h. */
#include "daemons/proxyd/decide/symptoms.h"

#include "libjaco/base/auto.h"
#include "libjaco/base/mem.h"

#define RECOVERY 20 /* good ones in a row end an episode */

struct symptoms_slot {
	int64_t number; /* since the clock began */
	uint32_t good, general;
	uint32_t bad[SYMPTOMS_CLIENTS];
};

struct symptoms_episode {
	struct symptoms_sum facts; /* without the counts */
	uint32_t streak;
	struct symptoms_slot slots[TALLY_SLOTS];
};

void symptoms_forget(struct symptoms *symptoms, enum symptoms_kind kind)
{
	jaco_free(symptoms->episodes[kind]);
	symptoms->episodes[kind] = NULL;
}

void symptoms_free(struct symptoms *take_symptoms)
{
	for (int kind = 0; take_symptoms && kind < SYMPTOMS_KINDS; kind++)
		jaco_free(take_symptoms->episodes[kind]);
	jaco_free(take_symptoms);
}

static struct symptoms_episode *symptoms_find_episode(struct symptoms *symptoms,
						      enum symptoms_kind kind, int64_t now_ms)
{
	if (symptoms->episodes[kind] &&
	    now_ms - symptoms->episodes[kind]->facts.last_ms > SYMPTOMS_WINDOW_MS)
		symptoms_forget(symptoms, kind);
	return symptoms->episodes[kind];
}

static struct symptoms_slot *symptoms_get_slot(struct symptoms_episode *episode, int64_t now_ms)
{
	int64_t number = now_ms / TALLY_SLOT_MS;
	struct symptoms_slot *slot = &episode->slots[number % TALLY_SLOTS];

	if (slot->number < number)
		*slot = (struct symptoms_slot){.number = number};
	return slot;
}

void symptoms_note_bad(struct symptoms *symptoms, enum symptoms_kind kind, uint8_t client,
		       bool is_general, int64_t now_ms)
{
	struct symptoms_episode *episode = symptoms_find_episode(symptoms, kind, now_ms);
	struct symptoms_slot *slot;

	if (!episode) {
		episode = symptoms->episodes[kind] = jaco_alloc(sizeof(*episode));
		episode->facts.first_ms = now_ms;
	}
	episode->facts.last_ms = JACO_MAX(episode->facts.last_ms, now_ms);
	episode->streak = 0;
	slot = symptoms_get_slot(episode, now_ms);
	slot->bad[client]++;
	slot->general += is_general;
}

void symptoms_note_good(struct symptoms *symptoms, enum symptoms_kind kind, int64_t now_ms)
{
	struct symptoms_episode *episode = symptoms_find_episode(symptoms, kind, now_ms);

	if (!episode)
		return;
	symptoms_get_slot(episode, now_ms)->good++;
	if (++episode->streak >= RECOVERY)
		symptoms_forget(symptoms, kind);
}

static void symptoms_note_worse(struct symptoms *symptoms, enum symptoms_kind kind,
				const struct symptoms_response *response,
				const struct paths_known *known, int64_t now_ms)
{
	int64_t good_ms = (int64_t)known->served_s * 1000;
	struct symptoms_sum *facts;

	symptoms_note_bad(symptoms, kind, response->request.client, false, now_ms);
	facts = &symptoms->episodes[kind]->facts;
	/* A rare page may have had its last visit before a release that did no harm. */
	if (!facts->good_ms || good_ms <= facts->first_ms)
		facts->good_ms = JACO_MAX(facts->good_ms, good_ms);
	facts->by_login = response->by_login;
	facts->ms = (uint32_t)response->ms;
	facts->usual_ms = known->usual_ms;
}

/* Assets are left out: their names change with releases, and quick ones would hide slow pages. */
static void symptoms_compare_page(struct symptoms *symptoms,
				  const struct symptoms_response *response, int64_t now_ms)
{
	const struct paths_known *known =
		paths_find(&symptoms->paths, response->pattern->id, now_ms);

	if (sample_is_missing(response->status) && known &&
	    (response->pattern->is_literal || known->page == response->request.page))
		symptoms_note_worse(symptoms, SYMPTOMS_MISSING, response, known, now_ms);
	if (response->status >= 400)
		return;
	symptoms_note_good(symptoms, SYMPTOMS_MISSING, now_ms);
	if (!known || paths_is_empty_poll(known, response->ms))
		return;
	if (paths_is_slow(known, response->ms))
		symptoms_note_worse(symptoms, SYMPTOMS_SLOW, response, known, now_ms);
	else
		symptoms_note_good(symptoms, SYMPTOMS_SLOW, now_ms);
}

void symptoms_note_response(struct symptoms *symptoms, const struct symptoms_response *response,
			    int64_t now_ms)
{
	if (!response->request.is_asset)
		symptoms_compare_page(symptoms, response, now_ms);
	if (response->status >= 400)
		return;
	symptoms->served_ms[response->request.client] = now_ms;
	paths_note_served(&symptoms->paths, response->pattern->id, response->request, response->ms,
			  now_ms);
}

struct symptoms_sum symptoms_sum(struct symptoms *symptoms, enum symptoms_kind kind, int64_t now_ms)
{
	const struct symptoms_episode *episode = symptoms_find_episode(symptoms, kind, now_ms);
	uint32_t bad[SYMPTOMS_CLIENTS] = {0};
	struct symptoms_sum sum;

	if (!episode)
		return (struct symptoms_sum){.count = 0};
	sum = episode->facts;
	for (int i = 0; i < TALLY_SLOTS; i++) {
		const struct symptoms_slot *slot = &episode->slots[i];

		if (slot->number <= now_ms / TALLY_SLOT_MS - TALLY_SLOTS)
			continue;
		sum.good += slot->good;
		sum.general += slot->general;
		for (int client = 0; client < SYMPTOMS_CLIENTS; client++)
			bad[client] += slot->bad[client];
	}
	for (uint32_t client = 0; client < SYMPTOMS_CLIENTS; client++) {
		sum.count += bad[client];
		if (bad[client] > bad[sum.client])
			sum.client = client;
	}
	sum.of_client = bad[sum.client];
	return sum;
}

uint64_t symptoms_clients(const struct symptoms *symptoms, int64_t since_ms)
{
	uint64_t bits = 0;

	for (int client = 0; client < SYMPTOMS_CLIENTS; client++)
		if (symptoms->served_ms[client] && symptoms->served_ms[client] > since_ms)
			bits |= UINT64_C(1) << client;
	return bits;
}
