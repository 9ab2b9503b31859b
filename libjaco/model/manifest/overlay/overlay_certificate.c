/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay_certificate.c - reads the certificates that a service of jaco.yaml mounts. */
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/overlay/overlay.h"
#include "libjaco/model/name.h"

struct certificate_form {
	struct jaco_file file;
	struct jaco_opt_i64 mode;
};

static void certificate_fill_domain(struct jaco_read *read, const struct jaco_yaml_node *node,
				    void *out)
{
	struct certificate_form *form = out;
	const char *text = NULL;
	struct jaco_err err;
	char *folded;

	if (!jaco_read_text(read, node, &text) || !text)
		return;
	folded = jaco_arena_strdup(read->arena, text);
	jaco_name_fold_domain(folded);
	form->file.domain = folded;
	if (jaco_name_check_domain(folded, true, &err) < 0)
		jaco_read_error(read, node->pos, NULL, "%s", err.text);
}

#define F(member) offsetof(struct certificate_form, member)

static const struct jaco_key_row certificate_rows[] = {
	{"domain", JACO_HONOURED, certificate_fill_domain},
	{"gid", JACO_HONOURED, jaco_compose_fill_owner, F(file.gid)},
	{"mode", JACO_HONOURED, jaco_compose_fill_mode, F(mode)},
	{"target", JACO_HONOURED, jaco_fill_text, F(file.target)},
	{"uid", JACO_HONOURED, jaco_compose_fill_owner, F(file.uid)},
	{NULL},
};

static bool certificate_read(struct jaco_read *read, const struct jaco_yaml_node *node,
			     struct jaco_file *out)
{
	struct certificate_form form = {.file = {.is_secret = true, .pos = node->pos}};

	if (!jaco_read_is_map(read, node))
		return false;
	jaco_read_rows(read, node, certificate_rows, &form, "a certificate");
	if (!form.file.domain)
		return jaco_read_error(read, node->pos, "add domain: mail.example.com",
				       "a certificate needs a domain");
	if (!form.file.target || *form.file.target != '/')
		return jaco_read_error(read, node->pos, "write target: /run/tls",
				       "a certificate needs an absolute directory as its target");
	*out = form.file;
	out->mode = form.mode.is_set ? (uint32_t)form.mode.value : 0444;
	return true;
}

void jaco_overlay_fill_certificates(struct jaco_read *read, const struct jaco_yaml_node *node,
				    void *out)
{
	struct overlay_service *service = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node) ||
	    !jaco_compose_check_count(read, node, JACO_CERTIFICATES_MAX, "certificates"))
		return;
	service->certificates =
		jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*service->certificates));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		service->n_certificates += certificate_read(
			read, entry->value, &service->certificates[service->n_certificates]);
}
