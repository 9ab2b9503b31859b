/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/quote.h"

#include <string.h>

#include "daemons/runtimed/decide/mask.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

LIST_HEAD(quotes, quote);

/* The secrets of one deployment.  Earlier ones stay: an old container may still print them. */
struct quote {
	LIST_ENTRY(quote) entry;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	struct mask mask;
};

static struct mask *quote_get_mask(struct runtimed *rt, const char *deployment)
{
	struct quote *quote;

	LIST_FOREACH(quote, rt->parts.quote, entry)
		if (jaco_str_eq(quote->deployment, deployment))
			return &quote->mask;
	quote = jaco_alloc(sizeof(*quote));
	(void)jaco_str_copy(quote->deployment, sizeof(quote->deployment), deployment);
	LIST_INSERT_HEAD(rt->parts.quote, quote, entry);
	return &quote->mask;
}

static void quote_read_specs(struct runtimed *rt, const char *deployment)
{
	struct spec *spec;

	TAILQ_FOREACH(spec, &rt->specs, entry) {
		if (spec->is_quoted || !spec->manifest ||
		    (deployment && !jaco_str_eq(spec->deployment, deployment)))
			continue;
		mask_add_manifest(quote_get_mask(rt, spec->deployment), spec->manifest,
				  spec->set_values.v, spec->set_values.n);
		spec->is_quoted = true;
	}
}

/* A container must not find out whether its output is the secret of another deployment. */
void quote_mask(struct runtimed *rt, const char *deployment, char *text)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct mask **masks = NULL;
	const struct quote *quote;
	size_t n = 0;

	quote_read_specs(rt, deployment);
	LIST_FOREACH(quote, rt->parts.quote, entry)
		if (!deployment || jaco_str_eq(quote->deployment, deployment))
			*JACO_ARENA_APPEND(&arena, masks, n) = &quote->mask;
	mask_apply(masks, n, text);
}

const char *quote_copy(struct runtimed *rt, const char *deployment, const char *text, size_t n,
		       struct jaco_buf *scratch)
{
	char *copy;

	jaco_buf_add(scratch, text, strnlen(text, n));
	copy = (char *)jaco_buf_str(scratch);
	if (scratch->n > 0)
		quote_mask(rt, deployment, copy);
	return copy;
}

void quote_add(struct runtimed *rt, const char *deployment, char words[static LAST_OUTPUT_BYTES],
	       const char *text, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf scratch = JACO_BUF_INIT;

	text = quote_copy(rt, deployment, text, n, &scratch);
	(void)last_output_add(words, "", text, strlen(text));
}

void quote_take(struct runtimed *rt, const char *deployment, struct last_output *output,
		bool is_stderr, const char *text, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf scratch = JACO_BUF_INIT;

	text = quote_copy(rt, deployment, text, n, &scratch);
	last_output_take(output, is_stderr, text, strlen(text));
}

void quote_remember_secret(struct runtimed *rt, const char *deployment, const void *content,
			   size_t n)
{
	mask_add_secret(quote_get_mask(rt, deployment), content, n);
}

static void quote_on_engine_text(void *ctx, const char *deployment, char *text)
{
	quote_mask(ctx, deployment, text);
}

/* Let the engine's client mask its errors and the output of its health checks. */
static void quote_open(struct runtimed *rt)
{
	engine_set_filter(rt->engine, (struct engine_filter){quote_on_engine_text, rt});
}

static void quote_free(struct quote *quote)
{
	LIST_REMOVE(quote, entry);
	mask_fini(&quote->mask);
	jaco_free(quote);
}

static bool quote_has_spec(const struct runtimed *rt, const char *deployment)
{
	const struct spec *spec;

	TAILQ_FOREACH(spec, &rt->specs, entry)
		if (jaco_str_eq(spec->deployment, deployment))
			return true;
	return false;
}

/* Forget the deployments that have left the cluster. */
static void quote_sweep(struct runtimed *rt)
{
	for (struct quote *quote = LIST_FIRST(rt->parts.quote), *next; quote; quote = next) {
		next = LIST_NEXT(quote, entry);
		if (!jaco_keys_find_deployment(rt->view, quote->deployment) &&
		    !quote_has_spec(rt, quote->deployment))
			quote_free(quote);
	}
}

static void quote_close(struct runtimed *rt)
{
	while (!LIST_EMPTY(rt->parts.quote))
		quote_free(LIST_FIRST(rt->parts.quote));
}

const struct part quote_part = {.size = sizeof(struct quotes),
				.open = quote_open,
				.release = quote_sweep,
				.close = quote_close};
