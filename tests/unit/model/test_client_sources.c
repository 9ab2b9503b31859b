/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/sources.h"

#include "tests/lib/test.h"

#define SENT   "jaco.local/d/file/0123456789abcdef:0123456789abcdef01234567"
#define BINARY "\xff\xd8"

/* A project on a laptop, whose service mounts one file at /app/NAME. */
struct project {
	struct jaco_arena *arena;
	const char *name, *options;
	const char *content; /* NULL: the file is missing */
	enum jaco_holders holders;
	const struct jaco_manifest *deployed;
	const char *said; /* the first finding */
};

static int project_read(void *ctx, const char *path, struct jaco_arena *arena,
			struct jaco_document *out, struct jaco_err *err)
{
	const struct project *project = ctx;
	const char *text = jaco_str_ends(path, project->name) ? project->content : NULL;

	if (jaco_str_eq(path, "jaco.yaml"))
		text = "deployment: d\n";
	if (jaco_str_eq(path, "compose.yaml"))
		text = jaco_arena_printf(arena,
					 "services: {a: {image: x, volumes: ['./%s:/app/%s%s']}}\n",
					 project->name, project->name, project->options ?: "");
	if (!text)
		return jaco_err_set(err, JACO_UNAVAILABLE, "no such file");
	*out = (struct jaco_document){path, text, strlen(text)};
	return 0;
}

static int project_look(void *ctx, const char *path, struct jaco_file_info *out_info)
{
	const struct project *project = ctx;

	if (!project->content || !jaco_str_ends(path, project->name))
		return -1;
	*out_info = (struct jaco_file_info){.bytes = strlen(project->content), .mode = 0644};
	return 1;
}

static int project_pack(void *ctx, const struct jaco_parcel *parcel, struct jaco_packed *out,
			struct jaco_err *err)
{
	*out = ((struct project *)ctx)->content ? (struct jaco_packed){.image = SENT}
						: (struct jaco_packed){.obstacle = "it is missing"};
	return 0;
}

static const struct jaco_manifest *project_deployed(void *ctx, const char *deployment)
{
	return ((struct project *)ctx)->deployed;
}

static enum jaco_holders project_find_holders(void *ctx, const char *path)
{
	return ((struct project *)ctx)->holders;
}

static struct jaco_use project_get_use(const struct project *project)
{
	return jaco_sources_get(project->deployed,
				project->deployed ? project->deployed->services : NULL,
				jaco_arena_printf(project->arena, "/app/%s", project->name));
}

static enum jaco_mounted project_mounted(void *ctx, const char *deployment, const char *service,
					 const char *target)
{
	struct jaco_use use = project_get_use(ctx);

	return use.kind == JACO_USE_COPY ? JACO_MOUNTED_COPY
	       : use.mount               ? JACO_MOUNTED_PATH
					 : JACO_MOUNTED_NOTHING;
}

/* Returns what the container gets, or the remedy of a refusal. */
static const char *project_apply(struct project *project, const char *content,
				 enum jaco_holders holders)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(project->arena);
	struct jaco_manifest_options options = {.jaco_path = "jaco.yaml",
						.cwd = "/home/ann",
						.is_remote = true,
						.read = project_read,
						.look = project_look,
						.pack = project_pack,
						.deployed = project_deployed,
						.mounted = project_mounted,
						.find_holders = project_find_holders,
						.read_ctx = project};
	struct jaco_resolved resolved = {.manifest = NULL};
	struct jaco_use use;
	int rc;

	project->content = content;
	project->holders = holders;
	rc = jaco_manifest_resolve(&options, &findings, &resolved, &JACO_ERR_INIT);
	project->said = findings.n ? findings.items[0].message : "";
	if (rc < 0)
		return findings.n ? findings.items[0].remedy : "an error";
	project->deployed = resolved.manifest;
	use = project_get_use(project);
	if (use.kind == JACO_USE_COPY)
		return use.mount ? "read-only" : "copy";
	if (use.path)
		return use.path->type == JACO_PATH_FILE ? "created" : "required";
	return use.mount ? "path" : "nothing";
}

#define APPLIES(content, holders, expected)                                                        \
	assert_string_equal(project_apply(&project, content, JACO_HOLDERS_##holders), expected)

JT_CASE(missing_file_is_refused_if_it_is_read_and_else_not_mounted)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	for (int is_read_only = 0; is_read_only < 2; is_read_only++) {
		struct project project = {&arena, "app.yml", is_read_only ? ":ro" : ""};

		APPLIES(NULL, NONE, is_read_only ? "create it, or remove the mount" : "nothing");
		assert_string_equal(project.said,
				    is_read_only
					    ? "./app.yml does not exist, so a would start "
					      "without its settings"
					    : "./app.yml does not exist, so it is not mounted");
		APPLIES("title: shop", NONE, "copy");
		APPLIES(NULL, NONE, "get the file from whoever applied last, or remove the mount");
		assert_string_equal(project.said,
				    "./app.yml is missing here, so the service would lose it");
	}
}

JT_CASE(missing_source_stays_mounted_if_it_may_be_data)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct project project = {&arena, "app.yml"};

	APPLIES(NULL, SOME, "path");
	APPLIES(NULL, NONE, "path"); /* an unchanged project restarts nothing */
	project = (struct project){&arena, "example.com"};
	APPLIES(NULL, NONE, "path");
	project = (struct project){&arena, ".config"};
	APPLIES(NULL, NONE, "path");
	project = (struct project){&arena, "app.sqlite"};
	APPLIES(NULL, NONE, "created");
	JT_TRUE(strstr(project.said, "starts empty"));
	APPLIES(BINARY, NONE, "created");
}

JT_CASE(deployed_path_is_replaced_only_if_no_node_has_the_file)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct project project = {&arena, "app.yml"};

	APPLIES(NULL, UNASKED, "path"); /* as an earlier version applied it */
	APPLIES("title: shop", SOME, "path");
	JT_TRUE(jaco_str_starts(project.said, "./app.yml is not sent"));
	APPLIES("title: shop", UNKNOWN, "path");
	APPLIES("title: shop", NONE, "copy");
	project = (struct project){&arena, "state.json"};
	APPLIES("", NONE, "created");
	APPLIES("{}", NONE, "created");
}

JT_CASE(binary_file_is_sent_read_only_unless_it_may_be_data)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct project project = {&arena, "logo.png"};

	APPLIES(BINARY, NONE, "read-only");
	APPLIES(BINARY, SOME, "read-only");
	APPLIES(NULL, NONE, "get the file from whoever applied last, or remove the mount");
	project = (struct project){&arena, "store.bin"};
	APPLIES(BINARY, SOME, "required");
	APPLIES(BINARY, NONE, "read-only");
	project = (struct project){&arena, "app.db"};
	APPLIES(BINARY, NONE, "required");
}

JT_MAIN(JT_RUN(missing_file_is_refused_if_it_is_read_and_else_not_mounted),
	JT_RUN(missing_source_stays_mounted_if_it_may_be_data),
	JT_RUN(deployed_path_is_replaced_only_if_no_node_has_the_file),
	JT_RUN(binary_file_is_sent_read_only_unless_it_may_be_data))
