/* SPDX-License-Identifier: Apache-2.0
 *
 * hooks.c - keeps the URLs of the cluster's hooks sealed in the store; only hookd gets them. */
#include <string.h>

#include "daemons/raftd/request/api.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

int raftd_on_hooks_list(struct raftd *raftd, struct jaco_call *call, const struct wire_nothing *req,
			struct jaco_err *err)
{
	const char *key = jaco_keys_secret(call->arena, "hooks");
	struct wire_hook_list list = {.has = 0};

	if (api_get_sealed(raftd, key, &wire_hook_list_desc, call->arena, &list, NULL, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < list.items.n && call->role != ROLE_HOOKD; i++)
		list.items.v[i].url = NULL;
	jaco_call_reply(call, raftd_hooks_list, &list);
	return 0;
}

/* Web pages add these to a URL that is copied, and a terminal does not show them. */
static const char *hooks_drop_invisible(const char *url, struct jaco_arena *arena)
{
	static const char *const marks[] = {"\u00a0", "\u00ad", "\u2007", "\u2009",
					    "\u200b", "\u200e", "\u200f", "\u202f",
					    "\u2060", "\u3000", "\ufeff"};
	char *clean = jaco_arena_strdup(arena, url);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(marks); i++) {
		size_t n = strlen(marks[i]);

		for (char *at = strstr(clean, marks[i]); at; at = strstr(at, marks[i]))
			memmove(at, at + n, strlen(at + n) + 1);
	}
	return clean;
}

/* Only URLs: hookd would run a path as a command. */
static int hooks_add(struct wire_hook_list *list, const char *url, struct jaco_arena *arena,
		     struct jaco_err *err)
{
	uint64_t id = list->items.n ? list->items.v[list->items.n - 1].id + 1 : 1;

	if ((!jaco_str_starts(url, "https://") && !jaco_str_starts(url, "http://")) ||
	    strpbrk(url, " \t\r\n"))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "cannot add the hook: write https://HOST/PATH, without spaces");
	if (list->items.n == JACO_HOOKS_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "the cluster already has %d hooks. Remove one first",
				    JACO_HOOKS_MAX);
	list->items.v[list->items.n++] = (struct wire_hook_item){
		.id = id, .hook = jaco_config_shown(url, arena), .url = url};
	return 0;
}

int raftd_on_hooks_change(struct raftd *raftd, struct jaco_call *call,
			  const struct wire_hook_item *req, struct jaco_err *err)
{
	const char *key = jaco_keys_secret(call->arena, "hooks");
	const char *url = req->url ? hooks_drop_invisible(req->url, call->arena) : NULL;
	struct wire_hook_item items[JACO_HOOKS_MAX], *found = NULL;
	struct wire_hook_list old = {.has = 0}, list = {.items.v = items};
	struct wire_sealed record = {.has = 0};
	struct draft txn = api_begin(raftd, call);
	uint64_t revision = 0;

	if (api_get_sealed(raftd, key, &wire_hook_list_desc, call->arena, &old, &revision, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < old.items.n; i++) {
		struct wire_hook_item *item = &old.items.v[i];

		if (url ? jaco_str_eq(item->url, url) : item->id == req->id)
			found = item;
		if (url || item != found)
			items[list.items.n++] = *item;
	}
	if (!found && !url)
		return jaco_err_set(err, JACO_PATH_NOT_FOUND,
				    "the cluster has no such hook. Run: jaco hooks list");
	if ((!found && hooks_add(&list, url, call->arena, err) < 0) ||
	    api_seal(raftd, key, &wire_hook_list_desc, &list, call->arena, &record.data, err) < 0)
		return jaco_err_pass(err);
	draft_replace(&txn, key, revision, &wire_sealed_desc, &record);
	draft_audit(&txn, JACO_AUDIT_HOOKS, call->identity,
		    (const char *const[]){url ? "add" : "remove",
					  found ? found->hook : items[list.items.n - 1].hook,
					  NULL});
	return api_commit(&txn, call, req, api_reply_changed, NULL, err);
}
