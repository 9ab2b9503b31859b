/* SPDX-License-Identifier: Apache-2.0
 *
 * expected.c - keeps what is known about each part that has a backup.
 *
 * A part is saved up to its last complete backup, or up to the end of its saved WAL if that is
 * later.  Its state is the worst among the copies that a service has used. */
#include "libjaco/rules/expected.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/archive.h"
#include "libjaco/rules/standby.h"
#include "libjaco/wire/records.h"

bool jaco_expected_next(const struct jaco_view *view, const struct wire_deployment *deployment,
			size_t *at, struct jaco_expected *out)
{
	while (deployment && !deployment->deleting && *at < deployment->services.n) {
		const struct wire_service *job = &deployment->services.v[(*at)++];

		if (!job->job || !job->job->backup || !jaco_str_starts(job->name, JACO_BACKUP_JOB))
			continue;
		*out = (struct jaco_expected){.view = view,
					      .deployment = deployment,
					      .job = job,
					      .part = job->name + strlen(JACO_BACKUP_JOB)};
		out->record = jaco_view_getf(view, "/expected/%s/%s", deployment->name, out->part);
		return true;
	}
	return false;
}

bool jaco_expected_find(const struct jaco_view *view, const char *deployment, const char *part,
			struct jaco_expected *out)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, deployment);

	for (size_t at = 0; jaco_expected_next(view, record, &at, out);)
		if (jaco_str_eq(out->part, part))
			return true;
	return false;
}

static uint64_t expected_find_dump(const struct jaco_expected *one)
{
	const struct wire_cron *cron =
		jaco_view_getf(one->view, "/cron/%s/%s", one->deployment->name, one->job->name);

	return jaco_records_last_backup(cron);
}

/* The log of a database that has started empty must not end the offer of its earlier data. */
static uint64_t expected_find_log(const struct jaco_expected *one)
{
	if (one->record && one->record->deleted && one->record->saved <= one->record->deleted)
		return 0;
	return jaco_archive_saved(one->view, one->deployment->name, one->part);
}

bool jaco_expected_is_offered(const struct wire_expected *record)
{
	return record && record->saved && record->saved <= record->deleted;
}

uint64_t jaco_expected_saved(const struct jaco_expected *one)
{
	uint64_t dump = expected_find_dump(one), log = expected_find_log(one);
	uint64_t noted = one->record ? one->record->saved : 0;

	if (dump && jaco_skew_is_future((int64_t)noted, jaco_time_wall_ms()))
		noted = 0;
	return JACO_MAX(JACO_MAX(dump, log), noted);
}

static bool expected_has_place(const struct jaco_expected *one, const char *place)
{
	return jaco_path_is_below_any(place, one->job->job->data.v, one->job->job->data.n);
}

enum jaco_copy_state jaco_expected_check(const struct jaco_expected *one, const char **out_node)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_copies copies = jaco_copies_read(one->view, one->deployment, &arena);
	enum jaco_copy_state worst = JACO_COPY_PRESENT;

	*out_node = NULL;
	for (size_t i = 0; i < copies.n; i++) {
		const struct wire_copy *copy = &copies.v[i];
		enum jaco_copy_state state =
			copy->users.n > 0 && expected_has_place(one, copy->place)
				? jaco_copies_check(&copies, copy)
				: JACO_COPY_PRESENT;

		if (state <= worst || state == JACO_COPY_BARRED)
			continue;
		worst = state;
		*out_node = copy->node;
	}
	return worst;
}

/* The list of its data, which earlier releases stored, stays as it is. */
bool jaco_expected_update(const struct jaco_expected *one, const struct jaco_copies *copies,
			  struct wire_expected *out)
{
	uint64_t saved = jaco_expected_saved(one);

	*out = one->record ? *one->record
			   : (struct wire_expected){.deployment = one->deployment->name,
						    .part = one->part};
	if (expected_find_dump(one) > out->saved ||
	    saved / JACO_ARCHIVE_STEP_MS != out->saved / JACO_ARCHIVE_STEP_MS)
		out->saved = saved;
	out->directory = one->job->job->data.n > 0 && *one->job->job->data.v[0] == '/';
	for (size_t i = 0; i < copies->n; i++) {
		const struct wire_copy *copy = &copies->v[i];
		bool is_known_volume = *copy->place != '/' && copy->node && copy->id;
		bool has_survived_deletion = is_known_volume && copy->id < out->deleted;

		if (has_survived_deletion && expected_has_place(one, copy->place))
			out->deleted = 0;
	}
	return one->record || (out->saved && one->job->job->data.n > 0);
}

bool jaco_expected_is_used_by(const struct jaco_expected *one, const struct wire_service *service)
{
	for (size_t i = 0; !service->job && i < one->deployment->pieces.n; i++)
		if (expected_has_place(one, one->deployment->pieces.v[i].place) &&
		    jaco_records_is_user(&one->deployment->pieces.v[i], service->name))
			return true;
	return false;
}

const char *jaco_expected_find_on_standby(const struct jaco_expected *one)
{
	const struct wire_deployment *record = one->deployment;

	for (size_t i = 0; i < record->services.n; i++)
		if (jaco_expected_is_used_by(one, &record->services.v[i]) &&
		    jaco_standby_has_last_copy(one->view, record, &record->services.v[i]))
			return record->services.v[i].name;
	return NULL;
}
