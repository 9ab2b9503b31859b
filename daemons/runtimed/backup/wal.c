/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/wal.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/strmap.h"

static void wal_add(struct wal_list *list, const struct snapshot *one, struct jaco_arena *arena)
{
	*JACO_ARENA_APPEND(arena, list->v, list->n) = one;
}

/* A later timeline comes last, so it wins over a primary that was cut off and kept writing. */
static int wal_compare(const void *left, const void *right)
{
	const struct snapshot *a = *(const struct snapshot *const *)left;
	const struct snapshot *b = *(const struct snapshot *const *)right;
	const struct snapshot_position *p = &a->position, *q = &b->position;
	const uint64_t keys[][2] = {{p->series, q->series},
				    {p->timeline, q->timeline},
				    {p->lsn, q->lsn},
				    {p->until, q->until},
				    {p->since, q->since}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++)
		if (keys[i][0] != keys[i][1])
			return keys[i][0] < keys[i][1] ? -1 : 1;
	return strcmp(a->id, b->id);
}

/* A group needs its base backup, and the log from there on without a gap. */
static void wal_find_bases(struct wal *wal)
{
	jaco_auto(jaco_strmap) struct jaco_strmap bases = JACO_STRMAP_INIT;
	uint64_t start = 0; /* of the log that reaches the current group */

	for (size_t i = 0; i < wal->bases.n; i++)
		jaco_strmap_put(&bases, wal->bases.v[i]->id, (void *)wal->bases.v[i]);
	for (size_t i = 0; i < wal->n; i++) {
		const struct snapshot_position *own = wal->groups[i].position;
		const struct snapshot_position *before = i > 0 ? wal->groups[i - 1].position : NULL;

		if (!before || own->series != before->series || own->first > before->lsn ||
		    own->first < start)
			start = own->first;
		if (start <= own->base_from)
			wal->groups[i].base = jaco_strmap_find(&bases, own->base);
	}
}

struct wal wal_read(const struct snapshots *all, struct jaco_arena *arena)
{
	jaco_auto(jaco_strmap) struct jaco_strmap last = JACO_STRMAP_INIT;
	struct wal_list logs = {.n = 0};
	struct wal wal = {.groups = jaco_arena_alloc_n(arena, all->n + 1, sizeof(*wal.groups))};

	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].kind == SNAPSHOT_LOG)
			wal_add(&logs, &all->v[i], arena);
		else if (all->v[i].kind == SNAPSHOT_BASE)
			wal_add(&wal.bases, &all->v[i], arena);
	if (logs.n > 0)
		qsort(logs.v, logs.n, sizeof(*logs.v), wal_compare);
	for (size_t i = 0; i < logs.n; i++)
		jaco_strmap_put(&last, logs.v[i]->position.group, (void *)logs.v[i]);
	for (size_t i = 0; i < logs.n; i++)
		if (jaco_strmap_find(&last, logs.v[i]->position.group) == logs.v[i])
			wal.groups[wal.n++] = (struct wal_group){logs.v[i], &logs.v[i]->position};
		else
			wal_add(&wal.replaced, logs.v[i], arena);
	wal_find_bases(&wal);
	return wal;
}

bool wal_next_span(const struct wal *wal, size_t *at, struct wal_span *out)
{
	const struct snapshot_position *first;

	while (*at < wal->n && !wal->groups[*at].base)
		++*at;
	if (*at == wal->n)
		return false;
	first = wal->groups[*at].position;
	*out = (struct wal_span){first->since, first->until};
	for (++*at; *at < wal->n; ++*at) {
		const struct wal_group *next = &wal->groups[*at];

		if (!next->base || next->position->series != first->series ||
		    next->position->since > out->until)
			break;
		out->until = JACO_MAX(out->until, next->position->until);
	}
	return true;
}

bool wal_plan(const struct wal *wal, uint64_t at, uint64_t saved, struct jaco_arena *arena,
	      struct wal_plan *out)
{
	const struct snapshot_position *end;

	*out = (struct wal_plan){
		.at = at == WAL_END && wal->n > 0 ? wal->groups[wal->n - 1].position->until : at};
	for (size_t i = 0; i < wal->n; i++) {
		const struct wal_group *group = &wal->groups[i];

		if (group->base && group->position->since <= out->at &&
		    (out->at <= group->position->until || (i + 1 == wal->n && out->at <= saved)))
			out->last = group;
	}
	if (!out->last)
		return false;
	end = out->last->position;
	out->bytes = out->last->base->bytes;
	for (size_t i = (size_t)(out->last - wal->groups) + 1; i-- > 0;) {
		const struct wal_group *group = &wal->groups[i];

		if (group->position->series != end->series)
			break;
		if (group != out->last && group->position->lsn <= end->base_from)
			continue;
		wal_add(&out->groups, group->snapshot, arena);
		out->bytes += group->snapshot->bytes;
	}
	return true;
}

/* A base backup after the last one in use stays: the log may be about to reach its end. */
struct wal_list wal_list_old(const struct wal *wal, uint64_t cutoff, struct jaco_arena *arena)
{
	jaco_auto(jaco_strmap) struct jaco_strmap used = JACO_STRMAP_INIT;
	const struct snapshot_position *needy = NULL; /* the oldest restorable group that stays */
	struct wal_list old = {.n = 0};
	bool is_before_used = false;

	for (size_t i = wal->n; i-- > 0;) {
		const struct wal_group *group = &wal->groups[i];
		const struct snapshot_position *own = group->position;
		bool is_kept = own->until >= cutoff || i + 1 == wal->n || (group->base && !needy);

		if (is_kept && group->base) {
			jaco_strmap_put(&used, group->base->id, (void *)group->base);
			if (!needy || needy->series != own->series ||
			    own->base_from < needy->base_from)
				needy = own;
		}
		if (!is_kept &&
		    !(needy && needy->series == own->series && own->lsn > needy->base_from))
			wal_add(&old, group->snapshot, arena);
	}
	for (size_t i = wal->bases.n; i-- > 0;)
		if (jaco_strmap_find(&used, wal->bases.v[i]->id))
			is_before_used = true;
		else if (is_before_used)
			wal_add(&old, wal->bases.v[i], arena);
	for (size_t i = 0; i < wal->replaced.n; i++)
		wal_add(&old, wal->replaced.v[i], arena);
	return old;
}
