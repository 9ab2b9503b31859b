/* SPDX-License-Identifier: Apache-2.0
 *
 * routes.c - jaco routes: translates a compose file's settings for Traefik, nginx-proxy or Caddy
 * into routes for jaco.yaml. */
#include "cli/deploy/routes.h"

#include <stdio.h>

#include "cli/commands.h"
#include "cli/deploy/routes_insert.h"
#include "cli/deploy/save.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/manifest/labels/label_routes.h"
#include "libjaco/wire/print.h"

/* Print the routes in jaco.yaml syntax; untranslatable settings become comments. */
static void routes_print(struct cli *cli, const struct jaco_label_routes *found)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		out_json(cli,
			 json_pack("{s:o, s:o, s:o}", "routes", manifest_tree_json(found->routes),
				   "left_out",
				   jaco_json_strings(found->left_out.items, found->left_out.n),
				   "proxies",
				   jaco_json_strings(found->proxies.items, found->proxies.n)),
			 false);
		return;
	}
	if (found->routes->n)
		jaco_buf_add_str(&text, "routes:\n");
	for (size_t i = 0; i < found->routes->n; i++) {
		jaco_buf_add_str(&text, "  - ");
		routes_add_flow(&text, found->routes->entries[i].value);
		jaco_buf_add_char(&text, '\n');
	}
	for (size_t i = 0; i < found->left_out.n; i++)
		jaco_buf_printf(&text, "# left out: %s\n",
				out_printable(&cli->arena, found->left_out.items[i]));
	fwrite(jaco_buf_str(&text), 1, text.n, stdout);
}

static void routes_print_notes(struct cli *cli, const struct jaco_label_routes *found)
{
	for (size_t i = 0; i < found->proxies.n; i++)
		out_say(cli,
			"%s is no longer needed once each of its sites has a route; then remove it "
			"from the compose file. Its own configuration was not read, and may have "
			"further sites and access rules",
			found->proxies.items[i]);
	if (!found->routes->n && !found->left_out.n)
		out_say(cli, "no labels or variables of Traefik, nginx-proxy or Caddy that are not "
			     "in jaco.yaml yet");
}

struct routes {
	const struct manifest_request *files;
	const char *path;
	struct jaco_document jaco; /* the unmodified file */
	const struct jaco_yaml_node *old; /* its routes, or NULL */
	struct jaco_label_routes found;
};

/* Another proxy in the compose file publishes the ports of JACO's ingress, which is an error if
 * jaco.yaml has routes.  So reduce jaco.yaml to its name and variables before resolving. */
static int routes_read_jaco(struct cli *cli, struct routes *out, struct jaco_err *err)
{
	static const char *const keys[] = {"deployment", "environment", NULL};
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_yaml_node *brief =
		jaco_yaml_new(&cli->arena, JACO_YAML_MAP, (struct jaco_pos){0});
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	const struct jaco_yaml_node *root;

	manifest_assume(cli, out->path);
	if (manifest_read(cli, out->path, &out->jaco, err) < 0)
		return jaco_err_pass(err);
	root = jaco_yaml_parse(out->path, out->jaco.data, out->jaco.n, &cli->arena, &findings);
	if (!root)
		return jaco_findings_to_err(&findings, err);
	for (const char *const *key = keys; *key; key++) {
		struct jaco_yaml_entry *entry = jaco_yaml_entry(root, *key);

		if (entry)
			jaco_yaml_append(&cli->arena, brief, *key, entry->pos, entry->value);
	}
	jaco_yaml_render(&text, brief);
	(void)manifest_keep(cli, out->path, &text);
	out->old = jaco_yaml_get(root, "routes");
	return 0;
}

static int routes_read(struct cli *cli, const struct manifest_request *files, struct routes *out,
		       struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	jaco_auto(jaco_buf) struct jaco_buf whole = JACO_BUF_INIT;
	struct jaco_resolved resolved;
	int rc;

	*out = (struct routes){.files = files, .path = files->path};
	if (routes_read_jaco(cli, out, err) < 0)
		return jaco_err_pass(err);
	rc = manifest_resolve(cli, files, &findings, &resolved, err);
	jaco_buf_add(&whole, out->jaco.data, out->jaco.n);
	(void)manifest_keep(cli, out->path, &whole); /* an import goes on to apply it */
	if (rc < 0)
		return manifest_refuse(cli, &findings, "not valid", err);
	out->found = jaco_label_routes(resolved.manifest, resolved.tree, out->old, &cli->arena);
	return 0;
}

/* Is @finding about the old proxy, which the user must remove anyway? */
static bool routes_is_about_proxy(struct cli *cli, const struct routes *routes,
				  const struct jaco_finding *finding)
{
	for (size_t i = 0; i < routes->found.proxies.n; i++)
		if (jaco_str_starts(finding->path,
				    jaco_arena_printf(&cli->arena, "services.%s.",
						      routes->found.proxies.items[i])))
			return true;
	return false;
}

/* Each route is valid alone.  Check them together with the rest of both files: with routes, for
 * example, no service may publish port 80 without one. */
static int routes_check(struct cli *cli, const struct routes *routes, const struct jaco_buf *text,
			struct jaco_err *err)
{
	struct jaco_findings all = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_findings errors = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_resolved resolved;

	(void)manifest_keep(cli, routes->path, text);
	if (manifest_resolve_fitting(cli, routes->files, &all, &resolved, err) == 0)
		return 0;
	for (size_t i = 0; i < all.n; i++)
		if (all.items[i].severity == JACO_SEVERITY_ERROR &&
		    !routes_is_about_proxy(cli, routes, &all.items[i]))
			jaco_findings_add(&errors, &all.items[i]);
	if (all.n_errors && !errors.n)
		return 0;
	manifest_print(cli, &errors);
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "%s is unchanged: jaco apply would refuse it with the new routes. To "
			    "see them, run jaco routes without --write",
			    routes->path);
}

static int routes_save(struct cli *cli, const struct routes *routes, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (routes_insert(&routes->jaco, routes->found.routes, &cli->arena, &text, err) < 0 ||
	    routes_check(cli, routes, &text, err) < 0)
		return jaco_err_pass(err);
	return save_file(routes->path, &text, jaco_fs_apply_umask(0644), err);
}

static void routes_print_added(struct cli *cli, const struct routes *routes)
{
	const struct jaco_yaml_node *list = routes->found.routes;

	for (size_t i = 0; i < list->n; i++) {
		const struct jaco_yaml_node *route = list->entries[i].value;
		const struct jaco_yaml_node *path = jaco_yaml_get(route, "path");
		const char *to = jaco_yaml_text(jaco_yaml_get(route, "redirect"), "to");

		if (to)
			out_say(cli, "%s: added %s%s, a redirect to %s", routes->path,
				jaco_yaml_text(route, "domain"), path ? path->text : "", to);
		else
			out_say(cli, "%s: added %s%s to %s, port %s", routes->path,
				jaco_yaml_text(route, "domain"), path ? path->text : "",
				jaco_yaml_text(route, "service"), jaco_yaml_text(route, "port"));
	}
	for (size_t i = 0; i < routes->found.left_out.n; i++)
		fprintf(stderr, "left out: %s\n",
			out_printable(&cli->arena, routes->found.left_out.items[i]));
}

static int routes_write(struct cli *cli, const struct routes *routes, struct jaco_err *err)
{
	if (routes->found.routes->n && routes_save(cli, routes, err) < 0)
		return jaco_err_pass(err);
	routes_print_added(cli, routes);
	return 0;
}

int routes_import(struct cli *cli, const struct manifest_request *files,
		  struct jaco_yaml_node *known, struct jaco_err *err)
{
	struct routes routes;
	int rc = routes_read(cli, files, &routes, err);

	if (rc != 0 || routes.found.proxies.n)
		return rc;
	if (known)
		routes.found = (struct jaco_label_routes){.routes = known};
	return routes_write(cli, &routes, err);
}

int routes_run(struct cli *cli, struct jaco_err *err)
{
	struct routes routes;
	struct manifest_request files = manifest_request_parse(cli);
	int rc = routes_read(cli, &files, &routes, err);

	if (rc != 0)
		return rc;
	if (!cli_opt(cli, "write"))
		routes_print(cli, &routes.found);
	else if (routes_write(cli, &routes, err) < 0)
		return jaco_err_pass(err);
	if (cli->format == CLI_TABLE)
		routes_print_notes(cli, &routes.found);
	return routes.found.left_out.n > 0;
}
