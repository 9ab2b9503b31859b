/* SPDX-License-Identifier: Apache-2.0
 *
 * manifest.c - reading a deployment's files: jaco validate and config, and the first half of
 * apply. */
#include "cli/deploy/manifest.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/backup/advise.h"
#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/connect/target.h"
#include "cli/deploy/mounted.h"
#include "cli/deploy/pushed.h"
#include "cli/deploy/variables.h"
#include "cli/image/recovery_file.h"
#include "cli/terminal/out.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/manifest/compose/differences.h"
#include "libjaco/model/manifest/variables/interpolate.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/manifest/yaml/yaml.h"
#include "libjaco/rules/variables.h"
#include "libjaco/rules/ways.h"
#include "libjaco/wire/finding.h"
#include "libjaco/wire/fits.h"
#include "libjaco/wire/print.h"

#define FILE_BYTES_MAX (4u * 1024 * 1024)
#define DIR_NAMES_MAX  1000 /* more than is sent along */

/* The files of the dashboard's commands were pasted, or stored by someone else.  So they may read
 * only what came with the command. */
static bool may_read(const char *path)
{
	return !getenv("JACO_NO_FILES") || jaco_str_eq(path, "/dev/fd/3") ||
	       jaco_str_eq(path, "/dev/fd/4");
}

/* What was read stays: a pipe is empty the second time, and a command may need all of it twice. */
struct cli_file {
	struct jaco_document document;
	const struct cli_file *next;
};

static const struct cli_file *find_file(const struct cli *cli, const char *path)
{
	const struct cli_file *file = cli->files;

	while (file && strcmp(file->document.name, path) != 0)
		file = file->next;
	return file;
}

const struct cli_file *manifest_keep(struct cli *cli, const char *path, const struct jaco_buf *text)
{
	struct cli_file *file = jaco_arena_alloc(&cli->arena, sizeof(*file));

	file->document = (struct jaco_document){
		jaco_arena_strdup(&cli->arena, path),
		jaco_arena_memdup(&cli->arena, jaco_buf_str(text), text->n + 1), text->n};
	file->next = cli->files;
	cli->files = file;
	return file;
}

static const char *manifest_find_own_node(void *cli)
{
	return mounted_find_own_node(cli);
}

static int read_file(void *ctx, const char *path, struct jaco_arena *arena,
		     struct jaco_document *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct cli *cli = ctx;
	const struct cli_file *file = find_file(cli, path);

	if (!file && !may_read(path)) /* .env need not exist */
		return jaco_err_set(
			err,
			jaco_str_ends(path, "/.env") ? JACO_UNAVAILABLE : JACO_PERMISSION_DENIED,
			"%.400s cannot be read from the dashboard. Run jaco apply where "
			"the file is",
			path);
	if (!file && jaco_fs_read(pushed_find_file(cli, path), FILE_BYTES_MAX, &text, err) < 0) {
		if (err->sys_errno == ENOENT)
			err->code = JACO_UNAVAILABLE;
		return -(int)err->code;
	}
	*out = (file ? file : manifest_keep(cli, path, &text))->document;
	return 0;
}

int manifest_read(struct cli *cli, const char *path, struct jaco_document *out,
		  struct jaco_err *err)
{
	return read_file(cli, path, &cli->arena, out, err);
}

static int look(void *ctx, const char *path, struct jaco_file_info *out_info)
{
	struct stat st;

	if (!may_read(path) || stat(path, &st) < 0)
		return -1;
	*out_info = (struct jaco_file_info){.bytes = (uint64_t)st.st_size,
					    .mode = st.st_mode & 0777,
					    .uid = st.st_uid,
					    .gid = st.st_gid};
	return S_ISREG(st.st_mode);
}

static int list(void *ctx, const char *path, struct jaco_arena *arena,
		struct jaco_strings *out_names)
{
	DIR *dir = may_read(path) ? opendir(path) : NULL;
	struct dirent *entry;

	if (!dir)
		return -1;
	/* a link may lead out of what was named, or in a circle */
	while ((entry = readdir(dir)) && entry->d_type != DT_LNK && out_names->n < DIR_NAMES_MAX)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
		    !recovery_file_is(jaco_arena_printf(arena, "%s/%s", path, entry->d_name)))
			jaco_strings_add(arena, out_names, jaco_arena_strdup(arena, entry->d_name));
	(void)closedir(dir);
	jaco_strings_sort(out_names, false);
	return entry ? -1 : 0;
}

static int manifest_pack(void *ctx, const struct jaco_parcel *parcel, struct jaco_packed *out,
			 struct jaco_err *err)
{
	struct cli *cli = ctx;
	int rc = bundle_pack(cli, (enum bundle_mode)cli->bundle_mode,
			     mounted_deployed(cli, parcel->deployment), parcel, out, err);

	if (parcel->is_seed && out->obstacle && mounted_find_own_node(cli))
		out->obstacle = ""; /* the service stays on this node, which has the files */
	return rc;
}

static int read_stdin(struct cli *cli, struct jaco_manifest_options *options, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_BOUND(FILE_BYTES_MAX);
	const struct cli_file *file = find_file(cli, "-");
	char chunk[65536];
	size_t n;

	while (!file && (n = fread(chunk, 1, sizeof(chunk), stdin)) > 0)
		jaco_buf_add(&text, chunk, n);
	if (text.overflow)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "standard input is larger than %u bytes", FILE_BYTES_MAX);
	if (!file)
		file = manifest_keep(cli, "-", &text);
	options->compose_stdin = file->document.data;
	options->compose_stdin_bytes = file->document.n;
	return 0;
}

extern char **environ;

/* What docker compose would call the project: the name of its directory. */
static const char *name_after_directory(struct cli *cli, const char *dir)
{
	char path[PATH_MAX];
	char *name;
	size_t n = 0;

	if (!realpath(dir, path))
		return "app";
	name = jaco_arena_alloc(&cli->arena, JACO_DEPLOYMENT_MAX + 1);
	for (const char *at = strrchr(path, '/') + 1; *at && n < JACO_DEPLOYMENT_MAX; at++)
		if (jaco_ascii_is_alnum(*at))
			name[n++] = jaco_ascii_lower(*at);
		else if (n > 0 && name[n - 1] != '-')
			name[n++] = '-';
	while (n > 0 && name[n - 1] == '-')
		n--;
	name[n] = '\0';
	return n ? name : "app";
}

/* The directory of @path, with a slash at its end. */
static const char *manifest_dir(struct cli *cli, const char *path)
{
	size_t n = (size_t)(jaco_path_name(path) - path);

	return n ? jaco_arena_strndup(&cli->arena, path, n) : "./";
}

/* Everybody's first step: a compose file, and no jaco.yaml beside it yet. */
static int explain_missing(struct cli *cli, const char *path, struct jaco_findings *findings,
			   struct jaco_err *err)
{
	const char *dir = manifest_dir(cli, path);

	if (strcmp(jaco_path_name(path), "jaco.yaml") != 0)
		return 0; /* a slip of the fingers */
	for (size_t i = 0; jaco_manifest_compose_names[i]; i++) {
		const char *name = jaco_manifest_compose_names[i];

		if (access(jaco_arena_printf(&cli->arena, "%s%s", dir, name), F_OK) < 0)
			continue;
		jaco_findings_error(
			findings, JACO_VALIDATION_FAILED, (struct jaco_pos){.file = path}, "",
			jaco_arena_printf(
				&cli->arena,
				"to run %s, one line is enough: echo \"deployment: %s\" > %s", name,
				name_after_directory(cli, dir), path),
			"no such file");
		return jaco_findings_to_err(findings, err);
	}
	return 0;
}

void manifest_assume(struct cli *cli, const char *path)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	const char *dir = manifest_dir(cli, path);

	if (access(path, F_OK) == 0)
		return;
	jaco_buf_printf(&text, "deployment: %s\n", name_after_directory(cli, dir));
	(void)manifest_keep(cli, path, &text);
}

/* "DIR" means "DIR/jaco.yaml", or "DIR/jaco.yml" if only that exists. */
static const char *manifest_path(struct cli *cli, const char *path)
{
	const char *dir = path ? path : "", *slash, *usual, *other;
	struct stat st;

	if (path && (stat(path, &st) < 0 || !S_ISDIR(st.st_mode)))
		return path;
	slash = *dir && !jaco_str_ends(dir, "/") ? "/" : "";
	usual = jaco_arena_printf(&cli->arena, "%s%sjaco.yaml", dir, slash);
	other = jaco_arena_printf(&cli->arena, "%s%sjaco.yml", dir, slash);
	return access(usual, F_OK) < 0 && access(other, F_OK) == 0 ? other : usual;
}

struct manifest_request manifest_request_at(struct cli *cli, const char *path)
{
	return (struct manifest_request){.path = manifest_path(cli, path)};
}

struct manifest_request manifest_request_parse(struct cli *cli)
{
	const char *path = cli_opt(cli, "jaco") ? cli_opt(cli, "jaco") : cli_arg(cli, 0);

	return (struct manifest_request){.path = manifest_path(cli, path),
					 .name = cli_opt(cli, "name"),
					 .preview = cli_opt(cli, "preview"),
					 .compose_paths = cli_opts(cli, "compose"),
					 .env_files = cli_opts(cli, "env-file"),
					 .set = cli_opts(cli, "set"),
					 .profiles = cli_opts(cli, "profile"),
					 .is_strict = cli_opt(cli, "strict") != NULL,
					 .has_host_env = cli_opt(cli, "host-env") != NULL};
}

/* A compose file is a mistake that many make; only what can be read twice is looked into. */
static int check_path(struct cli *cli, const char *path, struct jaco_findings *findings,
		      struct jaco_err *err)
{
	struct jaco_findings ignored = JACO_FINDINGS_INIT(&cli->arena);
	const struct jaco_yaml_node *root;
	const struct jaco_yaml_node *services;
	struct jaco_document document = {.n = 0};
	struct jaco_err unread = JACO_ERR_INIT;
	struct stat st;

	if (stat(path, &st) < 0 && errno == ENOENT)
		return find_file(cli, path) ? 0 : explain_missing(cli, path, findings, err);
	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
	    read_file(cli, path, &cli->arena, &document, &unread) < 0)
		return 0;
	root = jaco_yaml_parse(document.name, document.data, document.n, &cli->arena, &ignored);
	if (!root || root->kind != JACO_YAML_MAP || jaco_yaml_get(root, "deployment"))
		return 0;
	services = jaco_yaml_get(root, "services");
	if (!services || services->kind != JACO_YAML_MAP)
		return 0;
	jaco_findings_error(findings, JACO_VALIDATION_FAILED, services->pos, "",
			    "pass its jaco.yaml instead", "this looks like a compose file");
	return jaco_findings_to_err(findings, err);
}

/* Of the cluster of this machine; 0: there is none, or another one is meant. */
static size_t count_nodes(struct cli *cli)
{
	return target_choose(cli, NULL) == 0 && !cli->is_remote ? mounted_count_servers(cli) : 0;
}

static bool manifest_cluster_protects(void *ctx)
{
	struct cli *cli = ctx;
	struct wire_cluster_protect setting = {.all = false};

	(void)cli_get(cli, jaco_keys_cluster_protect(&cli->arena, ""), false, &setting,
		      &JACO_ERR_INIT);
	return setting.all;
}

/* HEAD of the Git checkout that contains jaco.yaml; NULL if there is none. */
static const char *manifest_find_commit(struct cli *cli, const char *path)
{
	const char *dir = manifest_dir(cli, path);
	const char *const argv[] = {"git", "-C", dir, "rev-parse", "-q", "--verify", "HEAD", NULL};
	char commit[80];

	return !getenv("JACO_NO_FILES") && program_first_line(argv, commit, sizeof(commit))
		       ? jaco_arena_strdup(&cli->arena, commit)
		       : NULL;
}

int manifest_resolve(struct cli *cli, const struct manifest_request *request,
		     struct jaco_findings *findings, struct jaco_resolved *out,
		     struct jaco_err *err)
{
	char cwd[PATH_MAX];
	struct jaco_manifest_options options = {
		.cwd = getenv("JACO_NO_FILES") ? "/pasted" : getcwd(cwd, sizeof(cwd)),
		.home = getenv("HOME"),
		.jaco_path = request->path,
		.name = request->name,
		.commit = manifest_find_commit(cli, request->path),
		.preview = request->preview,
		.compose_paths = request->compose_paths.items,
		.n_compose_paths = request->compose_paths.n,
		.env_files = request->env_files.items,
		.n_env_files = request->env_files.n,
		.set = request->set.items,
		.n_set = request->set.n,
		.profiles = request->profiles.items,
		.n_profiles = request->profiles.n,
		.is_strict = request->is_strict && !request->is_building,
		.is_building = request->is_building,
		/* then a container that writes a file beside the compose file writes that one, as
		 * with docker compose */
		.is_at_home = count_nodes(cli) == 1,
		.has_no_directory = getenv("JACO_NO_FILES") != NULL,
		.built = request->built,
		.host_env = request->has_host_env ? (const char *const *)environ : NULL,
		/* that of a dashboard session has its token */
		.shell = getenv("JACO_NO_FILES") ? NULL : (const char *const *)environ,
		.read = read_file,
		.locate = pushed_find_file,
		.read_ctx = cli,
		.mounted = mounted_at,
		.deployed = mounted_deployed,
		.stored = request->is_for_cluster || request->is_building ? variables_list_stored
									  : NULL,
		.count_servers = mounted_count_servers,
		.is_shared = mounted_is_shared,
		.is_derived_later = request->is_for_cluster,
		.protects_all = request->is_for_cluster ? manifest_cluster_protects : NULL,
		.is_node_file = mounted_is_file,
		.find_holders = mounted_find_holders,
		.pack = getenv("JACO_NO_FILES") ? NULL : manifest_pack,
		.look = look,
		.list = list,
		.is_tracked = mounted_is_tracked,
		.find_own_node = manifest_find_own_node,
		.imported_on = request->is_imported ? mounted_find_own_node(cli) : NULL,
		.kept_paths = request->kept_paths,
		.checkout = pushed_checkout(cli),
		.place = request->is_building ? NULL : pushed_place,
	};

	options.is_remote = cli->is_remote;
	bundle_begin(cli, request->bundles);
	if (check_path(cli, options.jaco_path, findings, err) < 0)
		return -(int)err->code;
	if (options.n_compose_paths == 1 && jaco_str_eq(options.compose_paths[0], "-")) {
		options.n_compose_paths = 0;
		if (read_stdin(cli, &options, err) < 0)
			return -(int)err->code;
	}
	return jaco_manifest_resolve(&options, findings, out, err);
}

int manifest_resolve_fitting(struct cli *cli, const struct manifest_request *request,
			     struct jaco_findings *findings, struct jaco_resolved *out,
			     struct jaco_err *err)
{
	*findings = JACO_FINDINGS_INIT(&cli->arena);
	if (manifest_resolve(cli, request, findings, out, err) < 0 ||
	    jaco_ways_check(out->manifest, findings, err) < 0)
		return -(int)err->code;
	jaco_variables_check_sizes(out->manifest, out->tree, &out->variables, findings);
	return jaco_fits_check(out->manifest, &out->jaco, &out->compose, findings, err);
}

/* The first "compose.yaml:LINE:COLUMN" in @text as the place it stands for; false when there is
 * none. */
static bool find_place(const struct jaco_resolved *resolved, const char *text, const char **out_at,
		       size_t *out_n, struct jaco_pos *out)
{
	size_t n_name = strlen(resolved->compose.name);
	unsigned line;
	unsigned column;
	int n = 0;

	for (const char *at = strstr(text, resolved->compose.name); at;
	     at = strstr(at + 1, resolved->compose.name)) {
		if (sscanf(at + n_name, ":%u:%u%n", &line, &column, &n) != 2)
			continue;
		*out = jaco_resolved_place(resolved, line, column);
		*out_at = at;
		*out_n = n_name + (size_t)n;
		return out->file != NULL;
	}
	return false;
}

static void relocate_text(const struct jaco_resolved *resolved, char *text, size_t size)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_pos pos;
	const char *at;
	size_t n;

	if (!find_place(resolved, text, &at, &n, &pos))
		return;
	jaco_buf_add(&out, text, (size_t)(at - text));
	jaco_buf_printf(&out, "%s:%u:%u%s", pos.file, pos.line, pos.column, at + n);
	(void)jaco_str_copy(text, size, jaco_buf_str(&out));
}

void manifest_relocate(const struct jaco_resolved *resolved, struct jaco_err *err)
{
	const char *file = jaco_err_get_detail(err, "file");
	const char *line = jaco_err_get_detail(err, "line");
	const char *column = jaco_err_get_detail(err, "column");
	uint64_t at[2];
	struct jaco_pos pos = {0};

	relocate_text(resolved, err->text, sizeof(err->text));
	for (size_t i = 0; i < err->n_details; i++)
		relocate_text(resolved, err->details[i].value, sizeof(err->details[i].value));
	if (jaco_str_eq(file, resolved->compose.name) && line && column &&
	    jaco_str_to_u64(line, UINT32_MAX, &at[0]) &&
	    jaco_str_to_u64(column, UINT32_MAX, &at[1]))
		pos = jaco_resolved_place(resolved, (uint32_t)at[0], (uint32_t)at[1]);
	if (!pos.file)
		return;
	jaco_err_detail(err, "file", "%s", pos.file);
	jaco_err_detail(err, "line", "%u", pos.line);
	jaco_err_detail(err, "column", "%u", pos.column);
}

/* A file that was not read, such as an override, stands first: it is often the cause of the rest.
 * Errors stand last, where a person looks. */
enum rank { RANK_UNREAD_FILE, RANK_WARNING, RANK_ERROR, RANKS };

static enum rank rank_of(const struct jaco_finding *finding)
{
	if (finding->severity == JACO_SEVERITY_ERROR)
		return RANK_ERROR;
	return finding->pos.file && finding->pos.line == 0 ? RANK_UNREAD_FILE : RANK_WARNING;
}

static bool is_alike(const struct jaco_finding *a, const struct jaco_finding *b)
{
	return a->severity == b->severity &&
	       strcmp(a->kind ? a->kind : a->message, b->kind ? b->kind : b->message) == 0;
}

/* Of warnings of one kind the first is shown, and counts the others; with @is_verbose all are. */
static void add_warning(struct jaco_buf *text, size_t width, struct jaco_findings *findings,
			size_t at, bool is_verbose)
{
	const char *said =
		out_printable(findings->arena, jaco_finding_text(findings, &findings->items[at]));
	size_t n_more = 0;

	for (size_t i = 0; i < findings->n && !is_verbose; i++) {
		if (i == at || !is_alike(&findings->items[i], &findings->items[at]))
			continue;
		if (i < at)
			return;
		n_more++;
	}
	if (n_more)
		said = jaco_arena_printf(findings->arena,
					 "%s (and %zu more like this: jaco validate -v)", said,
					 n_more);
	out_add_message(text, width, "warning: ", said);
}

static void add_error(struct jaco_buf *text, size_t width, struct jaco_findings *findings,
		      size_t at)
{
	const struct jaco_finding *finding = &findings->items[at];

	out_add_message(text, width, "error: ",
			jaco_arena_printf(findings->arena, "%s: %s", jaco_code_name(finding->code),
					  out_printable(findings->arena,
							jaco_finding_text(findings, finding))));
}

/* In one write: standard error has no buffer of its own. */
void manifest_print(const struct cli *cli, struct jaco_findings *findings)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	bool has_warnings = !cli->is_quiet && cli->format == CLI_TABLE;
	size_t width = out_error_width(cli);

	for (enum rank rank = 0; rank < RANKS; rank++)
		for (size_t i = 0; i < findings->n; i++) {
			if (rank_of(&findings->items[i]) != rank)
				continue;
			if (rank == RANK_ERROR)
				add_error(&text, width, findings, i);
			else if (has_warnings)
				add_warning(&text, width, findings, i, cli_opt(cli, "verbose"));
		}
	if (findings->n_dropped)
		jaco_buf_printf(&text, "... and %zu more\n", findings->n_dropped);
	fwrite(jaco_buf_str(&text), 1, text.n, stderr);
}

static json_t *findings_json(const struct jaco_findings *findings)
{
	json_t *list = json_array();

	for (size_t i = 0; i < findings->n; i++) {
		struct wire_finding msg =
			jaco_finding_to_wire(&findings->items[i], findings->arena);

		json_array_append_new(list, jaco_json_from_msg(&wire_finding_desc, &msg));
	}
	return list;
}

int manifest_refuse(struct cli *cli, struct jaco_findings *findings, const char *what,
		    struct jaco_err *err)
{
	manifest_print(cli, findings);
	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		out_json(cli,
			 json_pack("{s:s, s:s, s:b, s:o}", "code", jaco_code_name(err->code),
				   "message", err->text, "valid", false, "findings",
				   findings_json(findings)),
			 false);
		return jaco_code_exit(err->code);
	}
	if (findings->n_errors)
		(void)jaco_str_format(err->text, sizeof(err->text), "%s, %zu error%s", what,
				      findings->n_errors, OUT_S(findings->n_errors));
	return -(int)err->code;
}

static void manifest_print_valid(struct cli *cli, const struct jaco_manifest *manifest,
				 size_t n_warnings)
{
	size_t n_jobs = 0, n;

	for (size_t i = 0; i < manifest->n_services; i++)
		n_jobs += manifest->services[i].job != NULL;
	n = manifest->n_services - n_jobs;
	out_say(cli, "valid: %s, %zu service%s, %s%zu route%s, %zu warning%s", manifest->deployment,
		n, OUT_S(n),
		n_jobs ? jaco_arena_printf(&cli->arena, "%zu job%s, ", n_jobs, OUT_S(n_jobs)) : "",
		manifest->n_routes, OUT_S(manifest->n_routes), n_warnings, OUT_S(n_warnings));
}

/* Every file has some, so without --verbose they take one line. */
static void manifest_print_notes(struct cli *cli, struct jaco_findings *notes)
{
	for (size_t i = 0; cli_opt(cli, "verbose") && i < notes->n; i++)
		out_say(cli, "note: %s", jaco_finding_text(notes, &notes->items[i]));
	if (notes->n > 0 && !cli_opt(cli, "verbose"))
		out_say(cli,
			"note: %zu differences from docker compose need no action; to read them, "
			"run: jaco validate -v",
			notes->n);
}

int deploy_validate(struct cli *cli, struct jaco_err *err)
{
	struct jaco_findings notes = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_resolved resolved;
	struct manifest_request request = manifest_request_parse(cli);
	int rc = manifest_resolve_fitting(cli, &request, &findings, &resolved, err);

	recovery_file_warn_beside(cli, request.path);
	if (rc < 0)
		return manifest_refuse(cli, &findings, "not valid", err);
	if (count_nodes(cli) > 1)
		jaco_manifest_tell_addresses(resolved.manifest, &findings);
	jaco_differences_add(resolved.manifest, &notes);
	if (cli->format == CLI_JSON || cli->format == CLI_YAML) {
		out_json(cli,
			 json_pack("{s:b, s:o, s:o, s:o}", "valid", true, "findings",
				   findings_json(&findings), "notes", findings_json(&notes),
				   "backups", advise_list_settings(&cli->arena, resolved.manifest)),
			 false);
		return 0;
	}
	manifest_print(cli, &findings);
	if (resolved.env)
		out_say(cli, "%s", resolved.env);
	manifest_print_valid(cli, resolved.manifest, findings.n_warnings);
	manifest_print_notes(cli, &notes);
	return 0;
}

/* Of a rendered document, where everything plain is what it seems.  What JSON would write
 * differently (0644, 1.10) stays a text, as compose's own readers get it. */
static json_t *scalar_json(const struct jaco_yaml_node *node)
{
	uint64_t number;

	if (jaco_yaml_is_null(node))
		return json_null();
	if (node->is_plain && (strcmp(node->text, "true") == 0 || strcmp(node->text, "false") == 0))
		return json_boolean(*node->text == 't');
	if (node->is_plain && (*node->text != '0' || !node->text[1]) &&
	    jaco_str_to_u64(node->text, INT64_MAX, &number))
		return json_integer((json_int_t)number);
	return json_string(node->text);
}

/* The depth is bounded by the reader's. */
json_t *manifest_tree_json(const struct jaco_yaml_node *node)
{
	json_t *out;

	if (node->kind == JACO_YAML_SCALAR)
		return scalar_json(node);
	out = node->kind == JACO_YAML_MAP ? json_object() : json_array();
	for (size_t i = 0; i < node->n; i++)
		if (node->kind == JACO_YAML_MAP)
			json_object_set_new(out, node->entries[i].key,
					    manifest_tree_json(node->entries[i].value));
		else
			json_array_append_new(out, manifest_tree_json(node->entries[i].value));
	return out;
}

/* Escapes can make of a document that was read one that is too large to be read again. */
static int print_json(struct cli *cli, const struct jaco_resolved *resolved, struct jaco_err *err)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_yaml_node *root =
		jaco_yaml_parse(resolved->compose.name, resolved->compose.data, resolved->compose.n,
				&cli->arena, &findings);

	if (!root)
		return jaco_findings_to_err(&findings, err);
	jaco_interpolate_protect(root, &cli->arena);
	out_json(cli, manifest_tree_json(root), false);
	return 0;
}

/* With its dollars doubled, as docker compose prints them: who reads it replaces variables. */
int deploy_config(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	struct jaco_resolved resolved;
	struct manifest_request request = manifest_request_parse(cli);
	int rc = manifest_resolve(cli, &request, &findings, &resolved, err);

	if (rc < 0)
		return manifest_refuse(cli, &findings, "not valid", err);
	manifest_print(cli, &findings);
	if (cli->format == CLI_JSON)
		return print_json(cli, &resolved, err);
	jaco_interpolate_protect(resolved.tree, &cli->arena);
	jaco_yaml_render(&text, resolved.tree);
	fwrite(jaco_buf_str(&text), 1, text.n, stdout);
	return 0;
}
