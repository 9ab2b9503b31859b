/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/host/trial_kernel.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

int trial_kernel_ask(int family, const struct nlmsghdr *request)
{
	const struct sockaddr_nl kernel = {.nl_family = AF_NETLINK};
	jaco_auto(jaco_fd) int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, family);
	struct {
		struct nlmsghdr head;
		struct nlmsgerr error;
		char rest[8192];
	} reply;
	ssize_t n;

	if (fd < 0 || sendto(fd, request, request->nlmsg_len, 0, (const struct sockaddr *)&kernel,
			     sizeof(kernel)) < 0)
		return -errno;
	n = recv(fd, &reply, sizeof(reply), 0);
	if (n < 0)
		return -errno;
	return n >= (ssize_t)(sizeof(reply.head) + sizeof(int)) &&
			       reply.head.nlmsg_type == NLMSG_ERROR
		       ? reply.error.error
		       : 0;
}

/* A container's device rules refuse the file with EPERM. */
static int trial_kernel_add_tun(void)
{
	jaco_auto(jaco_fd) int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
	struct ifreq request = {.ifr_flags = IFF_TUN};

	if (fd >= 0 && ioctl(fd, TUNSETIFF, &request) == 0)
		return 0;
	return errno == EPERM ? -EACCES : -errno;
}

static int trial_kernel_add_link(const char *kind)
{
	struct {
		struct nlmsghdr head;
		struct ifinfomsg link;
		struct nlattr info, attr;
		char kind[16];
	} request = {
		.head = {.nlmsg_len = sizeof(request),
			 .nlmsg_type = RTM_NEWLINK,
			 .nlmsg_flags = NLM_F_REQUEST | NLM_F_CREATE | NLM_F_ACK},
		.info = {.nla_len = 2 * NLA_HDRLEN + sizeof(request.kind),
			 .nla_type = IFLA_LINKINFO},
		.attr = {.nla_len = NLA_HDRLEN + sizeof(request.kind), .nla_type = IFLA_INFO_KIND}};

	(void)jaco_str_copy(request.kind, sizeof(request.kind), kind);
	return trial_kernel_ask(NETLINK_ROUTE, &request.head);
}

int trial_kernel_link(const char *kind)
{
	pid_t pid = fork();
	int status;

	if (pid == 0)
		_exit(unshare(CLONE_NEWNET) < 0  ? EPERM
		      : jaco_str_eq(kind, "tun") ? -trial_kernel_add_tun()
						 : -trial_kernel_add_link(kind));
	if (pid < 0 || waitpid(pid, &status, 0) != pid || !WIFEXITED(status))
		return -EPERM;
	return -WEXITSTATUS(status);
}
