/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay.c - jaco.yaml: the deployment, and what each service adds to compose. */
#include "libjaco/model/manifest/overlay/overlay.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/name.h"

#define FOLLOW_LEAST_MS 60000
#define SLEEP_LEAST_MS  60000
#define LOSS_LEAST_MS   20000

/* -- rollout ------------------------------------------------------------------------------ */

static void fill_order(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_rollout *rollout = &((struct overlay_service *)out)->rollout;
	int word = jaco_overlay_choose(read, node, &jaco_rollout_order_enum,
				       "use start-first or stop-first");

	rollout->order_is_set |= word >= 0;
	if (word >= 0)
		rollout->order = (enum jaco_rollout_order)word;
}

static void fill_on_failure(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;
	int word = jaco_overlay_choose(read, node, &jaco_on_failure_enum,
				       "use rollback, pause or continue");

	service->on_failure_is_set |= word >= 0;
	if (word >= 0)
		service->rollout.on_failure = (enum jaco_on_failure)word;
}

static void fill_count(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_opt_i64 *count = out;

	if (!jaco_read_is_unset(node) && jaco_read_i64(read, node, 0, 1000000, &count->value))
		count->is_set = true;
}

#define O(member) offsetof(struct overlay_service, member)

const struct jaco_key_row jaco_overlay_rollout_rows[] = {
	{"delay", JACO_HONOURED, jaco_fill_duration, O(delay_ms)},
	{"drain", JACO_HONOURED, jaco_fill_duration, O(drain_ms)},
	{"monitor", JACO_HONOURED, jaco_fill_duration, O(monitor_ms)},
	{"on_failure", JACO_HONOURED, fill_on_failure},
	{"order", JACO_HONOURED, fill_order},
	{"parallel", JACO_HONOURED, fill_count, O(parallel)},
	{"timeout", JACO_HONOURED, jaco_fill_duration, O(timeout_ms)},
	{NULL},
};

/* -- services ----------------------------------------------------------------------------- */

static void fill_name(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	if (jaco_read_text(read, node, &service->name))
		service->pos = node->pos;
}

static void fill_replicas(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	service->replicas_pos = node->pos;
	fill_count(read, node, &service->replicas);
}

static void fill_per_host(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	service->replicas_pos = node->pos;
	if (!jaco_read_is_unset(node) &&
	    jaco_read_i64(read, node, 1, 1000000, &service->per_host.value))
		service->per_host.is_set = true;
}

static void fill_placement(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;
	const char *text = NULL;
	int word;

	service->placement_pos = node->pos;
	if (!jaco_read_text(read, node, &text) || !text)
		return;
	word = jaco_enum_find(&jaco_placement_enum, text);
	if (word < 0) {
		jaco_read_error(read, node->pos, "use spread, pack, hosts or global",
				"\"%.60s\" is not a placement", text);
		return;
	}
	service->placement = (enum jaco_placement)word;
	service->placement_is_set = true;
}

static void fill_hosts(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;
	struct jaco_err err;

	service->hosts_pos = node->pos;
	if (!jaco_read_strings(read, node, &service->hosts))
		return;
	for (size_t i = 0; i < service->hosts.n; i++)
		if (jaco_name_check_host(service->hosts.items[i], &err) < 0)
			jaco_read_error(read,
					node->kind == JACO_YAML_SEQ ? node->entries[i].value->pos
								    : node->pos,
					NULL, "%s", err.text);
	jaco_strings_sort(&service->hosts, true);
}

static void fill_networks(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	service->networks_pos = node->pos;
	if (!jaco_compose_check_count(read, node, JACO_NETWORKS_PER_SERVICE,
				      "networks of one service") ||
	    !jaco_read_strings(read, node, &service->networks))
		return;
	for (size_t i = 0; i < service->networks.n; i++)
		if (strcmp(service->networks.items[i], "default") == 0)
			service->networks.items[i] = JACO_DEFAULT_NETWORK;
	jaco_strings_sort(&service->networks, true);
}

static void fill_constraints(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	jaco_compose_read_constraints(read, node, &service->constraints, &service->n_constraints);
}

static void fill_follow(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	service->follow_pos = node->pos;
	if (!jaco_read_is_unset(node) && jaco_read_duration(read, node, &service->follow_ms) &&
	    service->follow_ms < FOLLOW_LEAST_MS)
		jaco_read_error(read, node->pos, "write 1m or more",
				"the registry is checked at most once a minute");
}

static void fill_health(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	if (!jaco_read_is_unset(node))
		jaco_overlay_read_probe(read, node, false, &service->probe);
}

static void fill_failover(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	static const char *const words[] = {"reschedule", "stay"};
	static const struct jaco_enum set = {.words = words, .n = JACO_ARRAY_SIZE(words)};
	struct overlay_service *service = out;
	int word = jaco_overlay_choose(read, node, &set, "use reschedule or stay");

	service->failover_is_set |= word >= 0;
	service->failover_stay = word == 1;
}

static void fill_idle(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	service->sleep_pos = node->pos;
	if (!jaco_read_is_unset(node) && jaco_read_duration(read, node, &service->sleep_ms) &&
	    service->sleep_ms < SLEEP_LEAST_MS)
		jaco_read_error(read, node->pos, "write 1m or more",
				"idle is shorter than a minute");
}

static void fill_max_loss(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	if (!jaco_read_is_unset(node) && jaco_read_duration(read, node, &service->max_loss_ms) &&
	    service->max_loss_ms < LOSS_LEAST_MS)
		jaco_read_error(read, node->pos,
				"write 20s or more, or failover: stay to accept no loss",
				"max_loss is shorter than a copy can keep");
}

static void fill_standby(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_service *service = out;

	service->has_standby = service->is_copied = jaco_str_eq(node->text, "copy");
	if (!service->is_copied)
		jaco_fill_bool(read, node, &service->has_standby);
}

const struct jaco_key_row jaco_overlay_service_rows[] = {
	{"certificates", JACO_HONOURED, jaco_overlay_fill_certificates},
	{"constraints", JACO_HONOURED, fill_constraints},
	{"failover", JACO_HONOURED, fill_failover},
	{"follow_tag", JACO_HONOURED, fill_follow},
	{"health", JACO_HONOURED, fill_health},
	{"hosts", JACO_HONOURED, fill_hosts},
	{"idle", JACO_HONOURED, fill_idle},
	{"max_loss", JACO_HONOURED, fill_max_loss},
	{"name", JACO_HONOURED, fill_name},
	{"networks", JACO_HONOURED, fill_networks},
	{"per_host", JACO_HONOURED, fill_per_host},
	{"placement", JACO_HONOURED, fill_placement},
	{"proxy_protocol", JACO_HONOURED, jaco_fill_bool, O(proxy_protocol)},
	{"publish", JACO_HONOURED, jaco_fill_pairs, O(publish)},
	{"reload_signal", JACO_HONOURED, jaco_compose_fill_signal, O(reload_signal), NULL},
	{"replicas", JACO_HONOURED, fill_replicas},
	{"rollout", JACO_HONOURED, .rows = jaco_overlay_rollout_rows, .text = "rollout"},
	{"single", JACO_HONOURED, jaco_fill_bool, O(is_single)},
	{"standby", JACO_HONOURED, fill_standby},
	{NULL},
};

static void fill_services(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay *overlay = out;

	if (jaco_read_is_unset(node) || !jaco_overlay_is_list(read, node) ||
	    !jaco_compose_check_services(read, node))
		return;
	overlay->services =
		jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*overlay->services));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		struct overlay_service *service = &overlay->services[overlay->n_services];
		const struct jaco_yaml_node *item = entry->value;

		if (jaco_read_is_map(read, item)) {
			service->pos = item->pos;
			jaco_read_rows(read, item, jaco_overlay_service_rows, service,
				       "a service of jaco.yaml");
			if (service->name)
				overlay->n_services++;
			else
				jaco_read_error(read, item->pos, "add name: with a compose service",
						"a service needs a name");
		}
	}
}

/* -- the document ------------------------------------------------------------------------- */

static void fill_deployment(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay *overlay = out;
	struct jaco_err err;

	if (!jaco_read_text(read, node, &overlay->deployment) || !overlay->deployment)
		return;
	if (jaco_name_check_deployment(overlay->deployment, &err) < 0)
		jaco_read_error(read, node->pos, NULL, "%s", err.text);
}

/* Something before one @, and a domain behind it (RFC 5321 section 2.3.11, without its quoting). */
static bool is_email(const char *text)
{
	const char *at = strchr(text, '@');

	return at && at > text && at[-1] != '.' && *text != '.' && !strstr(text, "..") &&
	       !strpbrk(text, " \t\r\n<>\"(),:;") &&
	       jaco_name_check_domain(at + 1, false, NULL) == 0;
}

static void fill_email(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay *overlay = out;

	jaco_fill_text(read, node, &overlay->acme_email);
	if (overlay->acme_email && !is_email(overlay->acme_email))
		jaco_read_mistake(read, node->pos, "write an address such as ops@example.com",
				  "\"%.80s\" is not an e-mail address", overlay->acme_email);
}

static void fill_error_pages(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay *overlay = out;

	overlay->error_pages_pos = node->pos;
	jaco_fill_text(read, node, &overlay->error_pages);
}

static const struct jaco_key_row jaco_overlay_preview_rows[] = {
	{"domain", JACO_HONOURED, jaco_fill_text, offsetof(struct overlay_preview, domain)},
	{"keep", JACO_HONOURED, jaco_fill_duration, offsetof(struct overlay_preview, keep)},
	{"of", JACO_HONOURED, jaco_fill_text, offsetof(struct overlay_preview, of)},
	{NULL},
};

static void fill_preview(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_preview *preview = &((struct overlay *)out)->preview;
	struct jaco_err err;

	jaco_fill_rows(read, node, jaco_overlay_preview_rows, preview, "preview");
	if (preview->domain && jaco_name_check_domain(preview->domain, false, &err) < 0)
		jaco_read_error(read, node->pos, NULL, "%s", err.text);
}

static const struct jaco_key_row protect_rows[] = {
	{"exclude", JACO_HONOURED, jaco_fill_set},
	{NULL},
};

/* load/derive.c acts on it. */
static void fill_protect(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay *overlay = out;

	if (read->is_client && jaco_yaml_is_null(node))
		(void)jaco_read_error(read, node->pos, "write protect: true, or protect: false",
				      "it has no value");
	overlay->is_protected = node->kind == JACO_YAML_MAP;
	if (overlay->is_protected)
		jaco_fill_rows(read, node, protect_rows, &overlay->protect_exclude, "protect");
	else
		jaco_fill_bool(read, node, &overlay->is_protected);
}

const struct jaco_key_row jaco_overlay_document_rows[] = {
	{"acme", JACO_HONOURED, jaco_fill_bool, offsetof(struct overlay, acme)},
	{"acme_email", JACO_HONOURED, fill_email},
	{"backup", JACO_HONOURED, jaco_overlay_fill_backup},
	{"default_backend", JACO_HONOURED, jaco_fill_bool,
	 offsetof(struct overlay, default_backend)},
	{"deployment", JACO_HONOURED, fill_deployment},
	{"environment", JACO_HONOURED, jaco_fill_text, offsetof(struct overlay, environment)},
	{"error_pages", JACO_HONOURED, fill_error_pages},
	{"jobs", JACO_HONOURED, jaco_overlay_fill_jobs},
	{"preview", JACO_HONOURED, fill_preview},
	{"protect", JACO_HONOURED, fill_protect},
	{"routes", JACO_HONOURED, jaco_overlay_fill_routes},
	{"services", JACO_HONOURED, fill_services},
	{NULL},
};

static bool is_name_of_preview(const char *deployment, const char *of)
{
	return jaco_str_starts(deployment, of) && deployment[strlen(of)] == '-';
}

void jaco_overlay_read(struct jaco_read *read, const struct jaco_yaml_node *root,
		       struct overlay *out)
{
	*out = (struct overlay){.acme = true, .pos = root->pos};
	if (jaco_yaml_is_null(root)) {
		jaco_read_error(read, root->pos, "write at least \"deployment: name\"",
				"jaco.yaml is empty");
		return;
	}
	if (!jaco_read_is_map(read, root))
		return;
	jaco_read_rows(read, root, jaco_overlay_document_rows, out, "jaco.yaml");
	if (!out->deployment)
		jaco_read_error(read, root->pos, "add \"deployment: name\"",
				"jaco.yaml needs a deployment name");
	else if (out->preview.of && !is_name_of_preview(out->deployment, out->preview.of))
		jaco_read_error(read, root->pos, NULL,
				"the name of a preview of %.40s must begin with %.40s-",
				out->preview.of, out->preview.of);
}
