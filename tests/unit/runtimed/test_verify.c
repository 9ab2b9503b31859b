/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/verify.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define NAME "jaco.local/shop/web:0123"

static const char config[] = "{\"rootfs\": {}}";
static char id[sizeof("sha256:") + 64], config_name[80], blob_name[80];

static void add(struct jaco_buf *tar, char type, const char *name, const char *link,
		const char *content)
{
	static const char zeros[JACO_TAR_BLOCK];
	struct jaco_tar_head head = jaco_tar_head(type, 0600, 7, 7, strlen(content), 1);

	memcpy(head.name, name, strlen(name));
	memcpy(head.link, link, strlen(link));
	jaco_tar_seal(&head);
	jaco_buf_add(tar, &head, sizeof(head));
	jaco_buf_add_str(tar, content);
	jaco_buf_add(tar, zeros, -strlen(content) % JACO_TAR_BLOCK);
}

static void add_end(struct jaco_buf *tar)
{
	static const char zeros[2 * JACO_TAR_BLOCK];

	jaco_buf_add(tar, zeros, sizeof(zeros));
}

/* 0 and what the engine gets, or the code of the error; the same for pieces of every size. */
static enum jaco_code pass(const struct jaco_buf *tar, struct jaco_buf *out)
{
	static const size_t parts[] = {1, 511, 513, 1u << 20};
	enum jaco_code code = JACO_OK;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(parts); i++) {
		struct jaco_err err = JACO_ERR_INIT;
		struct verify verify;
		int rc = 0;

		jaco_buf_reset(out);
		verify_begin(&verify, NAME, id);
		for (size_t at = 0; at < tar->n && rc == 0; at += parts[i])
			rc = verify_feed(&verify, tar->data + at, JACO_MIN(parts[i], tar->n - at),
					 out, &err);
		if (rc == 0)
			(void)verify_end(&verify, out, &err);
		verify_fini(&verify);
		JT_TRUE(i == 0 || code == err.code);
		code = err.code;
	}
	return code;
}

static enum jaco_code pass_index(const char *file, const char *name, const char *index)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;

	add(&tar, '0', name, "", config);
	add(&tar, '0', file, "", index);
	add_end(&tar);
	return pass(&tar, &out);
}

/* @text with @with for its %s. */
static const char *format(const char *text, const char *with)
{
	static char out[1000];
	const char *at = strstr(text, "%s");

	(void)jaco_str_format(out, sizeof(out), "%.*s%s%s", (int)(at - text), text, with, at + 2);
	return out;
}

static void prepare(void)
{
	char hex[JACO_SHA256_TEXT_BYTES];

	jaco_sha256_text(config, strlen(config), hex);
	(void)jaco_str_format(id, sizeof(id), "sha256:%s", hex);
	(void)jaco_str_format(config_name, sizeof(config_name), "%s.json", hex);
	(void)jaco_str_format(blob_name, sizeof(blob_name), "blobs/sha256/%s", hex);
}

JT_CASE(archives_saved_by_engines_are_accepted)
{
	prepare();
	JT_EQ(pass_index("manifest.json", config_name,
			 format("[{\"Config\": \"%s\"}]", config_name)),
	      JACO_OK);
	JT_EQ(pass_index("manifest.json", blob_name,
			 format("[{\"Config\": \"%s\", \"RepoTags\": null}]", blob_name)),
	      JACO_OK);
	JT_EQ(pass_index("manifest.json", blob_name,
			 format("[{\"Config\": \"%s\", \"RepoTags\": [\"" NAME "\"]}]", blob_name)),
	      JACO_OK);
	JT_EQ(pass_index("index.json", blob_name,
			 format("{\"manifests\": [{\"digest\": \"%s\"}]}", id)),
	      JACO_OK);
}

JT_CASE(archive_with_other_tags_is_rejected)
{
	static const char *const entries[] = {
		"[{\"RepoTags\": [\"nginx:latest\"], \"Config\": \"%s\"}]",
		"[{\"RepoTags\": [\"" NAME "\", \"nginx:latest\"], \"Config\": \"%s\"}]",
		"[{\"repotags\": [\"nginx:latest\"], \"Config\": \"%s\"}]",
		"[{\"RepoTag\\u017f\": [\"nginx:latest\"], \"Config\": \"%s\"}]",
	};

	prepare();
	for (size_t i = 0; i < JACO_ARRAY_SIZE(entries); i++)
		JT_EQ(pass_index("manifest.json", config_name, format(entries[i], config_name)),
		      JACO_PERMISSION_DENIED);
	JT_EQ(pass_index("index.json", blob_name,
			 format("{\"manifests\": [{\"digest\": \"%s\", \"annotations\": "
				"{\"io.containerd.image.name\": "
				"\"docker.io/library/nginx:latest\"}}]}",
				id)),
	      JACO_PERMISSION_DENIED);
}

JT_CASE(archive_of_another_image_is_rejected)
{
	char other[80];

	prepare();
	JT_EQ(pass_index("manifest.json", config_name, "[]"), JACO_VALIDATION_FAILED);
	JT_EQ(pass_index("manifest.json", config_name, "[{\"Config\": \"x.json\"}]"),
	      JACO_VALIDATION_FAILED);
	JT_EQ(pass_index("manifest.json", config_name, "no JSON"), JACO_VALIDATION_FAILED);
	/* it is named, and its content is missing or another */
	JT_EQ(pass_index("manifest.json", "oci-layout",
			 format("[{\"Config\": \"%s\"}]", config_name)),
	      JACO_VALIDATION_FAILED);
	(void)jaco_str_copy(other, sizeof(other), config_name);
	other[0] = other[0] == 'a' ? 'b' : 'a';
	JT_EQ(pass_index("manifest.json", other, format("[{\"Config\": \"%s\"}]", config_name)),
	      JACO_VALIDATION_FAILED);
}

JT_CASE(the_engine_gets_only_files_that_it_reads)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	const char *index;

	prepare();
	index = format("[{\"Config\": \"%s\"}]", config_name);
	add(&tar, '0', "repositories", "", "{\"nginx\": {\"latest\": \"0\"}}");
	add(&tar, '2', "manifest.json", "other.json", "");
	add(&tar, '1', "manifest.json", "other.json", "");
	add(&tar, '0', "./manifest.json", "", "[{\"RepoTags\": [\"nginx:latest\"]}]");
	add(&tar, 'x', "pax", "", "22 path=manifest.json\n");
	add(&tar, '5', "blobs/", "", "");
	add(&tar, '0', config_name, "", config);
	add(&tar, '0', "manifest.json", "", index);
	add_end(&tar);
	add(&tar, '0', "manifest.json", "", "[{\"RepoTags\": [\"nginx:latest\"]}]");
	JT_EQ(pass(&tar, &out), JACO_OK);
	JT_TRUE(!memmem(out.data, out.n, "nginx", 5) && !memmem(out.data, out.n, "other", 5) &&
		!memmem(out.data, out.n, "path=", 5));
	JT_EQ(out.n, (2 + 2 + 2) * JACO_TAR_BLOCK);
}

JT_CASE(truncated_archive_is_rejected)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;

	prepare();
	add(&tar, '0', config_name, "", config);
	add(&tar, '0', "manifest.json", "", format("[{\"Config\": \"%s\"}]", config_name));
	JT_EQ(pass(&tar, &out), JACO_VALIDATION_FAILED);
	jaco_buf_add_str(&tar, "not a header");
	for (size_t i = 0; i < JACO_TAR_BLOCK; i++)
		jaco_buf_add_char(&tar, 'x');
	JT_EQ(pass(&tar, &out), JACO_VALIDATION_FAILED);
}

JT_MAIN(JT_RUN(archives_saved_by_engines_are_accepted), JT_RUN(archive_with_other_tags_is_rejected),
	JT_RUN(archive_of_another_image_is_rejected),
	JT_RUN(the_engine_gets_only_files_that_it_reads), JT_RUN(truncated_archive_is_rejected))
