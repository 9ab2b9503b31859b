/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/writer.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"

/* A parent, such as .:/app for ./data, counts only in the own deployment: others mount /srv to
 * monitor it or to back it up. */
enum jaco_writer jaco_writer_decide(const struct jaco_service *service, bool is_own,
				    const char *data)
{
	enum jaco_writer verdict = !service && is_own ? JACO_WRITER_MAYBE : JACO_WRITER_NO;

	for (size_t i = 0; service && i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		bool is_bind = mount->type == JACO_MOUNT_BIND;
		bool is_inside = is_bind ? jaco_path_is_below(mount->source, data)
					 : jaco_str_eq(mount->engine_name, data);

		if (!mount->read_only &&
		    (is_inside || (is_bind && is_own && jaco_path_is_below(data, mount->source))))
			return JACO_WRITER_YES;
		if (is_bind && is_inside)
			verdict = JACO_WRITER_READS;
	}
	return verdict;
}
