/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/documents.h"

#include <string.h>

#include "cli/dashboard/amend.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/print.h"

#define ANSWER_MS 10000

struct documents {
	struct jaco_httpd_call *http;
	struct jaco_pending *pending; /* NULL once the reply has arrived */
	char fields[1024];
};

static void documents_on_disconnect(struct jaco_httpd_call *http, void *ctx)
{
	struct documents *documents = ctx;

	jaco_client_cancel(documents->pending);
	jaco_free(documents);
}

static void documents_on_record(void *ctx, const void *out, const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct documents *documents = ctx;
	const struct wire_got *got = out;
	struct wire_revision revision;
	struct jaco_err ignored = JACO_ERR_INIT;
	json_t *json;

	documents->pending = NULL;
	if (err || !got->entry ||
	    jaco_unpack(&wire_revision_desc, got->entry->value.data, got->entry->value.n, &arena,
			&revision, &ignored) < 0) {
		jaco_httpd_reply(documents->http, 404, documents->fields, NULL, 0);
		return;
	}
	json = jaco_json_from_msg(&wire_revision_desc, &revision);
	jaco_json_print_compact(&text, json);
	json_decref(json);
	jaco_httpd_reply(documents->http, 200, documents->fields, text.data, text.n);
}

void documents_send(struct cli *cli, struct jaco_httpd_call *http, const char *fields)
{
	const char *name = jaco_httpd_query(http);
	char key[JACO_DEPLOYMENT_MAX + 64];
	struct wire_get req = {.key = key};
	struct documents *documents;

	if (strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_./") != strlen(name) ||
	    !jaco_str_format(key, sizeof(key), "/revision/%s", name)) {
		jaco_httpd_reply(http, 400, fields, NULL, 0);
		return;
	}
	documents = jaco_alloc(sizeof(*documents));
	documents->http = http;
	(void)jaco_str_copy(documents->fields, sizeof(documents->fields), fields);
	jaco_httpd_on_gone(http, documents_on_disconnect, documents);
	documents->pending = jaco_client_call(&cli->client, &wire_raftd_kv_get, &req, ANSWER_MS,
					      documents_on_record, documents);
}

void documents_amend(struct jaco_httpd_call *http, const char *fields)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	size_t n;
	const char *body = jaco_httpd_body(http, &n), *text = "", *addition = "";
	json_auto_t *request = json_loadb(body, n, 0, NULL);

	(void)json_unpack(request, "{s:s, s:s}", "text", &text, "addition", &addition);
	if (amend_document(text, addition, &out, &err) < 0)
		jaco_httpd_reply(http, 400, fields, err.text, strlen(err.text));
	else
		jaco_httpd_reply(http, 200, fields, out.data, out.n);
}
