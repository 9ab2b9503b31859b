/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/data/edits.h"

#include "libjaco/base/buf.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"

void jaco_edits_name(const struct jaco_service *service, const struct jaco_file *file,
		     char out[static JACO_EDITS_NAME_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf all = JACO_BUF_INIT;
	char digest[JACO_SHA256_TEXT_BYTES];

	if (file->source)
		jaco_buf_printf(&all, "%s\n", file->source);
	else
		jaco_buf_printf(&all, "%s:%s\n", service->copy_of ?: service->name, file->target);
	jaco_buf_add(&all, file->content, file->content_bytes);
	jaco_sha256_text(all.data, all.n, digest);
	(void)jaco_str_format(out, JACO_EDITS_NAME_BYTES, "%.32s", digest);
}
