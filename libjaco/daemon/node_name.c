/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/node_name.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/name.h"

#define NAME_FILE "node_name"
#define ANNOUNCED "raftd/" NAME_FILE

static bool node_name_read(const char *dir, const char *file, char out[static JACO_HOST_MAX + 1])
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char path[PATH_MAX];

	return jaco_str_format(path, sizeof(path), "%s/%s", dir, file) &&
	       jaco_fs_read(path, JACO_HOST_MAX, &text, &JACO_ERR_INIT) >= 0 &&
	       jaco_name_check_host(jaco_buf_str(&text), NULL) == 0 &&
	       jaco_str_copy(out, JACO_HOST_MAX + 1, jaco_buf_str(&text));
}

int jaco_node_name_write(const char *dir, const char *name, struct jaco_err *err)
{
	char path[PATH_MAX], stored[JACO_HOST_MAX + 1];

	if (node_name_read(dir, NAME_FILE, stored) && jaco_str_eq(stored, name))
		return 0;
	(void)jaco_str_format(path, sizeof(path), "%s/" NAME_FILE, dir);
	return jaco_fs_replace(path, name, strlen(name), 0644, err);
}

void jaco_node_name_choose(struct jaco_daemon *daemon)
{
	bool follows_raftd = !*daemon->standalone && !jaco_str_eq(daemon->spec->name, "raftd");

	if (follows_raftd && (node_name_read(daemon->run_dir, ANNOUNCED, daemon->host) ||
			      node_name_read(daemon->state_dir, NAME_FILE, daemon->host)))
		return;
	if (*daemon->config.node_name)
		(void)jaco_str_copy(daemon->host, sizeof(daemon->host), daemon->config.node_name);
	else
		(void)gethostname(daemon->host, sizeof(daemon->host) - 1);
	daemon->host[strcspn(daemon->host, ".")] = '\0';
}

bool jaco_node_name_confirm(const struct jaco_daemon *daemon)
{
	struct jaco_err err = JACO_ERR_INIT;
	char name[JACO_HOST_MAX + 1];

	if (!node_name_read(daemon->run_dir, ANNOUNCED, name))
		return true;
	if (jaco_node_name_write(daemon->state_dir, name, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot save the name of this node", &err);
	return jaco_str_eq(name, daemon->host);
}
