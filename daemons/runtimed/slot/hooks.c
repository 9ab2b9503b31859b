/* SPDX-License-Identifier: Apache-2.0
 *
 * hooks.c - runs the hooks of a slot and reports their failures. */
#include "daemons/runtimed/slot/hooks.h"

#include <string.h>

#include "daemons/runtimed/slot/budget.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_cursor.h"

static const struct jaco_hooks *hooks_list(const struct slot *slot)
{
	static const struct jaco_hooks none;

	if (!slot->service || slot->is_once)
		return &none;
	return slot->hooks.then ? &slot->service->pre_stop : &slot->service->post_start;
}

static void hooks_on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct slot *slot = ctx;

	quote_take(slot->rt, slot->deployment, &slot->hooks.output, is_stderr, text, n);
}

static void hooks_finish(struct slot *slot)
{
	void (*then)(struct slot * slot) = slot->hooks.then;

	slot->hooks.then = NULL;
	if (then)
		then(slot);
	else
		slot_poke(slot);
}

static void hooks_run_next(struct slot *slot);

static void hooks_report_failure(struct slot *slot, const struct jaco_err *err)
{
	struct slot_hooks *hooks = &slot->hooks;
	const struct jaco_hooks *list = hooks_list(slot);
	struct jaco_err why = JACO_ERR_INIT;
	char message[128];

	json_cursor_copy_line(message, sizeof(message), err->text, strlen(err->text));
	jaco_err_set(&why, err->code, "%s %zu (%.60s): %s%s%s",
		     hooks->then ? "pre_stop" : "post_start", hooks->at + 1,
		     hooks->at < list->n ? list->items[hooks->at].command.items[0] : "", message,
		     *hooks->output.words ? ": " : "", hooks->output.words);
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "a hook failed", &why, KV_STR(replica, slot->id));
	if (hooks->then)
		return;
	hooks->is_failed = true;
	slot->r.health.verdict = HEALTH_BAD;
	budget_spend(slot); /* like any other health failure */
	jaco_str_copy(slot->r.health.output, sizeof(slot->r.health.output), why.text);
}

static void hooks_on_done(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->hooks.call = NULL;
	if (err) {
		hooks_report_failure(slot, err);
		hooks_finish(slot);
		return;
	}
	slot->hooks.at++;
	hooks_run_next(slot);
}

static void hooks_run_next(struct slot *slot)
{
	const struct jaco_hooks *list = hooks_list(slot);

	slot->hooks.output = (struct last_output){.rank = 0};
	if (slot->hooks.at >= list->n || !slot->has_container ||
	    !engine_container_is_up(&slot->c)) {
		hooks_finish(slot);
		return;
	}
	jaco_log_info("running hook", KV_STR(replica, slot->id),
		      KV_STR(reason, slot->hooks.then ? "pre_stop" : "post_start"),
		      KV_INT(index, slot->hooks.at + 1));
	slot->hooks.call = engine_exec(slot->rt->engine, slot->c.id, &list->items[slot->hooks.at],
				       hooks_on_line, hooks_on_done, slot);
}

void hooks_cancel(struct slot *slot)
{
	engine_cancel(slot->hooks.call);
	slot->hooks = (struct slot_hooks){.call = NULL};
}

void hooks_after_start(struct slot *slot)
{
	hooks_cancel(slot);
	if (hooks_list(slot)->n > 0)
		hooks_run_next(slot);
}

void hooks_before_stop(struct slot *slot, void (*then)(struct slot *slot))
{
	hooks_cancel(slot);
	slot->hooks.then = then;
	hooks_run_next(slot);
}

bool hooks_block_health(const struct slot *slot)
{
	return slot->hooks.is_failed || (slot->hooks.call && !slot->hooks.then);
}
