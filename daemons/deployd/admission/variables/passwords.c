/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/passwords.h"

#include <string.h>

#include "daemons/deployd/admission/looks.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/recipe/initial.h"

/* Has the database never written to its volumes, so that its next start reads the password? */
static bool passwords_is_empty(const struct apply *apply, const struct jaco_service *service)
{
	const char *node = jaco_copies_find_last(&apply->copies, service->name);
	bool is_empty = true, has_any = false;

	for (size_t i = 0; node && i < service->n_mounts; i++) {
		enum jaco_content content;

		if (jaco_mounts_role(service, &service->mounts[i]) != JACO_MOUNTS_DATA)
			continue;
		content = looks_find(
			apply, (struct looks_spot){node, jaco_pieces_place(&service->mounts[i])});
		is_empty &= content == JACO_CONTENT_EMPTY || content == JACO_CONTENT_MISSING;
		has_any = true;
	}
	return has_any && is_empty;
}

static enum jaco_login passwords_try(const struct apply *apply, const char *service,
				     const struct jaco_initial_change *change)
{
	enum jaco_login worst = JACO_LOGIN_ACCEPTED;

	for (size_t i = 0; i < change->n_logins; i++) {
		enum jaco_login one = looks_try_login(apply, service, change->logins[i].user,
						      change->logins[i].after);

		if (one != JACO_LOGIN_ACCEPTED && worst != JACO_LOGIN_REFUSED)
			worst = one;
	}
	return worst;
}

/* Nobody could answer for the cluster.  A rollback has decided already: rules/rollback.h. */
static bool passwords_may_refuse(const struct apply *apply, const struct jaco_service *service,
				 enum jaco_login login)
{
	const struct deploy_cause *cause = apply->cause;

	if (apply->req->confirmed || apply->call->read_only ||
	    jaco_str_eq(apply->upgrade.plan.service, service->name))
		return false;
	if (cause->restored)
		return login == JACO_LOGIN_REFUSED && !cause->undoes;
	return cause->is_by_user || cause->env || cause->secret;
}

static void passwords_list_statements(const char *text, struct jaco_err *err)
{
	char key[24];

	for (unsigned i = 2; *text; i++) {
		const char *end = strstr(text, "; ");
		size_t n = end ? (size_t)(end - text) + 1 : strlen(text);

		(void)jaco_str_format(key, sizeof(key), "finding_%u", i);
		jaco_err_detail(err, key, "%.*s", (int)n, text);
		text += end ? n + 1 : n;
	}
}

/* Statements that do not fit in the text get a line each. */
static int passwords_refuse(const struct apply *apply, const struct jaco_service *service,
			    const struct jaco_initial_change *change, enum jaco_login login,
			    struct jaco_err *err)
{
	const char *why = jaco_arena_printf(
		apply->arena,
		"nothing was changed: %s/%s reads %s only for an empty volume, and %s",
		apply->old.name, service->name, change->variables,
		login == JACO_LOGIN_REFUSED ? "rejects the new login"
					    : "could not be asked about the new login");

	if (strlen(why) + strlen(". First ") + strlen(change->steps) < sizeof(err->text)) {
		jaco_err_set(err, JACO_VALIDATION_FAILED, "%s. First %s", why, change->steps);
	} else {
		jaco_err_set(err, JACO_VALIDATION_FAILED,
			     "%s%s. First run `%s` and enter these lines:", why, change->note,
			     change->client);
		passwords_list_statements(change->statements, err);
	}
	jaco_err_detail(err, "hint",
			"then repeat this command. To change the database afterwards, add --yes");
	return jaco_err_pass(err);
}

static int passwords_check_one(struct apply *apply, const struct jaco_service *service,
			       struct jaco_err *err)
{
	const struct jaco_service *old = jaco_manifest_service(apply->old_manifest, service->name);
	struct jaco_initial_change change =
		jaco_initial_compare(apply->old.name, old, service, apply->arena);
	enum jaco_login login;
	bool is_refused;

	if (!change.variables || wire_strs_has(&apply->rollback.replaced, service->name))
		return 0;
	login = passwords_try(apply, service->name, &change);
	apply->has_new_login |= change.n_logins > 0 && login == JACO_LOGIN_ACCEPTED;
	if (looks_are_pending(apply) ||
	    (login == JACO_LOGIN_ACCEPTED && change.n_logins > 0 && !change.has_new_database) ||
	    (login == JACO_LOGIN_UNKNOWN && passwords_is_empty(apply, old)) ||
	    looks_are_pending(apply))
		return 0;
	is_refused = login != JACO_LOGIN_ACCEPTED && passwords_may_refuse(apply, service, login);
	if (is_refused && !apply->req->dry_run)
		return passwords_refuse(apply, service, &change, login, err);
	jaco_initial_warn(service, &change, is_refused ? JACO_VALIDATION_FAILED : JACO_OK,
			  &apply->findings);
	return 0;
}

int passwords_check(struct apply *apply, struct jaco_err *err)
{
	for (size_t i = 0; apply->old_manifest && i < apply->manifest->n_services; i++)
		if (passwords_check_one(apply, &apply->manifest->services[i], err) < 0)
			return jaco_err_pass(err);
	return 0;
}
