/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/host/accept_ra.h"

#include <fcntl.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/uplink.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

/* The sysctl key uses slashes because an interface name such as eth0.5 contains a dot. */
static int accept_ra_set(const char *iface, struct jaco_err *err)
{
	char line[96], path[96];
	jaco_auto(jaco_fd) int fd = -1;

	(void)jaco_str_format(line, sizeof(line), "net/ipv6/conf/%s/accept_ra = 2\n", iface);
	(void)jaco_str_format(path, sizeof(path), "/etc/sysctl.d/60-jaco-%s.conf", iface);
	if (jaco_fs_replace(path, line, strlen(line), 0644, err) < 0)
		return -(int)err->code;
	(void)jaco_str_format(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/accept_ra", iface);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	return fd < 0 || jaco_fd_write(fd, "2", 1, -1) < 0 ? jaco_err_errno(err, "%s", path) : 0;
}

int accept_ra_keep(struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_uplink uplink;

	jaco_uplink_read(&arena, &uplink);
	for (size_t i = 0; i < uplink.n; i++)
		if (uplink.routes[i].is_at_risk && accept_ra_set(uplink.routes[i].iface, err) < 0)
			return -(int)err->code;
	return 0;
}
