/* SPDX-License-Identifier: Apache-2.0
 *
 * mani-check - manifests in, findings and normal form out, for golden files, the corpus and
 * figures.
 *
 *   mani-check FILE.in
 *
 * Sections "=== name" of a text file instead of the disk; prints findings and the normal form.
 * "=== options" holds lines "profile P", "set K=V", "compose FILE", "env-file FILE", "cwd DIR",
 * "home DIR", "preview NAME", "strict", "server"; "=== cluster" is as in mani_cluster.h, and
 * "=== deployed" is the compose document of the current revision.
 *
 *   mani-check --corpus DIR
 *
 * Every *.yaml below DIR with a one-line jaco.yaml: verdict and findings a line, in order of names.
 *
 *   mani-check --summary DIR
 *
 * The same, counted (for JACO_CORPUS), with the jaco.yaml that stands beside a file.  One that is
 * refused is tried again as its person would: with an env file that has what it asks for, then with
 * every profile.
 *
 *   mani-check --time FILE...
 *
 * Seconds for each, as client and as server. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/fits.h"
#include "tests/tools/mani_cluster.h"
#include "tests/tools/mani_files.h"

#define SECTIONS_MAX 32
#define WORDS_MAX    16

struct section {
	const char *name;
	const char *text;
	size_t n;
};

struct input {
	struct section sections[SECTIONS_MAX];
	size_t n;
	const struct jaco_manifest *deployed;
};

static const struct section *find_section(const struct input *input, const char *name)
{
	for (size_t i = 0; i < input->n; i++)
		if (strcmp(input->sections[i].name, name) == 0)
			return &input->sections[i];
	return NULL;
}

static int read_section(void *ctx, const char *path, struct jaco_arena *arena,
			struct jaco_document *out, struct jaco_err *err)
{
	const struct section *section = find_section(ctx, path);

	(void)arena;
	if (!section)
		return jaco_err_set(err, JACO_UNAVAILABLE, "no such file");
	*out = (struct jaco_document){path, section->text, section->n};
	return 0;
}

/* The sections "<path>/<name>". */
static int list_sections(void *ctx, const char *path, struct jaco_arena *arena,
			 struct jaco_strings *out_names)
{
	const struct input *input = ctx;
	size_t n = strlen(path);

	out_names->items = jaco_arena_alloc_n(arena, input->n + 1, sizeof(*out_names->items));
	for (size_t i = 0; i < input->n; i++)
		if (jaco_str_starts(input->sections[i].name, path) &&
		    input->sections[i].name[n] == '/')
			out_names->items[out_names->n++] = input->sections[i].name + n + 1;
	return out_names->n ? 0 : -1;
}

static int look_at_section(void *ctx, const char *path, struct jaco_file_info *out_info)
{
	const struct section *section = find_section(ctx, path);

	*out_info = (struct jaco_file_info){.bytes = section ? section->n : 0, .mode = 0644};
	return section ? 1 : -1;
}

static const struct jaco_manifest *get_deployed(void *ctx, const char *deployment)
{
	return ((const struct input *)ctx)->deployed;
}

static void load_deployed(struct input *input, struct jaco_arena *arena,
			  struct jaco_manifest_options *options)
{
	const struct section *jaco = find_section(input, "jaco.yaml");
	const struct section *compose = find_section(input, "deployed");
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	struct jaco_err err = JACO_ERR_INIT;

	if (!compose)
		return;
	if (jaco_manifest_load(&(struct jaco_document){"jaco.yaml", jaco->text, jaco->n},
			       &(struct jaco_document){"deployed", compose->text, compose->n},
			       &findings, &input->deployed, &err) < 0)
		printf("NOT DEPLOYED: %s\n", err.text);
	options->deployed = get_deployed;
	options->look = look_at_section;
}

static void split_sections(char *text, struct input *out)
{
	char *at = text;

	while (at && out->n < SECTIONS_MAX) {
		char *end;

		if (strncmp(at, "=== ", 4) != 0)
			return;
		out->sections[out->n].name = at + 4;
		at = strchr(at, '\n');
		if (!at)
			return;
		*at++ = '\0';
		out->sections[out->n].text = at;
		end = strncmp(at, "=== ", 4) == 0 ? at - 1 : strstr(at, "\n=== ");
		out->sections[out->n].n = end ? (size_t)(end + 1 - at) : strlen(at);
		out->n++;
		at = end ? end + 1 : NULL;
	}
}

/* -- printing ----------------------------------------------------------------------------- */

static void print_findings(struct jaco_findings *findings)
{
	for (size_t i = 0; i < findings->n; i++) {
		const struct jaco_finding *finding = &findings->items[i];

		printf("%s %s\n",
		       finding->severity == JACO_SEVERITY_ERROR ? jaco_code_name(finding->code)
								: "warning",
		       jaco_finding_text(findings, finding));
		if (finding->detail_key)
			printf("  %s=%s\n", finding->detail_key, finding->detail_value);
	}
}

static void print_pairs(const char *title, const struct jaco_pairs *pairs)
{
	for (size_t i = 0; i < pairs->n; i++)
		printf("  %s %s = %s\n", title, pairs->items[i].key, pairs->items[i].value);
}

static void print_port(const struct jaco_published *published, struct jaco_arena *arena)
{
	const struct jaco_port *port = &published->port;

	printf("port %s/%s -> %s:%s\n", jaco_port_text(port->published, port->more, arena),
	       jaco_proto_name(port->proto), published->service,
	       jaco_port_text(port->target, port->more, arena));
}

static void print_network(const struct jaco_network *network)
{
	char subnet[JACO_CIDR_TEXT_BYTES] = "";

	if (network->subnet.bits)
		jaco_cidr_render(subnet, network->subnet);
	printf("network %s%s%s%s%s%s%s\n", network->name, network->is_internal ? " internal" : "",
	       *subnet ? " " : "", subnet, network->has_ipv6 ? " ipv6" : "",
	       network->subnet6 ? " " : "", network->subnet6 ? network->subnet6 : "");
}

static void print_manifest(const struct jaco_manifest *manifest, struct jaco_arena *arena)
{
	printf("deployment %s\n", manifest->deployment);
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];
		struct jaco_pairs spec = jaco_service_canon(s, arena);
		struct jaco_pairs place = jaco_service_canon_place(s, arena);

		printf("service %s\n", s->name);
		print_pairs("spec", &spec);
		print_pairs("place", &place);
		for (size_t j = 0; j < s->n_gates; j++)
			printf("  %s %s: %s\n", s->gates[j].is_of_scope ? "reach" : "gate",
			       s->gates[j].key, s->gates[j].why);
	}
	for (size_t i = 0; i < manifest->n_routes; i++)
		printf("route %s%s -> %s:%u tls %s\n", manifest->routes[i].domain,
		       manifest->routes[i].path,
		       manifest->routes[i].service ? manifest->routes[i].service
						   : manifest->routes[i].redirect_to,
		       manifest->routes[i].port, jaco_tls_mode_name(manifest->routes[i].tls));
	for (size_t i = 0; i < manifest->error_pages.n; i++)
		printf("error page %s: %s", manifest->error_pages.items[i].key,
		       manifest->error_pages.items[i].value);
	for (size_t i = 0; i < manifest->n_published; i++)
		print_port(&manifest->published[i], arena);
	for (size_t i = 0; i < manifest->n_networks; i++)
		print_network(&manifest->networks[i]);
	for (size_t i = 0; i < manifest->n_volumes; i++)
		printf("volume %s = %s%s\n", manifest->volumes[i].name,
		       manifest->volumes[i].engine_name,
		       manifest->volumes[i].is_external ? " external" : "");
}

/* -- golden ------------------------------------------------------------------------------- */

struct request {
	struct jaco_manifest_options options;
	const char *profiles[WORDS_MAX];
	const char *set[WORDS_MAX];
	const char *compose[WORDS_MAX];
	const char *env_files[WORDS_MAX];
	bool is_server;
};

static void read_options(const struct input *input, struct jaco_arena *arena, struct request *out)
{
	const struct section *section = find_section(input, "options");
	struct jaco_manifest_options *options = &out->options;
	char *text;

	options->profiles = out->profiles;
	options->set = out->set;
	options->compose_paths = out->compose;
	options->env_files = out->env_files;
	if (!section)
		return;
	text = jaco_arena_strndup(arena, section->text, section->n);
	for (char *save = NULL, *line = strtok_r(text, "\n", &save); line;
	     line = strtok_r(NULL, "\n", &save)) {
		char *word = strchr(line, ' ');

		if (word)
			*word++ = '\0';
		if (strcmp(line, "strict") == 0)
			options->is_strict = true;
		else if (strcmp(line, "server") == 0)
			out->is_server = true;
		else if (strcmp(line, "preview") == 0)
			options->preview = word;
		else if (strcmp(line, "cwd") == 0)
			options->cwd = word;
		else if (strcmp(line, "home") == 0)
			options->home = word;
		else if (strcmp(line, "profile") == 0 && options->n_profiles < WORDS_MAX)
			out->profiles[options->n_profiles++] = word;
		else if (strcmp(line, "set") == 0 && options->n_set < WORDS_MAX)
			out->set[options->n_set++] = word;
		else if (strcmp(line, "compose") == 0 && options->n_compose_paths < WORDS_MAX)
			out->compose[options->n_compose_paths++] = word;
		else if (strcmp(line, "env-file") == 0 && options->n_env_files < WORDS_MAX)
			out->env_files[options->n_env_files++] = word;
	}
}

/* What the server makes of the bytes the client would send must be what the client saw. */
static bool is_same_on_server(const struct jaco_resolved *resolved, struct jaco_arena *arena)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	const struct jaco_manifest *manifest = NULL;
	struct jaco_err err = JACO_ERR_INIT;
	char mine[JACO_HASH_MAX + 1];
	char theirs[JACO_HASH_MAX + 1];

	if (jaco_manifest_load(&resolved->jaco, &resolved->compose, &findings, &manifest, &err) <
	    0) {
		printf("SERVER REFUSES: %s\n", err.text);
		return false;
	}
	jaco_manifest_hash(resolved->manifest, mine);
	jaco_manifest_hash(manifest, theirs);
	if (strcmp(mine, theirs) != 0)
		printf("SERVER READS ANOTHER MANIFEST\n");
	return strcmp(mine, theirs) == 0;
}

static int run_golden(const char *path)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct request request = {.options = {.jaco_path = "jaco.yaml", .read = read_section,
					      .list = list_sections}};
	struct input input = {0};
	const struct section *cluster;
	struct jaco_document document;
	struct jaco_resolved resolved = {0};
	struct jaco_err err = JACO_ERR_INIT;
	int rc;

	if (mani_read_file(NULL, path, &arena, &document, &err) < 0) {
		fprintf(stderr, "%s\n", err.text);
		return 1;
	}
	split_sections(jaco_arena_strndup(&arena, document.data, document.n), &input);
	read_options(&input, &arena, &request);
	request.options.read_ctx = &input;
	load_deployed(&input, &arena, &request.options);
	if (request.is_server) {
		const struct section *jaco = find_section(&input, "jaco.yaml");
		const struct section *compose = find_section(&input, "compose.yaml");

		resolved.jaco = (struct jaco_document){"jaco.yaml", jaco->text, jaco->n};
		resolved.compose =
			(struct jaco_document){"compose.yaml", compose->text, compose->n};
		rc = jaco_manifest_load(&resolved.jaco, &resolved.compose, &findings,
					&resolved.manifest, &err);
	} else {
		rc = jaco_manifest_resolve(&request.options, &findings, &resolved, &err);
	}
	if (rc == 0)
		rc = jaco_fits_check(resolved.manifest, &resolved.jaco, &resolved.compose,
				     &findings, &err);
	cluster = find_section(&input, "cluster");
	if (rc == 0 && cluster)
		rc = mani_admit(resolved.manifest,
				jaco_arena_strndup(&arena, cluster->text, cluster->n), &findings,
				&err);
	print_findings(&findings);
	if (rc < 0)
		return 0;
	if (resolved.env)
		printf("%s\n", resolved.env);
	print_manifest(resolved.manifest, &arena);
	return request.is_server || is_same_on_server(&resolved, &arena) ? 0 : 1;
}

/* -- corpus ------------------------------------------------------------------------------- */

struct tally {
	size_t n_filled;   /* of the accepted: once their variables had values */
	size_t n_invented; /* of those: with an env file that is not there */
	size_t n_accepted, n_warned, n_refused, n_unlocated, n_unequal;
	size_t by_code[JACO_CODE_END];
	bool is_quiet;
	double slowest_ms;
	const char *examples[JACO_CODE_END];
};

/* A person who has a .env is told to name it. */
static const char *overlay_beside(const char *path, const struct mani_env *env,
				  struct jaco_arena *arena)
{
	const char *beside =
		jaco_arena_printf(arena, "%.*s.env", (int)(strrchr(path, '/') + 1 - path), path);

	return env->n && access(beside, F_OK) == 0 ? "deployment: corpus\nenvironment: .env\n"
						   : "deployment: corpus\n";
}

/* Where no jaco.yaml stands beside the compose file it has one line; once the person has filled in
 * values, @ctx, there is an env file too. */
static int read_disk(void *ctx, const char *path, struct jaco_arena *arena,
		     struct jaco_document *out, struct jaco_err *err)
{
	struct mani_env *env = ctx;
	int rc = mani_read_file(NULL, path, arena, out, err);
	const char *text = jaco_str_ends(path, "/jaco.yaml") ? overlay_beside(path, env, arena)
			   : env->n && jaco_str_ends(path, ".env") ? ""
								   : NULL;

	if (rc != -(int)JACO_UNAVAILABLE || !text)
		return rc;
	env->n_files += *text == '\0';
	*out = (struct jaco_document){path, text, strlen(text)};
	return 0;
}

/* @env: what the person had filled into the env file; @profile: NULL for none. */
static int resolve_file(const char *path, struct mani_env *env, const char *profile,
			struct jaco_findings *findings, struct jaco_resolved *resolved,
			struct jaco_err *err)
{
	const char *paths[] = {path};
	struct jaco_manifest_options options = {
		.jaco_path = jaco_arena_printf(findings->arena, "%.*s/jaco.yaml",
					       (int)(strrchr(path, '/') - path), path),
		.compose_paths = paths,
		.n_compose_paths = 1,
		.profiles = &profile,
		.n_profiles = profile ? 1 : 0,
		.set = env->pairs,
		.n_set = env->n,
		.cwd = "/srv",
		.home = "/root",
		.read = read_disk,
		.read_ctx = env};

	if (jaco_manifest_resolve(&options, findings, resolved, err) < 0)
		return -(int)err->code;
	return jaco_fits_check(resolved->manifest, &resolved->jaco, &resolved->compose, findings,
			       err);
}

static void count_findings(const struct jaco_findings *findings, const char *path,
			   struct tally *tally, struct jaco_arena *keep)
{
	for (size_t i = 0; i < findings->n; i++) {
		const struct jaco_finding *finding = &findings->items[i];

		if (finding->severity != JACO_SEVERITY_ERROR)
			continue;
		tally->n_unlocated += finding->pos.line == 0;
		if (tally->by_code[finding->code]++ == 0)
			tally->examples[finding->code] =
				jaco_arena_printf(keep, "%s: %s", path, finding->message);
	}
}

static void check_file(const char *path, const char *shown, struct tally *tally,
		       struct jaco_arena *keep)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct jaco_resolved resolved = {0};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_time start = jaco_time_now();
	int rc = resolve_file(path, &(struct mani_env){0}, tally->is_quiet ? NULL : "*", &findings,
			      &resolved, &err);
	double ms = (double)(jaco_time_now().ns - start.ns) / 1e6;

	tally->slowest_ms = JACO_MAX(tally->slowest_ms, ms);
	for (int i = 0; i < 2 && rc < 0 && tally->is_quiet; i++) {
		struct mani_env env = mani_missing_env(path, &arena);

		findings = JACO_FINDINGS_INIT(&arena);
		rc = resolve_file(path, &env, i == 0 ? NULL : "*", &findings, &resolved, &err);
		tally->n_filled += rc == 0;
		tally->n_invented += rc == 0 && env.n_files > 0;
	}
	count_findings(&findings, shown, tally, keep);
	if (rc < 0)
		tally->n_refused++;
	else if (findings.n_warnings)
		tally->n_warned++;
	else
		tally->n_accepted++;
	if (!tally->is_quiet || rc < 0)
		printf("%s %s\n", shown,
		       rc < 0                ? "refused"
		       : findings.n_warnings ? "warned"
					     : "accepted");
	for (size_t i = 0; i < findings.n && (!tally->is_quiet || rc < 0); i++)
		if (!tally->is_quiet || findings.items[i].severity == JACO_SEVERITY_ERROR)
			printf("  %s %u:%u %s: %s%s%s\n",
			       findings.items[i].severity == JACO_SEVERITY_ERROR
				       ? jaco_code_name(findings.items[i].code)
				       : "warning",
			       findings.items[i].pos.line, findings.items[i].pos.column,
			       findings.items[i].path, findings.items[i].message,
			       findings.items[i].remedy ? "; " : "",
			       findings.items[i].remedy ? findings.items[i].remedy : "");
	if (rc == 0)
		tally->n_unequal += !is_same_on_server(&resolved, &arena);
}

static int not_hidden(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

static void walk(const char *dir, const char *shown, struct tally *tally, struct jaco_arena *keep,
		 unsigned depth)
{
	struct dirent **entries;
	int n = scandir(dir, &entries, not_hidden, alphasort);

	for (int i = 0; i < n; i++) {
		const char *path = jaco_arena_printf(keep, "%s/%s", dir, entries[i]->d_name);
		const char *name = jaco_arena_printf(keep, "%s%s%s", shown, *shown ? "/" : "",
						     entries[i]->d_name);
		struct stat st;

		if (stat(path, &st) == 0 && S_ISDIR(st.st_mode) && depth < 16)
			walk(path, name, tally, keep, depth + 1);
		else if ((jaco_str_ends(name, ".yaml") || jaco_str_ends(name, ".yml")) &&
			 strcmp(entries[i]->d_name, "jaco.yaml") != 0)
			check_file(path, name, tally, keep);
		free(entries[i]); /* scandir's own memory */
	}
	if (n >= 0)
		free(entries);
}

static int run_corpus(const char *dir, bool is_summary)
{
	jaco_auto(jaco_arena) struct jaco_arena keep = JACO_ARENA_INIT;
	struct tally tally = {.is_quiet = is_summary};
	struct jaco_time start = jaco_time_now();
	size_t n;

	walk(dir, "", &tally, &keep, 0);
	n = tally.n_accepted + tally.n_warned + tally.n_refused;
	printf("files %zu accepted %zu warned %zu refused %zu unlocated %zu unequal %zu\n", n,
	       tally.n_accepted, tally.n_warned, tally.n_refused, tally.n_unlocated,
	       tally.n_unequal);
	for (int code = 0; code < JACO_CODE_END && is_summary; code++)
		if (tally.by_code[code])
			printf("%s %zu, first %s\n", jaco_code_name((enum jaco_code)code),
			       tally.by_code[code], tally.examples[code]);
	if (is_summary && n > 0)
		printf("accepted %.2f %%, %zu of them once their variables had values, of which "
		       "%zu "
		       "name an env file that is not there; %.2f s, slowest %.1f ms\n",
		       100.0 * (double)(tally.n_accepted + tally.n_warned) / (double)n,
		       tally.n_filled, tally.n_invented,
		       (double)(jaco_time_now().ns - start.ns) / 1e9, tally.slowest_ms);
	return tally.n_unlocated || tally.n_unequal || n == 0 ? 1 : 0;
}

static void time_file(const char *path)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct jaco_resolved resolved = {0};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_time start = jaco_time_now();
	int rc = resolve_file(path, &(struct mani_env){0}, "*", &findings, &resolved, &err);
	double ms = (double)(jaco_time_now().ns - start.ns) / 1e6;
	struct rusage usage;

	getrusage(RUSAGE_SELF, &usage);
	printf("%8.1f ms  peak %4ld MiB  %s: %s\n", ms, usage.ru_maxrss / 1024, path,
	       rc < 0 ? err.text : "accepted");
}

int main(int argc, char **argv)
{
	if (argc == 3 && strcmp(argv[1], "--corpus") == 0)
		return run_corpus(argv[2], false);
	if (argc == 3 && strcmp(argv[1], "--summary") == 0)
		return run_corpus(argv[2], true);
	if (argc >= 3 && strcmp(argv[1], "--time") == 0) {
		for (int i = 2; i < argc; i++)
			time_file(argv[i]);
		return 0;
	}
	if (argc == 2)
		return run_golden(argv[1]);
	fprintf(stderr,
		"usage: mani-check FILE.in | --corpus DIR | --summary DIR | --time FILE...\n");
	return 2;
}
