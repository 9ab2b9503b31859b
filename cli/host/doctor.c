/* SPDX-License-Identifier: Apache-2.0
 *
 * doctor.c - jaco doctor: would JACO work on this machine, and if not, what to do.
 *
 * It leaves nothing changed, except with --fix.  Every check is a function that fills one row. */
#include <errno.h>
#include <fcntl.h>
#include <linux/genetlink.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nf_tables.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/connect/target.h"
#include "cli/host/firewall.h"
#include "cli/host/forwarding.h"
#include "cli/host/trial.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/config.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/uplink.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/interface.h"
#include "libjaco/io/proc.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/cidr.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/report/report.h"

#define RUNTIMED_USER "jaco-runtimed"
#define IMAGED_USER   "jaco-imaged"

static const struct out_column doctor_columns[] = {
	{"CHECK", "check"},   {"RESULT", "result"}, {"FOUND", "message"},
	{"REMEDY", "remedy"}, {NULL, NULL},
};

struct doctor {
	struct cli *cli;
	struct jaco_config config;
	const char *engine; /* socket of the one that answers; NULL: none */
	const char *engine_root; /* its data directory; NULL: unknown */
	bool has_containers;     /* that are running */
	bool needs_forwarding;   /* the engine does not enable it */
	bool is_supervised; /* the daemons run below --root, without the bounds of their units */
};

static struct wire_doctor_row row(const char *result, const char *message, const char *remedy)
{
	return (struct wire_doctor_row){.result = result, .message = message, .remedy = remedy};
}

static struct wire_doctor_row check_nftables(struct doctor *doctor)
{
	const struct {
		struct nlmsghdr head;
		struct nfgenmsg nfg;
	} ask = {.head = {.nlmsg_len = sizeof(ask),
			  .nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN,
			  .nlmsg_flags = NLM_F_REQUEST},
		 .nfg = {.nfgen_family = AF_UNSPEC, .version = NFNETLINK_V0}};
	int rc = trial_kernel_ask(NETLINK_NETFILTER, &ask.head);
	const char *refusal = rc == 0 ? firewall_try_table(&doctor->cli->arena) : NULL;

	if (refusal && *refusal)
		return row("failed",
			   jaco_arena_printf(&doctor->cli->arena,
					     "the kernel refuses JACO's nftables rules: %s",
					     refusal),
			   "if the kernel was updated, reboot; otherwise install its modules for "
			   "nftables, with conntrack and NAT");
	if (refusal)
		return row("ok", "the kernel accepts JACO's nftables rules", NULL);
	if (rc == -EPERM)
		return row("warning", "nftables: no permission to query it", "run as root");
	return rc == 0 ? row("ok", "the kernel has nftables", NULL)
		       : row("failed", "the kernel has no nftables",
			     "run modprobe nf_tables, or install a kernel that has nftables");
}

static bool doctor_can_run_wireguard_go(void)
{
	jaco_auto(jaco_buf) struct jaco_buf output = JACO_BUF_BOUND(4096);
	const char *const argv[] = {"wireguard-go", "--version", NULL};
	const struct jaco_proc_options options = {.argv = argv, .out_fd = -1};
	int rc = trial_kernel_link("tun");

	return (rc == 0 || (rc == -EPERM && access("/dev/net/tun", R_OK | W_OK) == 0)) &&
	       jaco_proc_run(&options, &output, NULL) == 0;
}

static struct wire_doctor_row check_wireguard(struct doctor *doctor)
{
	const struct {
		struct nlmsghdr head;
		struct genlmsghdr genl;
		struct nlattr attr;
		char name[NLA_ALIGN(sizeof("wireguard"))];
	} ask = {.head = {.nlmsg_len = sizeof(ask),
			  .nlmsg_type = GENL_ID_CTRL,
			  .nlmsg_flags = NLM_F_REQUEST},
		 .genl = {.cmd = CTRL_CMD_GETFAMILY, .version = 1},
		 .attr = {.nla_len = NLA_HDRLEN + sizeof("wireguard"),
			  .nla_type = CTRL_ATTR_FAMILY_NAME},
		 .name = "wireguard"};
	int rc = trial_kernel_link("wireguard");

	if (rc == 0 || (rc == -EPERM && trial_kernel_ask(NETLINK_GENERIC, &ask.head) == 0))
		return row("ok", "the kernel has WireGuard", NULL);
	if (doctor_can_run_wireguard_go())
		return row("ok", "userspace WireGuard: TUN and wireguard-go", NULL);
	return row("warning",
		   "no WireGuard: one node works, but several nodes cannot reach each other",
		   "modprobe wireguard, or apt-get install wireguard-go if the kernel has none");
}

static struct wire_doctor_row check_bridge(struct doctor *doctor)
{
	static const char *const kinds[] = {"bridge", "veth"};
	struct jaco_arena *arena = &doctor->cli->arena;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(kinds); i++) {
		int rc = trial_kernel_link(kinds[i]);

		if (rc == -EPERM)
			return row("warning", "no permission to create a test bridge",
				   "run as root; in a container, allow nesting");
		if (rc < 0)
			return row("failed",
				   jaco_arena_printf(arena, "cannot create a %s interface: %s",
						     kinds[i], strerror(-rc)),
				   jaco_arena_printf(
					   arena, "modprobe %s; if the kernel was updated, reboot",
					   kinds[i]));
	}
	return row("ok", "the kernel has bridges", NULL);
}

static struct wire_doctor_row check_cgroups(struct doctor *doctor)
{
	if (jaco_fs_exists("/sys/fs/cgroup/cgroup.controllers"))
		return row("ok", "cgroup v2", NULL);
	if (jaco_fs_exists("/sys/fs/cgroup/memory"))
		return row("ok", "cgroup v1", NULL);
	return row("failed", "no cgroup hierarchy is mounted",
		   "mount -t cgroup2 none /sys/fs/cgroup");
}

/* False if no engine responds at @path. */
static bool ask_version(const char *path, char out[static 64])
{
	json_auto_t *answer = trial_engine_get(path, "/version");
	const char *text = json_string_value(json_object_get(answer, "Version"));

	if (text)
		(void)jaco_str_copy(out, 64, text);
	return text != NULL;
}

/* Root reaches every socket; an installed daemon runs as the user @name. */
static bool doctor_is_open_to(const char *name, const char *path)
{
	const struct passwd *user = geteuid() == 0 ? getpwnam(name) : NULL;
	char version[64];
	int status;
	pid_t pid;

	if (!user)
		return true;
	pid = fork();
	if (pid == 0)
		_exit(initgroups(user->pw_name, user->pw_gid) == 0 && setgid(user->pw_gid) == 0 &&
				      setuid(user->pw_uid) == 0 && ask_version(path, version)
			      ? 0
			      : 1);
	return pid < 0 || waitpid(pid, &status, 0) != pid || status == 0;
}

static void doctor_read_engine(struct doctor *doctor, const char *path)
{
	json_auto_t *info = trial_engine_get(path, "/info");
	const char *root = json_string_value(json_object_get(info, "DockerRootDir"));
	const char *backend = json_string_value(
		json_object_get(json_object_get(info, "FirewallBackend"), "Driver"));

	doctor->engine = jaco_arena_strdup(&doctor->cli->arena, path);
	doctor->engine_root = root ? jaco_arena_strdup(&doctor->cli->arena, root) : NULL;
	doctor->has_containers = json_integer_value(json_object_get(info, "ContainersRunning")) > 0;
	doctor->needs_forwarding = jaco_str_starts(backend ? backend : "", "nftables");
}

static struct wire_doctor_row check_engine(struct doctor *doctor)
{
	struct jaco_arena *arena = &doctor->cli->arena;
	const char *paths[] = {doctor->config.engine_socket, "/var/run/docker.sock",
			       "/run/podman/podman.sock"};
	const char *closed = NULL;
	char version[64];
	bool is_open;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++) {
		if (!*paths[i] || !ask_version(paths[i], version))
			continue;
		doctor_read_engine(doctor, paths[i]);
		is_open = doctor_is_open_to(RUNTIMED_USER, paths[i]) &&
			  doctor_is_open_to(IMAGED_USER, paths[i]);
		if (doctor->engine_root && jaco_str_starts(doctor->engine_root, "/var/snap/"))
			return row(is_open ? "warning" : "failed",
				   "Docker is a snap, which cannot mount directories such as /srv",
				   "copy what you need out of its volumes, then run: snap remove "
				   "docker && apt-get install docker.io");
		if (is_open)
			return row("ok",
				   jaco_arena_printf(arena, "engine %s at %s", version, paths[i]),
				   NULL);
		closed = closed ? closed : paths[i];
	}
	if (closed)
		return row("failed",
			   jaco_arena_printf(arena,
					     "user " RUNTIMED_USER " or " IMAGED_USER
					     " has no access to the engine at %s",
					     closed),
			   "give its socket to group docker; for Podman: systemctl daemon-reload "
			   "&& systemctl restart podman.socket");
	return row("failed", "no container engine is responding",
		   "apt-get install docker.io and start it, or set engine_socket; if it does not "
		   "start, see journalctl -u docker");
}

/* An engine may answer and yet start nothing, as in a container without nesting. */
static struct wire_doctor_row check_containers(struct doctor *doctor)
{
	const char *own = doctor->config.engine_socket;
	struct jaco_err err = JACO_ERR_INIT;
	int rc;

	if (!doctor->engine || (*own && !jaco_str_eq(own, doctor->engine)))
		return row("warning", "no container was tried: JACO's engine is not responding",
			   NULL);
	if (doctor->has_containers)
		return row("ok", "the engine runs containers", NULL);
	rc = trial_engine_run(doctor->engine, &err);
	if (rc >= 0)
		return row("ok", "the engine ran a test container", NULL);
	return row(
		rc == -JACO_DOCKER_ERROR ? "failed" : "warning",
		jaco_arena_printf(&doctor->cli->arena, "cannot run a test container: %s", err.text),
		"see the engine's log; if this machine is a container, allow nesting");
}

/* What the raftd of this machine knows; false: there is none, or another cluster is in use. */
static bool view_cluster(struct doctor *doctor, struct jaco_view *view)
{
	struct cli *cli = doctor->cli;

	return target_choose(cli, NULL) >= 0 && !cli->is_remote && !cli->ssh_hosts &&
	       cli_view_report(cli, view, NULL) >= 0;
}

/* Appends @address to @busy if a program listens on it. */
static void add_if_busy(struct jaco_buf *busy, const char *address)
{
	struct jaco_addr addr;
	jaco_auto(jaco_fd) int fd = -1;

	if (jaco_addr_parse(&addr, address, 0, NULL) < 0)
		return; /* "off" */
	fd = jaco_sock_listen_tcp(&addr, 0, NULL);
	if (fd < 0 && errno == EADDRINUSE)
		jaco_buf_printf(busy, "%s%s", busy->n ? ", " : "", address);
}

static struct wire_doctor_row check_ports(struct doctor *doctor)
{
	const struct jaco_config *config = &doctor->config;
	jaco_auto(jaco_buf) struct jaco_buf busy = JACO_BUF_INIT;
	struct jaco_err ignored = JACO_ERR_INIT;

	add_if_busy(&busy, config->listen_addr);
	add_if_busy(&busy, config->cluster_addr);
	for (size_t i = 0; i < config->ingress_http_addr.n; i++)
		add_if_busy(&busy, config->ingress_http_addr.v[i]);
	for (size_t i = 0; i < config->ingress_https_addr.n; i++)
		add_if_busy(&busy, config->ingress_https_addr.v[i]);
	if (busy.n == 0)
		return row("ok", "API, peer and ingress ports are free", NULL);
	/* the row cluster has ports that others took */
	if (target_choose(doctor->cli, &ignored) >= 0 && !doctor->cli->is_remote &&
	    cli_connect(doctor->cli, &ignored) >= 0)
		return row("ok", "JACO is running and uses its ports", NULL);
	return row("warning",
		   jaco_arena_printf(&doctor->cli->arena, "another program uses %s",
				     jaco_buf_str(&busy)),
		   "a proxy can keep running until JACO has its sites: see jaco-deploy(7). Else "
		   "stop it (`ss -ltnp` shows its name), or change the address in jacod.yaml");
}

static bool is_here(const char *text)
{
	struct jaco_addr addr;
	jaco_auto(jaco_fd) int fd = -1;

	if (jaco_addr_parse(&addr, text, 0, NULL) < 0)
		return true;
	fd = jaco_sock_listen_tcp(&addr, 0, NULL);
	return fd >= 0 || errno != EADDRNOTAVAIL;
}

/* What is written there may have been another machine's, or of another lease. */
static struct wire_doctor_row check_addresses(struct doctor *doctor)
{
	const char *const written[][2] = {{"cluster_addr", doctor->config.cluster_addr},
					  {"listen_addr", doctor->config.listen_addr}};
	struct jaco_addr private = jaco_addr_ipv4(0, 0);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(written); i++)
		if (!is_here(written[i][1]))
			return row("failed",
				   jaco_arena_printf(&doctor->cli->arena,
						     "%s %s is not an address of this machine",
						     written[i][0], written[i][1]),
				   "set it to an address of this machine, and restart jaco-raftd");
	for (size_t i = 0; i < JACO_ARRAY_SIZE(written); i++)
		if (jaco_str_starts(written[i][1], "0.0.0.0:") &&
		    !jaco_interface_find_private(NULL, NULL, doctor->config.wg_interface, &private))
			return row("failed",
				   jaco_arena_printf(&doctor->cli->arena,
						     "this machine has no private address for %s",
						     written[i][0]),
				   "write its public address in jacod.yaml: cluster_addr: "
				   "ADDRESS:7001 and listen_addr: ADDRESS:7000");
	return row("ok", "this machine has the addresses of jacod.yaml", NULL);
}

/* /proc/net/route: destination and mask in little-endian hex. */
static struct wire_doctor_row check_pool(struct doctor *doctor)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_cidr pool;
	char *save = NULL;

	if (jaco_cidr_parse(doctor->config.ipam_pool, &pool, NULL) < 0 ||
	    jaco_fs_read("/proc/net/route", 1u << 20, &text, NULL) < 0)
		return row("warning", "the routing table cannot be read", NULL);
	for (char *line = strtok_r(text.data, "\n", &save); line;
	     line = strtok_r(NULL, "\n", &save)) {
		char name[32];
		unsigned destination;
		unsigned mask;
		struct jaco_cidr route;

		if (sscanf(line, "%31s %x %*x %*x %*d %*d %*d %x", name, &destination, &mask) !=
			    3 ||
		    mask == 0 || strncmp(name, "jaco", 4) == 0 ||
		    jaco_str_eq(name, doctor->config.wg_interface))
			continue;
		route = (struct jaco_cidr){__builtin_bswap32(destination),
					   (uint8_t)__builtin_popcount(mask)};
		if (jaco_cidr_overlaps(pool, route))
			return row("failed",
				   jaco_arena_printf(&doctor->cli->arena,
						     "pool %s overlaps a route of %s",
						     doctor->config.ipam_pool, name),
				   "set ipam_pool in jacod.yaml to a free range");
	}
	return row(
		"ok",
		jaco_arena_printf(&doctor->cli->arena, "pool %s is free", doctor->config.ipam_pool),
		NULL);
}

/* Engines enable it when they create their first network; sysctl settings can disable it later.
 * That network can also remove the IPv6 default route, so the route is checked first. */
static struct wire_doctor_row check_forwarding(struct doctor *doctor)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_uplink uplink;

	jaco_uplink_read(&doctor->cli->arena, &uplink);
	if (uplink.at_risk &&
	    !(cli_opt(doctor->cli, "fix") && forwarding_keep_ipv6_route(&err) >= 0))
		return row("warning",
			   jaco_arena_printf(&doctor->cli->arena,
					     "containers get no IPv6: %s would lose its IPv6 "
					     "default route%s%s",
					     uplink.at_risk, err.code ? ": " : "",
					     err.code ? err.text : ""),
			   "jaco doctor --fix");
	if (jaco_fs_read("/proc/sys/net/ipv4/ip_forward", 16, &text, NULL) < 0)
		return row("warning", "forwarding: unknown", NULL);
	if (jaco_buf_str(&text)[0] == '0')
		return row("warning",
			   "net.ipv4.ip_forward is 0: containers cannot reach other machines",
			   "unless the engine is yet to be installed, run: " FORWARDING_ENABLE);
	if (doctor->needs_forwarding && !forwarding_is_set_at_boot())
		return row("warning",
			   "Docker's nftables backend does not start after a reboot unless "
			   "forwarding is enabled, and no sysctl file enables it",
			   "run: " FORWARDING_ENABLE);
	return view_cluster(doctor, &view) ? forwarding_test(doctor->cli, &view)
					   : row("ok", FORWARDING_UNTESTED, NULL);
}

static struct wire_doctor_row check_clock(struct doctor *doctor)
{
	struct timex tx = {0};

	if (adjtimex(&tx) == TIME_ERROR)
		return row("warning", "the clock is not synchronised",
			   "install an NTP client, such as: apt-get install chrony");
	return row("ok", "the clock is synchronised", NULL);
}

static struct wire_doctor_row judge_disk(struct doctor *doctor, const char *path)
{
	struct statvfs vfs;
	unsigned long mib;

	if (statvfs(path, &vfs) < 0)
		return row("warning", "cannot read the free disk space", NULL);
	mib = (unsigned long)(vfs.f_bavail * (vfs.f_frsize / 1024) / 1024);
	if (mib < 512 || (vfs.f_files && vfs.f_favail < 10000))
		return row("failed",
			   jaco_arena_printf(&doctor->cli->arena,
					     "%lu MiB and %lu inodes free at %s", mib,
					     (unsigned long)vfs.f_favail, path),
			   "free up disk space");
	return row("ok", jaco_arena_printf(&doctor->cli->arena, "%lu MiB free at %s", mib, path),
		   NULL);
}

/* JACO's and the engine's, which has images and volumes. */
static struct wire_doctor_row check_disk(struct doctor *doctor)
{
	const char *data = doctor->config.data_dir;
	struct wire_doctor_row ours = judge_disk(doctor, jaco_fs_exists(data) ? data : "/var/lib");
	struct wire_doctor_row engines;

	if (!jaco_str_eq(ours.result, "ok") || !doctor->engine)
		return ours;
	if (!doctor->engine_root)
		return row(
			"warning",
			jaco_arena_printf(&doctor->cli->arena,
					  "%s; the engine's disk is unknown: \"docker info\" fails",
					  ours.message),
			"a storage driver or the server of a volume may be stuck. Check df and "
			"dmesg, then restart the engine");
	engines = judge_disk(doctor, doctor->engine_root);
	if (jaco_str_eq(engines.result, "ok"))
		ours.message = jaco_arena_printf(&doctor->cli->arena, "%s, %s", ours.message,
						 engines.message);
	return jaco_str_eq(engines.result, "failed") ? engines : ours;
}

static struct wire_doctor_row check_dns(struct doctor *doctor)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char *save = NULL;

	if (doctor->config.dns_forwarders.n)
		return row("ok", "dns.forwarders is set", NULL);
	if (jaco_fs_read("/etc/resolv.conf", 65536, &text, NULL) >= 0 && text.n)
		for (char *line = strtok_r(text.data, "\n", &save); line;
		     line = strtok_r(NULL, "\n", &save))
			if (strncmp(line, "nameserver ", 11) == 0 && !strstr(line, "127.0.0.11"))
				return row("ok", jaco_arena_strdup(&doctor->cli->arena, line),
					   NULL);
	return row("warning", "no upstream resolver: external names will not resolve in containers",
		   "set dns.forwarders in jacod.yaml");
}

/* The first condition that the cluster has for this node. */
static struct wire_doctor_row check_cluster(struct doctor *doctor)
{
	struct jaco_arena *arena = &doctor->cli->arena;
	struct wire_doctor_row found =
		row("ok", "the cluster reports no faults on this node", NULL);
	struct wire_cluster_info info;
	struct jaco_conditions list;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	if (!view_cluster(doctor, &view))
		return row("ok", "JACO is not running here", NULL);
	list = (struct jaco_conditions){.view = &view, .arena = arena};
	if (cli_call(doctor->cli, &wire_raftd_cluster_status, NULL, &info, NULL) >= 0 &&
	    info.initialised && !info.removed)
		jaco_conditions_node_add(&list, info.host);
	/* a taken port is normal before an import, so it hides no other failure */
	for (size_t i = 0; i < list.n && (jaco_str_eq(found.result, "ok") || found.port); i++) {
		const struct jaco_conditions_item *one = &list.v[i];
		bool is_taken = one->id == JACO_CONDITIONS_HTTP_PORT_TAKEN &&
				jaco_str_eq(one->code, "port_in_use");

		if (one->is_note || (found.port && (is_taken || one->stops == JACO_STOPS_OTHER)))
			continue;
		found = row(one->stops == JACO_STOPS_OTHER ? "warning" : "failed",
			    jaco_conditions_item_what(one, arena), one->remedy.text);
		found.port = is_taken ? one->port : 0;
	}
	return found;
}

/* What the cluster publishes on this machine, each as ",udp/5060"; "" for none. */
static const char *list_published(struct doctor *doctor)
{
	jaco_auto(jaco_buf) struct jaco_buf list = JACO_BUF_INIT;
	struct cli *cli = doctor->cli;
	struct wire_port_row *rows;
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n;

	if (!view_cluster(doctor, &view))
		return "";
	rows = jaco_report_ports(&view, NULL, &cli->arena, &n);
	n = jaco_report_join_ports(rows, n);
	for (size_t i = 0; i < JACO_MIN(n, (size_t)FIREWALL_PUBLISHED_MAX); i++)
		if (!rows[i].address) /* one of an address is somebody's on purpose */
			jaco_buf_printf(
				&list, ",%s/%s",
				rows[i].protocol == JACO_PROTOCOL_UDP ? "udp" : "tcp",
				jaco_report_port_number(rows[i].port, rows[i].last, &cli->arena));
	return jaco_arena_strdup(&cli->arena, jaco_buf_str(&list));
}

/* Can @who not reach @ports?  If so @out_answer has more, otherwise @out_row says it all. */
static bool is_shut_out(struct doctor *doctor, const char *who, const char *ports,
			struct firewall_answer *out_answer, struct wire_doctor_row *out_row)
{
	struct jaco_arena *arena = &doctor->cli->arena;
	struct jaco_err err = JACO_ERR_INIT;

	if (geteuid() != 0)
		*out_row =
			row("warning", "the host's firewall was not checked", "sudo jaco doctor");
	else if (firewall_probe(ports, arena, out_answer, &err) < 0)
		*out_row = row("warning",
			       jaco_arena_printf(arena, "the host's firewall cannot be checked: %s",
						 err.text),
			       NULL);
	else if (!*out_answer->closed && *out_answer->partly)
		*out_row = row("ok",
			       jaco_arena_printf(arena,
						 "the host's firewall allows %s only from some "
						 "interfaces or addresses",
						 out_answer->partly),
			       NULL);
	else if (!*out_answer->closed)
		*out_row = row("ok", jaco_arena_printf(arena, "the host's firewall allows %s", who),
			       NULL);
	else
		return true;
	return false;
}

static bool doctor_has_public_zone(struct doctor *doctor)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};

	return view_cluster(doctor, &view) && jaco_keys_find_cluster_domain(&view, "");
}

/* Changes something only with --fix. */
static struct wire_doctor_row check_firewall(struct doctor *doctor)
{
	struct jaco_arena *arena = &doctor->cli->arena;
	const char *ports = firewall_own_ports(&doctor->config, arena);
	struct firewall_answer answer;
	struct wire_doctor_row found;
	struct jaco_err err = JACO_ERR_INIT;

	if (doctor_has_public_zone(doctor))
		ports = jaco_arena_printf(arena, "%s,udp/53,tcp/53", ports);
	if (!is_shut_out(doctor, "JACO", ports, &answer, &found))
		return found;
	if (cli_opt(doctor->cli, "fix") && firewall_open(&answer, &err) >= 0 &&
	    firewall_probe(ports, arena, &answer, &err) >= 0 && !*answer.closed)
		return row("ok", "the host's firewall now allows JACO's ports", NULL);
	return row("warning",
		   jaco_arena_printf(arena, "chain %s drops %s, which JACO needs", answer.by,
				     answer.closed),
		   jaco_arena_printf(arena, "%s (jaco doctor --fix does it)", answer.remedy));
}

/* Closed may be meant: only who runs the command opens them. */
static struct wire_doctor_row check_published(struct doctor *doctor)
{
	struct jaco_arena *arena = &doctor->cli->arena;
	const char *ports = geteuid() == 0 ? list_published(doctor) : "";
	struct firewall_answer answer;
	struct wire_doctor_row found;

	if (!*ports)
		return row("ok", "no port of this machine is published to everyone", NULL);
	if (!is_shut_out(doctor, "strangers", ports + 1, &answer, &found))
		return found;
	return row("warning",
		   jaco_arena_printf(arena, "chain %s blocks outside access to %s", answer.by,
				     answer.closed),
		   answer.remedy);
}

/* Where its unit lets jaco-proxyd write; below --root whatever the caller may. */
static bool can_log_requests(const struct doctor *doctor)
{
	static const char own[] = "/var/log/jaco/proxyd/";
	const char *path = doctor->config.ingress_access_log;
	const char *slash = strrchr(path, '/');

	if (jaco_str_eq(path, "off") || !slash)
		return true;
	return doctor->is_supervised
		       ? access(jaco_arena_strndup(&doctor->cli->arena, path,
						   (size_t)(slash - path) + 1),
				W_OK) == 0
		       : jaco_str_starts(path, own) && !strchr(path + strlen(own), '/');
}

static struct wire_doctor_row check_keys(struct doctor *doctor)
{
	if (!can_log_requests(doctor))
		return row("warning",
			   jaco_arena_printf(&doctor->cli->arena,
					     "requests are not logged: proxyd cannot write to %s",
					     doctor->config.ingress_access_log),
			   doctor->is_supervised
				   ? "create its directory, then restart proxyd"
				   : "ingress.access_log: a file in /var/log/jaco/proxyd");
	if (!doctor->config.idle)
		return row("ok", "every key of jacod.yaml takes effect", NULL);
	return row(
		"warning",
		jaco_arena_printf(&doctor->cli->arena, "%s has no effect yet", doctor->config.idle),
		"remove them from jacod.yaml");
}

/* Without a time, the timer of unattended-upgrades spreads the reboots over an hour. */
static struct wire_doctor_row check_reboots(struct doctor *doctor)
{
	static const char *const argv[] = {
		"sh", "-c",
		"eval \"$(apt-config shell on Unattended-Upgrade::Automatic-Reboot/b "
		"at Unattended-Upgrade::Automatic-Reboot-Time)\"; "
		"[ \"$on\" = true ] && [ \"${at:-now}\" != now ] && echo \"$at\"",
		NULL};
	char time[16];

	if (!program_first_line(argv, time, sizeof(time)))
		return row("ok", "no automatic reboot at a fixed time", NULL);
	return row("warning",
		   jaco_arena_printf(&doctor->cli->arena,
				     "unattended-upgrades reboots at %s; servers that share this "
				     "time take turns for only 8 minutes",
				     time),
		   "remove Automatic-Reboot-Time from /etc/apt/apt.conf.d, or Automatic-Reboot "
		   "too and use jaco server update");
}

/* The output of the archive's script for @action; NULL if it is empty, or there is no script. */
static const char *doctor_ask_libraries(struct doctor *doctor, const char *action)
{
	static const char script[] =
		"s=$(dirname \"$(readlink /proc/$PPID/exe)\")/../lib/jaco/libraries; "
		"[ -e \"$s\" ] && sh \"$s\" $0";
	char names[JACO_TEXT_MAX - 128];

	return program_first_line((const char *const[]){"sh", "-c", script, action, NULL}, names,
				  sizeof(names))
		       ? jaco_arena_strdup(&doctor->cli->arena, names)
		       : NULL;
}

/* A library that is too old in this system is no warning: nothing would cure it. */
static struct wire_doctor_row check_libraries(struct doctor *doctor)
{
	const char *bundled = doctor_ask_libraries(doctor, "list"), *message;

	if (!bundled)
		return row("ok", "no shared library is bundled", NULL);
	message = jaco_arena_printf(&doctor->cli->arena,
				    "only jaco server upgrade renews these bundled libraries: %s",
				    bundled);
	if (!doctor_ask_libraries(doctor, "missing"))
		return row("ok", message, NULL);
	return row("warning", message,
		   "to use the system's OpenSSL, curl and nghttp2, install the package curl, then "
		   "run: /usr/lib/jaco/libraries link && systemctl try-restart 'jaco-*.service'");
}

static struct wire_doctor_row check_root(struct doctor *doctor)
{
	return geteuid() == 0
		       ? row("ok", "running as root", NULL)
		       : row("warning", "not root: some checks are limited", "sudo jaco doctor");
}

static const struct {
	const char *name;
	struct wire_doctor_row (*run)(struct doctor *doctor);
} checks[] = {
	{"privilege", check_root},
	{"nftables", check_nftables},
	{"wireguard", check_wireguard},
	{"bridge", check_bridge},
	{"cgroups", check_cgroups},
	{"engine", check_engine},
	{"containers", check_containers},
	{"ports", check_ports},
	{"addresses", check_addresses},
	{"pool", check_pool},
	{"forwarding", check_forwarding},
	{"clock", check_clock},
	{"reboots", check_reboots},
	{"libraries", check_libraries},
	{"disk", check_disk},
	{"dns", check_dns},
	{"configuration", check_keys},
	{"firewall", check_firewall},
	{"published", check_published},
	{"cluster", check_cluster},
};

int doctor_run(struct cli *cli, struct jaco_err *err)
{
	struct doctor doctor = {.cli = cli};
	struct wire_doctor_row rows[JACO_ARRAY_SIZE(checks)];
	const char *root = cli_opt(cli, "root") ? cli_opt(cli, "root") : getenv("JACO_ROOT");
	const char *path = cli_opt(cli, "config");
	bool is_named, failed = false;

	doctor.is_supervised = root != NULL;
	if (!path && !root) /* as the daemons choose it */
		path = getenv("JACO_CONFIG");
	is_named = path != NULL;
	if (!path)
		path = root ? jaco_arena_printf(&cli->arena, "%s/jacod.yaml", root)
			    : "/etc/jaco/jacod.yaml";
	if (jaco_config_load(&doctor.config, path, is_named, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(checks); i++) {
		rows[i] = checks[i].run(&doctor);
		rows[i].check = checks[i].name;
		failed = failed || jaco_str_eq(rows[i].result, "failed");
	}
	out_rows(cli, &wire_doctor_row_desc, rows, JACO_ARRAY_SIZE(rows), doctor_columns);
	return failed ? 1 : 0;
}
