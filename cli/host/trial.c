/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/host/trial.h"

#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <linux/if_tun.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sched.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/stream/tar.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"

#define ANSWER_MAX (1u << 20)
#define LOADER_MAX (16u << 20)

struct trial_request {
	const char *method, *path;
	const char *type; /* of @body; NULL: there is none */
	const void *body;
	size_t n;
};

static bool trial_engine_send(int fd, const char *data, size_t n)
{
	for (ssize_t sent; n > 0; data += sent, n -= (size_t)sent) {
		sent = send(fd, data, n, MSG_NOSIGNAL);
		if (sent < 0)
			return false;
	}
	return true;
}

/* @out_json is the first value of the answer, if it has one and @out_json is not NULL.  Errors:
 * UNAVAILABLE - no answer; DOCKER_ERROR - the engine's message. */
static int trial_engine_call(const char *socket_path, const struct trial_request *request,
			     json_t **out_json, struct jaco_err *err)
{
	const struct timeval patience = {.tv_sec = 30};
	jaco_auto(jaco_buf) struct jaco_buf head = JACO_BUF_INIT, text = JACO_BUF_BOUND(ANSWER_MAX);
	jaco_auto(jaco_fd) int fd = -1;
	const char *status, *body, *message;
	struct jaco_addr addr;
	char chunk[4096];
	json_auto_t *json = NULL;
	bool pending;
	ssize_t n;

	jaco_buf_printf(&head, "%s %s HTTP/1.0\r\nHost: engine\r\n", request->method,
			request->path);
	if (request->type)
		jaco_buf_printf(&head, "Content-Type: %s\r\n", request->type);
	jaco_buf_printf(&head, "Content-Length: %zu\r\n\r\n", request->n);
	if (jaco_addr_unix(&addr, socket_path, NULL) >= 0 &&
	    (fd = jaco_sock_connect(&addr, &pending, NULL)) >= 0 &&
	    jaco_fd_set_nonblock(fd, false, NULL) >= 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) == 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) == 0 &&
	    trial_engine_send(fd, head.data, head.n) &&
	    trial_engine_send(fd, request->body, request->n))
		while (!text.overflow && (n = read(fd, chunk, sizeof(chunk))) > 0)
			jaco_buf_add(&text, chunk, (size_t)n);
	status = strchr(jaco_buf_str(&text), ' ');
	body = strstr(jaco_buf_str(&text), "\r\n\r\n");
	if (!status || !body)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the engine did not answer");
	json = json_loads(body, JSON_DISABLE_EOF_CHECK, NULL);
	message = json_string_value(json_object_get(json, "message"));
	if (status[1] != '2')
		return jaco_err_set(err, JACO_DOCKER_ERROR, "%.300s",
				    message ? message : "no reason given");
	if (out_json)
		*out_json = json_incref(json);
	return 0;
}

json_t *trial_engine_get(const char *socket_path, const char *path)
{
	json_t *json = NULL;

	(void)trial_engine_call(socket_path, &(struct trial_request){"GET", path}, &json, NULL);
	return json;
}

/* --- the container --- */

static int trial_engine_on_library(struct dl_phdr_info *info, size_t size, void *ctx)
{
	if (info->dlpi_addr && info->dlpi_addr == getauxval(AT_BASE))
		*(const char **)ctx = info->dlpi_name;
	return 0;
}

static int trial_engine_append(void *ctx, const void *data, size_t n, struct jaco_err *err)
{
	jaco_buf_add(ctx, data, n);
	return 0;
}

/* The loader is a program that needs no library. */
static int trial_engine_import(const char *socket_path, const char *name, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf loader = JACO_BUF_INIT, tar = JACO_BUF_INIT;
	struct tar_entry entry = {.kind = TAR_FILE, .path = "ld.so", .mode = 0755};
	const char *file = NULL;
	char path[128];

	(void)dl_iterate_phdr(trial_engine_on_library, &file);
	if (!file)
		return jaco_err_set(err, JACO_UNAVAILABLE, "this jaco is linked statically");
	if (jaco_fs_read(file, LOADER_MAX, &loader, err) < 0)
		return jaco_err_pass(err);
	entry.size = loader.n;
	if (tar_put(trial_engine_append, &tar, &entry, err) < 0 ||
	    trial_engine_append(&tar, loader.data, loader.n, err) < 0 ||
	    tar_pad(trial_engine_append, &tar, loader.n, err) < 0 ||
	    tar_finish(trial_engine_append, &tar, err) < 0)
		return jaco_err_pass(err);
	(void)jaco_str_format(path, sizeof(path), "/images/create?fromSrc=-&repo=%s", name);
	return trial_engine_call(
		socket_path,
		&(struct trial_request){"POST", path, "application/x-tar", tar.data, tar.n}, NULL,
		err);
}

static int trial_engine_create(const char *socket_path, const char *name, struct jaco_err *err)
{
	char path[128], body[256];

	(void)jaco_str_format(path, sizeof(path), "/containers/create?name=%s", name);
	(void)jaco_str_format(body, sizeof(body),
			      "{\"Image\":\"%s\",\"Cmd\":[\"/ld.so\",\"--version\"],"
			      "\"HostConfig\":{\"NetworkMode\":\"none\"}}",
			      name);
	return trial_engine_call(
		socket_path,
		&(struct trial_request){"POST", path, "application/json", body, strlen(body)}, NULL,
		err);
}

static int trial_engine_start(const char *socket_path, const char *name, struct jaco_err *err)
{
	json_auto_t *result = NULL;
	json_int_t status;
	char path[128];

	(void)jaco_str_format(path, sizeof(path), "/containers/%s/start", name);
	if (trial_engine_call(socket_path, &(struct trial_request){"POST", path}, NULL, err) < 0)
		return jaco_err_pass(err);
	(void)jaco_str_format(path, sizeof(path), "/containers/%s/wait", name);
	if (trial_engine_call(socket_path, &(struct trial_request){"POST", path}, &result, err) < 0)
		return jaco_err_pass(err);
	status = json_integer_value(json_object_get(result, "StatusCode"));
	return status == 0 ? 0
			   : jaco_err_set(err, JACO_INTERNAL, "it exited with status %lld",
					  (long long)status);
}

static void trial_engine_remove(const char *socket_path, const char *kind, const char *name)
{
	char path[128];

	(void)jaco_str_format(path, sizeof(path), "/%s/%s?force=1", kind, name);
	(void)trial_engine_call(socket_path, &(struct trial_request){"DELETE", path}, NULL, NULL);
}

int trial_engine_run(const char *socket_path, struct jaco_err *err)
{
	char hex[13], name[32];
	int rc;

	jaco_random_hex(hex, 6);
	(void)jaco_str_format(name, sizeof(name), "jaco-doctor-%s", hex);
	if (trial_engine_import(socket_path, name, err) < 0 ||
	    trial_engine_create(socket_path, name, err) < 0) {
		err->code = JACO_UNAVAILABLE; /* a policy may refuse just this image */
		rc = -JACO_UNAVAILABLE;
	} else {
		rc = trial_engine_start(socket_path, name, err);
	}
	trial_engine_remove(socket_path, "containers", name);
	trial_engine_remove(socket_path, "images", name);
	return rc;
}

/* --- the kernel --- */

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
