/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/explain/explain_chain.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/conditions/deadline.h"
#include "libjaco/wire/records.h"

struct chain chain_begin(const struct jaco_view *view, const struct jaco_facts *facts,
			 struct jaco_arena *arena)
{
	return (struct chain){
		.view = view,
		.facts = facts,
		.arena = arena,
		.v = jaco_arena_alloc_n(arena, CHAIN_LINKS_MAX, sizeof(struct wire_explain_link))};
}

struct jaco_conditions chain_conditions(const struct chain *chain)
{
	return (struct jaco_conditions){.view = chain->view,
					.facts = chain->facts,
					.arena = chain->arena,
					.deployment = chain->deployment};
}

static void chain_append(struct chain *chain, uint64_t since, const char *text)
{
	struct wire_explain_link *link = &chain->v[chain->n];

	if (chain->n == CHAIN_LINKS_MAX || chain->code)
		return;
	*link = (struct wire_explain_link){.what = text};
	if (since)
		JACO_SET(link, explain_link, since, since);
	chain->n++;
	chain->output = NULL;
}

static const char *chain_format(struct chain *chain, const char *fmt, va_list ap)
{
	char text[JACO_TEXT_MAX];

	(void)vsnprintf(text, sizeof(text), fmt, ap);
	jaco_str_make_utf8(text); /* truncation may have split a character */
	return jaco_arena_strdup(chain->arena, text);
}

void chain_add(struct chain *chain, uint64_t since, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	chain_append(chain, since, chain_format(chain, fmt, ap));
	va_end(ap);
}

void chain_end(struct chain *chain, const char *code, struct jaco_remedy remedy)
{
	if (chain->code)
		return;
	chain->code = code;
	chain->remedy = remedy;
}

void chain_remedy(struct chain *chain, const char *code, const char *fmt, ...)
{
	const struct jaco_conditions list = chain_conditions(chain);
	va_list ap;

	va_start(ap, fmt);
	chain_end(chain, code,
		  jaco_conditions_item_remedy(&list, chain_format(chain, fmt, ap), NULL));
	va_end(ap);
}

void chain_pass(struct chain *chain, const char *code)
{
	const struct jaco_deadline *deadline = jaco_deadline_get(code);
	const struct wire_replica_row *row = chain->row;
	const struct wire_deployment *deployment =
		chain->deployment ? jaco_keys_find_deployment(chain->view, chain->deployment)
				  : NULL;
	const struct jaco_conditions list = chain_conditions(chain);
	struct wire_explain_link *root = &chain->v[chain->n ? chain->n - 1 : 0];

	if (chain->code)
		return;
	chain->code = code;
	chain->is_passing = !deployment || !chain->n ||
			    !jaco_deadline_is_stalled(deadline, chain->view, deployment,
						      row ? row->since : 0, chain->arena);
	if (chain->is_passing)
		return;
	root->what = jaco_arena_printf(chain->arena, "%s, with no progress for over %lld min",
				       root->what, (long long)deadline->minutes);
	if (!deadline->code && (!row || jaco_str_eq(row->node, "-")))
		deadline = jaco_deadline_get("placing"); /* no node is responsible yet */
	chain->remedy = jaco_conditions_item_remedy(&list, deadline->remedy,
						    JACO_VALUES("deployment", chain->deployment,
								"node", row ? row->node : NULL,
								"replica", row ? row->id : NULL));
}

void chain_condition(struct chain *chain, const struct jaco_conditions_item *one)
{
	chain_add(chain, one->since, "%s", jaco_conditions_item_what(one, chain->arena));
	if (chain->code)
		return;
	chain->code = one->code;
	chain->remedy = one->remedy;
	chain->output = one->output;
	chain->is_passing = one->is_passing || (one->is_note && !one->remedy.text);
	chain->is_result = !one->is_note; /* hooks do not report notes */
}

static const struct remedy_rule {
	const char *code, *pattern;
	enum jaco_faults_id fault;
	const char *remedy;
} rules[] = {
#define REMEDY(code, pattern, remedy) {code, pattern, JACO_FAULTS_NONE, remedy},
#define KNOWN(code, fault, remedy)  {code, NULL, JACO_FAULTS_##fault, remedy},
#include "libjaco/status/explain/remedies.def"
};

static bool chain_rule_matches(const struct remedy_rule *rule, const struct wire_replica_row *row,
			       const char *code, enum jaco_faults_id fault)
{
	/* the container's own output may look like an engine error */
	if (rule->code ? !jaco_str_eq(rule->code, code) : fault == JACO_FAULTS_EXITED)
		return false;
	if (rule->fault)
		return rule->fault == fault;
	return !rule->pattern || (row->message && strstr(row->message, rule->pattern)) ||
	       (row->image && jaco_str_starts(row->image, rule->pattern));
}

void chain_remedy_replica(struct chain *chain, const struct wire_replica_row *row, const char *code)
{
	const struct jaco_conditions list = chain_conditions(chain);
	enum jaco_faults_id fault = jaco_faults_find(row->fault ? row->fault->code : NULL);
	const char *const *values = JACO_VALUES(
		"image", row->image ? row->image : "its image", "node", row->node, "service",
		row->service, "deployment", row->deployment, "replica", row->id, "container",
		row->container ? row->container : row->id, "network",
		row->fault ? wire_dict_get(&row->fault->values, "network") : NULL, "registry",
		jaco_remedy_registry(row->image, chain->arena));
	const struct remedy_rule *rule = rules;

	while (rule < rules + JACO_ARRAY_SIZE(rules) && !chain_rule_matches(rule, row, code, fault))
		rule++;
	if (chain->code || rule == rules + JACO_ARRAY_SIZE(rules))
		return;
	if (rule->remedy)
		chain_end(chain, code, jaco_conditions_item_remedy(&list, rule->remedy, values));
	else
		chain_pass(chain, code);
}

bool chain_node(struct chain *chain, const char *host)
{
	struct jaco_conditions list = chain_conditions(chain);

	jaco_conditions_node_add(&list, host);
	for (size_t i = 0; i < list.n; i++)
		if (list.v[i].stops == JACO_STOPS_CONTAINERS) {
			chain_condition(chain, &list.v[i]);
			return true;
		}
	return false;
}

struct wire_explanation chain_finish(struct chain *chain, const char *subject, const char *well)
{
	struct wire_explanation out = {
		.subject = subject, .well = chain->n == 0, .code = chain->code};

	if (out.well)
		chain_append(chain, 0, well);
	for (size_t i = 0, j = chain->n - 1; i < j; i++, j--) {
		struct wire_explain_link link = chain->v[i];

		chain->v[i] = chain->v[j];
		chain->v[j] = link;
	}
	out.chain.v = chain->v;
	out.chain.n = chain->n;
	out.remedy = chain->remedy.text;
	out.commands.v = chain->remedy.commands;
	out.commands.n = chain->remedy.n_commands;
	out.passing = chain->is_passing;
	return out;
}

const struct wire_service *chain_find_service(const struct jaco_view *view, const char *deployment,
					      const char *service)
{
	return jaco_records_service(jaco_keys_find_deployment(view, deployment), service);
}

const struct wire_rollout *chain_find_failed(const struct jaco_view *view,
					     const struct wire_deployment *deployment,
					     const char *service)
{
	const struct wire_rollout *rollout =
		jaco_view_getf(view, "/rollout/%s/%s", deployment->name, service);

	if (!rollout || rollout->state == JACO_ROLLOUT_IN_PROGRESS ||
	    rollout->state == JACO_ROLLOUT_COMPLETED)
		return NULL;
	if (rollout->state == JACO_ROLLOUT_ROLLED_BACK && !rollout->from_revision &&
	    !deployment->undoes)
		return NULL; /* older versions did not record which revision was rolled back */
	if (rollout->to_revision == deployment->revision)
		return rollout;
	return rollout->state == JACO_ROLLOUT_ROLLED_BACK &&
			       rollout->to_revision == deployment->undoes
		       ? rollout
		       : NULL;
}

bool chain_is_short(const struct chain *chain, const char *deployment, const char *service)
{
	const struct wire_service *wanted = chain_find_service(chain->view, deployment, service);
	struct jaco_report_progress p;

	if (!wanted || chain->depth == CHAIN_DEPTH_MAX)
		return false;
	p = jaco_report_service(chain->view, deployment, wanted, chain->arena);
	return p.ready < p.wanted;
}
