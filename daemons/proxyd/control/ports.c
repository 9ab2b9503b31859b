/* SPDX-License-Identifier: Apache-2.0
 *
 * ports.c - see ports.h.
 *
 * A port that was once found taken at some address stays with single addresses until it is wanted
 * anew: taking the wildcard as soon as that is free would lock out a program that restarts.  For
 * the same reason port 53 never takes it: who answers names on a host has it at addresses of his
 * own, jaco-dnsd at those of bridges that are still to come.  SO_REUSEPORT is of no use between
 * daemons, it asks for one user. */
#include "daemons/proxyd/control/ports.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>

#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/nets.h"
#include "libjaco/io/keep.h"

#define DNS_PORT    53
#define SOCKET_UNIT "proxyd" /* systemd/jaco-proxyd.socket: FileDescriptorName */
#define UNRANGED_MIN 2048    /* descriptors that ranges leave to all else, unless half are fewer */

/* One address of a listener, with a socket in every worker. */
struct place {
	uint64_t id; /* names the sockets; never used again */
	uint32_t ip; /* host byte order; INADDR_ANY: where the listener says, whatever that is */
	char address[JACO_ADDR_TEXT_BYTES];
	bool is_kept; /* by the service manager, */
	bool is_lent; /* or held by its socket unit: it outlives us */
};

struct ports_entry {
	struct ports_spec spec;
	struct jaco_addr addr; /* of a range: with its first port; no family: the text is none */
	uint16_t more;         /* of a range: so many ports follow */
	uint16_t *closed;      /* of a range: the ports without a socket, counted from its first */
	size_t n_closed;
	struct place *places;
	size_t n_places, cap_places;
	bool is_wanted;
	bool is_spread; /* over single addresses, instead of the wildcard */
	bool is_told;   /* the log has its problem */
};

/* What one pass over the ports goes by; addresses in host byte order. */
struct pass {
	uint32_t *local; /* of this host; NULL: not asked for yet */
	size_t n_local;
	const uint32_t *gateways;
	size_t n_gateways;
};

uint64_t ports_id(enum listen_kind kind, const char *address)
{
	return jaco_hash_text(jaco_hash(JACO_HASH_START, &(uint8_t){(uint8_t)kind}, 1), address);
}

/* --- addresses --- */

/* What is missing there would be let go of. */
static bool know_local(struct pass *pass)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cidrs nets;

	if (pass->local)
		return true;
	if (jaco_nets_list(&arena, &nets, &err) < 0) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot read the addresses of this host", &err);
		return false;
	}
	pass->local = jaco_alloc_n(nets.n + 1, sizeof(*pass->local));
	for (pass->n_local = 0; pass->n_local < nets.n; pass->n_local++)
		pass->local[pass->n_local] = nets.v[pass->n_local].addr;
	return true;
}

static bool has_ip(const uint32_t *list, size_t n, uint32_t ip)
{
	for (size_t i = 0; i < n; i++)
		if (list[i] == ip)
			return true;
	return false;
}

static bool is_everywhere(const struct ports_entry *entry)
{
	return entry->addr.sa.sa_family == AF_INET &&
	       jaco_nets_ipv4_of(&entry->addr.sa) == INADDR_ANY;
}

/* Is the port at that address for another listener of ours, or for jaco-dnsd?  The kernel would
 * share out clients between two sockets of ours there. */
static bool is_for_another(const struct ports *ports, const struct pass *pass,
			   const struct ports_entry *entry, uint32_t ip)
{
	uint16_t port = jaco_addr_port(&entry->addr);
	bool is_udp = entry->spec.kind == LISTEN_UDP;

	for (size_t i = 0; i < ports->n_entries; i++) {
		const struct ports_entry *other = &ports->entries[i];

		if (other->is_wanted && (other->spec.kind == LISTEN_UDP) == is_udp &&
		    other->addr.sa.sa_family == AF_INET && jaco_addr_port(&other->addr) == port &&
		    jaco_nets_ipv4_of(&other->addr.sa) == ip)
			return true;
	}
	return port == DNS_PORT && has_ip(pass->gateways, pass->n_gateways, ip);
}

/* --- sockets --- */

/* The address counts as in use, even while sshd is stopped.  Returns false if it is not sshd's. */
static bool ports_is_of_sshd(const struct ports *ports, const struct ports_entry *entry,
			     const struct jaco_addr *addr, struct jaco_err *err)
{
	if (entry->spec.kind == LISTEN_UDP || !jaco_sshd_conflicts(&ports->sshd, addr))
		return false;
	(void)jaco_err_set(err, JACO_PORT_CONFLICT, "port %u belongs to sshd",
			   jaco_addr_port(addr));
	err->sys_errno = EADDRINUSE;
	return true;
}

static int bind_one(const struct ports_entry *entry, const struct jaco_addr *addr,
		    struct jaco_err *err)
{
	unsigned flags = JACO_SOCK_REUSEPORT;

	if (addr->sa.sa_family == AF_INET6 && !entry->more)
		flags |= JACO_SOCK_V6ONLY;
	return entry->spec.kind == LISTEN_UDP ? jaco_sock_bind_udp(addr, flags, err)
					      : jaco_sock_listen_tcp(addr, flags, err);
}

static bool ports_is_bound_to(int fd, const char *address)
{
	struct jaco_addr have = {.n = sizeof(have.storage)};
	char text[JACO_ADDR_TEXT_BYTES];

	if (getsockname(fd, &have.sa, &have.n) < 0)
		return false;
	jaco_addr_render(text, &have);
	return strcmp(text, address) == 0;
}

/* The socket that systemd holds for that address, duplicated; -1 when it has none. */
static int ports_adopt(const struct ports_entry *entry, const char *address)
{
	int fd;

	if (entry->spec.kind == LISTEN_UDP)
		return -1;
	for (size_t i = 0; (fd = jaco_notify_fd(SOCKET_UNIT, i)) >= 0; i++) {
		if (!ports_is_bound_to(fd, address))
			continue;
		(void)jaco_fd_set_nonblock(fd, true,
					   NULL); /* ours work anyway: accept is retried */
		/* for the unit's next socket; an older unit did not set it */
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &(int){1}, sizeof(int));
		return fcntl(fd, F_DUPFD_CLOEXEC, 3);
	}
	return -1;
}

static bool ports_has_adopted(const struct ports *ports, int fd)
{
	for (size_t i = 0; i < ports->n_entries; i++) {
		const struct ports_entry *entry = &ports->entries[i];

		for (size_t k = 0; k < entry->n_places; k++)
			if (entry->places[k].is_lent &&
			    ports_is_bound_to(fd, entry->places[k].address))
				return true;
	}
	return false;
}

size_t ports_list_unserved(const struct ports *ports, int *out, size_t cap)
{
	size_t n = 0;
	int fd;

	for (size_t i = 0; n < cap && (fd = jaco_notify_fd(SOCKET_UNIT, i)) >= 0; i++)
		if (!ports_has_adopted(ports, fd))
			out[n++] = fd;
	return n;
}

void ports_leave(void)
{
	int fd;

	while ((fd = jaco_notify_take_fd(SOCKET_UNIT)) >= 0)
		jaco_fd_close(&fd);
}

/* Of the kind too: a port may go from one to another, and both exist for a moment. */
static void name_kept(char out[static JACO_KEEP_NAME_BYTES], const struct ports_entry *entry,
		      const struct jaco_addr *addr, unsigned worker)
{
	static const char *const kinds[] = {
		[LISTEN_HTTP] = "http", [LISTEN_HTTPS] = "https", [LISTEN_TCP] = "tcp",
		[LISTEN_UDP] = "udp"};
	char kind[8];

	(void)jaco_str_format(kind, sizeof(kind), "%s%u", kinds[entry->spec.kind], worker);
	jaco_keep_name(out, kind, addr);
}

/* One that somebody keeps for us, or a new one that is to be kept. */
static int open_socket(const struct ports_entry *entry, const struct jaco_addr *addr,
		       unsigned worker, struct place *place, struct jaco_err *err)
{
	char name[JACO_KEEP_NAME_BYTES];
	int fd = ports_adopt(entry, place->address);

	if (fd >= 0) {
		place->is_kept = false;
		place->is_lent = true;
		return fd;
	}
	name_kept(name, entry, addr, worker);
	fd = jaco_keep_take(name);
	if (fd >= 0 && !place->is_kept)
		jaco_keep_forget(name);
	if (fd >= 0)
		return fd;
	fd = bind_one(entry, addr, err);
	if (fd >= 0 && place->is_kept)
		jaco_keep_store(fd, name);
	return fd;
}

static void forget_kept(struct ports_entry *entry, const struct jaco_addr *addr, unsigned n)
{
	char name[JACO_KEEP_NAME_BYTES];

	while (n-- > 0) {
		name_kept(name, entry, addr, n);
		jaco_keep_forget(name);
	}
}

static struct jaco_addr address_of(const struct ports_entry *entry, uint32_t ip)
{
	return ip == INADDR_ANY ? entry->addr : jaco_addr_ipv4(ip, jaco_addr_port(&entry->addr));
}

static void task_listen(struct worker *worker, void *arg)
{
	listen_add(worker, arg);
	jaco_free(arg);
}

static void task_unlisten(struct worker *worker, void *arg)
{
	listen_remove(worker, *(uint64_t *)arg);
	jaco_free(arg);
}

/* Room for @n sockets, which are for the caller to add. */
static struct listen_spec *new_task(const struct ports_entry *entry, const struct place *place,
				    size_t n)
{
	struct listen_spec *task = jaco_alloc(sizeof(*task) + n * sizeof(task->sockets[0]));

	task->kind = entry->spec.kind;
	task->id = entry->spec.id;
	task->place = place->id;
	task->outlives = place->is_kept || place->is_lent;
	return task;
}

static void add_place(struct ports_entry *entry, const struct place *place)
{
	*JACO_APPEND(entry->places, entry->n_places, entry->cap_places) = *place;
}

/* Where an older process listens still, clients go to this one only, so that the older one can
 * close its sockets when it has taken all that is on its way to them.
 *
 * The kernel asks a program for the socket's number, and shares clients out by itself when there is
 * none of that number (socket(7), SO_ATTACH_REUSEPORT_CBPF).  The older one's sockets come first,
 * and as many: so the number is our first, and nobody's once the others are closed. */
static void lead_here(int fd, unsigned n)
{
	struct sock_filter program = BPF_STMT(BPF_RET | BPF_K, n);
	struct sock_fprog all = {.len = 1, .filter = &program};

	/* Without it a client may be lost when the older process closes. */
	(void)setsockopt(fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &all, sizeof(all));
}

static bool ports_is_ingress(const struct ports_entry *entry)
{
	return entry->spec.kind == LISTEN_HTTP || entry->spec.kind == LISTEN_HTTPS;
}

/* The address counts as in use, even while the other program is stopped. */
static bool ports_is_left(const struct ports *ports, const struct ports_entry *entry,
			  const struct jaco_addr *addr, struct jaco_err *err)
{
	char text[JACO_ADDR_TEXT_BYTES];

	if (!ports_is_ingress(entry) || !taken_has(&ports->taken, addr))
		return false;
	jaco_addr_render(text, addr);
	errno = EADDRINUSE;
	(void)jaco_err_errno(err, "bind %s", text);
	return true;
}

/* A socket for every worker, or none.  @ip INADDR_ANY: where the listener says. */
static int open_place(struct ports *ports, struct ports_entry *entry, uint32_t ip,
		      struct jaco_err *err)
{
	struct jaco_addr addr = address_of(entry, ip);
	struct place place = {.id = ++ports->last_place, .ip = ip,
			      .is_kept = jaco_keep_is_possible() &&
					 ports->n_kept + ports->n_workers <= PORTS_KEPT_MAX};
	int fds[WORKERS_MAX];
	unsigned n = 0;

	JACO_ASSERT(ports->n_workers > 0);
	if (ports_is_of_sshd(ports, entry, &addr, err) || ports_is_left(ports, entry, &addr, err))
		return -(int)err->code;
	jaco_addr_render(place.address, &addr);
	while (n < ports->n_workers) {
		fds[n] = open_socket(entry, &addr, n, &place, err);
		if (fds[n] < 0)
			break;
		n++;
	}
	if (n < ports->n_workers) {
		if (err->sys_errno == EADDRINUSE && ports_is_ingress(entry) &&
		    (ip != INADDR_ANY || !is_everywhere(entry))) /* see ports_serve() */
			taken_add(&ports->taken, &addr);
		forget_kept(entry, &addr, n);
		while (n > 0)
			jaco_fd_close(&fds[--n]);
		return -(int)err->code;
	}
	ports->n_kept += place.is_kept ? n : 0;
	if (entry->spec.kind != LISTEN_UDP)
		lead_here(fds[0], place.is_lent ? 1 : n); /* all workers share one that is lent */
	add_place(entry, &place);
	for (unsigned i = 0; i < n; i++) {
		struct listen_spec *task = new_task(entry, &place, 1);

		task->sockets[task->n++].fd = fds[i];
		worker_post(&ports->workers[i], task_listen, task);
	}
	return 0;
}

static void close_place(struct ports *ports, struct ports_entry *entry, size_t at)
{
	struct jaco_addr addr = address_of(entry, entry->places[at].ip);

	if (entry->places[at].is_kept) {
		forget_kept(entry, &addr, ports->n_workers);
		ports->n_kept -= ports->n_workers;
	}
	for (unsigned i = 0; i < ports->n_workers; i++)
		worker_post(&ports->workers[i], task_unlisten,
			    jaco_memdup(&entry->places[at].id, sizeof(uint64_t)));
	entry->places[at] = entry->places[--entry->n_places];
}

/* --- ranges --- */

/* Connections need descriptors too. */
static int check_room(const struct ports *ports, const struct ports_entry *entry,
		      struct jaco_err *err)
{
	size_t wanted = ports->n_ranged + entry->n_closed;
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0 ||
	    wanted + JACO_MIN(limit.rlim_cur / 2, (rlim_t)UNRANGED_MIN) <= limit.rlim_cur)
		return 0;
	(void)jaco_err_set(err, JACO_LIMIT_EXCEEDED,
			   "%s: %zu ports in ranges are too many for %llu descriptors "
			   "(LimitNOFILE, ulimit -n)",
			   entry->spec.address, wanted, (unsigned long long)limit.rlim_cur);
	err->sys_errno = EMFILE;
	return -(int)err->code;
}

static bool is_both_families(const struct ports_entry *entry)
{
	struct sockaddr_in6 in6;

	memcpy(&in6, &entry->addr.storage, sizeof(in6));
	return in6.sin6_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&in6.sin6_addr);
}

static int open_nth(const struct ports *ports, const struct ports_entry *entry, uint16_t nth,
		    struct jaco_err *err)
{
	uint16_t port = (uint16_t)(jaco_addr_port(&entry->addr) + nth);
	struct jaco_addr addr = entry->addr, any4 = jaco_addr_ipv4(INADDR_ANY, port);
	int fd;

	jaco_addr_set_port(&addr, port);
	if (ports_is_of_sshd(ports, entry, &addr, err) ||
	    (is_both_families(entry) && ports_is_of_sshd(ports, entry, &any4, err)))
		return -(int)err->code;
	fd = bind_one(entry, &addr, err);
	if (fd < 0 && err->sys_errno == EAFNOSUPPORT && is_both_families(entry)) {
		addr = jaco_addr_ipv4(INADDR_ANY, port);
		fd = bind_one(entry, &addr, err);
	}
	if (fd >= 0 && entry->spec.kind != LISTEN_UDP)
		lead_here(fd, 1);
	return fd;
}

/* Open what is closed of the range; @err keeps the reason of the first port that stays so. */
static void open_closed(struct ports *ports, struct ports_entry *entry, const struct place *place,
			struct jaco_err *err)
{
	struct listen_spec *tasks[WORKERS_MAX];
	size_t n = entry->n_closed;

	JACO_ASSERT(ports->n_workers > 0);
	for (unsigned i = 0; i < ports->n_workers; i++)
		tasks[i] = new_task(entry, place, n);
	entry->n_closed = 0;
	for (size_t i = 0; i < n; i++) {
		struct listen_spec *task = tasks[entry->closed[i] % ports->n_workers];
		struct jaco_err why = JACO_ERR_INIT;
		int fd = open_nth(ports, entry, entry->closed[i], &why);

		if (fd >= 0) {
			task->sockets[task->n++] =
				(struct listen_socket){.fd = fd, .nth = entry->closed[i]};
			continue;
		}
		if (entry->n_closed == 0)
			*err = why;
		entry->closed[entry->n_closed++] = entry->closed[i];
	}
	ports->n_ranged += n - entry->n_closed;
	for (unsigned i = 0; i < ports->n_workers; i++)
		if (tasks[i]->n)
			worker_post(&ports->workers[i], task_listen, tasks[i]);
		else
			jaco_free(tasks[i]);
}

static int serve_range(struct ports *ports, struct ports_entry *entry, struct jaco_err *err)
{
	struct place place = {.id = ports->last_place + 1};

	if (entry->n_closed == 0)
		return 0;
	if (check_room(ports, entry, err) < 0)
		return -(int)err->code;
	if (entry->n_places)
		place = entry->places[0];
	(void)jaco_str_copy(place.address, sizeof(place.address), entry->spec.address);
	open_closed(ports, entry, &place, err);
	if (entry->n_places == 0 && entry->n_closed <= entry->more) {
		ports->last_place = place.id;
		add_place(entry, &place);
	}
	return entry->n_closed ? -(int)err->code : 0;
}

/* --- following --- */

static struct ports_entry *ports_find(struct ports *ports, uint64_t id)
{
	for (size_t i = 0; i < ports->n_entries; i++)
		if (ports->entries[i].spec.id == id)
			return &ports->entries[i];
	return NULL;
}

/* ports_serve() reports an invalid address. */
static void read_address(struct ports_entry *entry)
{
	char text[JACO_ADDR_TEXT_BYTES];
	char *dash;
	uint64_t last = 0;

	(void)jaco_str_copy(text, sizeof(text), entry->spec.address);
	dash = strrchr(text, '-');
	if (dash && jaco_str_to_u64(dash + 1, UINT16_MAX, &last))
		*dash = '\0';
	if (jaco_addr_parse(&entry->addr, text, 0, NULL) < 0 ||
	    last <= jaco_addr_port(&entry->addr))
		return;
	entry->more = (uint16_t)(last - jaco_addr_port(&entry->addr));
	entry->closed = jaco_alloc_n(entry->more + 1u, sizeof(*entry->closed));
	for (unsigned i = 0; i <= entry->more; i++)
		entry->closed[entry->n_closed++] = (uint16_t)i;
}

static void ports_add(struct ports *ports, const struct ports_spec *spec)
{
	struct ports_entry *entry;

	entry = JACO_APPEND(ports->entries, ports->n_entries, ports->cap_entries);
	*entry = (struct ports_entry){.spec = *spec, .is_wanted = true};
	read_address(entry);
}

void ports_want(struct ports *ports, const struct ports_spec *specs, size_t n)
{
	for (size_t i = 0; i < ports->n_entries; i++)
		ports->entries[i].is_wanted = false;
	for (size_t i = 0; i < n; i++) {
		struct ports_entry *entry = ports_find(ports, specs[i].id);

		if (entry)
			entry->is_wanted = true;
		else
			ports_add(ports, &specs[i]);
	}
}

static bool is_served_at(const struct ports_entry *entry, uint32_t ip)
{
	for (size_t i = 0; i < entry->n_places; i++)
		if (entry->places[i].ip == ip)
			return true;
	return false;
}

/* At each address where the port is free.  @err keeps the first reason, unless a later one is not
 * that the port is taken. */
static void ports_spread(struct ports *ports, struct pass *pass, struct ports_entry *entry,
			 struct jaco_err *err)
{
	size_t n_before = entry->n_places;

	for (size_t i = 0; know_local(pass) && i < pass->n_local; i++) {
		struct jaco_err why = JACO_ERR_INIT;
		uint32_t ip = pass->local[i];

		if (is_served_at(entry, ip) || is_for_another(ports, pass, entry, ip) ||
		    open_place(ports, entry, ip, &why) == 0)
			continue;
		if (why.sys_errno == EADDRNOTAVAIL)
			continue; /* gone since, or its interface is down */
		if (err->code == JACO_OK || why.sys_errno != EADDRINUSE)
			*err = why;
	}
	if (entry->n_places > n_before)
		jaco_log_info("listening on individual addresses",
			      KV_STR(address, entry->spec.address), KV_INT(count, entry->n_places));
}

static void ports_complain(struct ports *ports, struct ports_entry *entry,
			   const struct jaco_err *err)
{
	struct ports_problem *problem;

	problem = JACO_APPEND(ports->problems, ports->n_problems, ports->cap_problems);
	*problem = (struct ports_problem){.spec = entry->spec,
					  .port = jaco_addr_port(&entry->addr),
					  .sys_errno = err->sys_errno};
	problem->is_kept = taken_has(&ports->taken, &entry->addr) && !taken_is_in_use(&entry->addr);
	if (entry->more && entry->n_places) {
		problem->port += entry->closed[0];
		problem->is_partial = true;
	} else if (entry->more) {
		problem->last = problem->port + entry->more;
	}
	(void)jaco_str_copy(problem->text, sizeof(problem->text), err->text);
	if (!entry->is_told)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot listen", err,
				 KV_STR(address, entry->spec.address));
	entry->is_told = true;
}

/* Where the listener says, or else at single addresses.  Taken at some of them is no error. */
static int ports_serve(struct ports *ports, struct pass *pass, struct ports_entry *entry,
		       struct jaco_err *err)
{
	if (entry->addr.n == 0)
		return jaco_addr_parse(&entry->addr, entry->spec.address, 0, err);
	if (entry->more)
		return serve_range(ports, entry, err);
	if (entry->n_places == 0 && ports_is_left(ports, entry, &entry->addr, err))
		return jaco_err_pass(err);
	if (is_everywhere(entry) && entry->n_places == 0 &&
	    (jaco_addr_port(&entry->addr) == DNS_PORT ||
	     (ports_is_ingress(entry) && taken_has_port(&ports->taken, &entry->addr))))
		entry->is_spread = true;
	if (!entry->is_spread) {
		if (entry->n_places > 0 || open_place(ports, entry, INADDR_ANY, err) == 0)
			return 0;
		if (!is_everywhere(entry) || err->sys_errno != EADDRINUSE)
			return -(int)err->code;
	}
	ports_spread(ports, pass, entry, err);
	if (entry->n_places == 0 && ports_is_ingress(entry) &&
	    taken_has_port(&ports->taken, &entry->addr))
		taken_widen(&ports->taken, &entry->addr);
	entry->is_spread = entry->n_places > 0; /* else the wildcard may be had the next time */
	return entry->n_places > 0 && err->sys_errno == EADDRINUSE ? 0 : -(int)err->code;
}

/* Addresses that this host has no more, or that are now for another. */
static void let_go(struct ports *ports, struct pass *pass, struct ports_entry *entry)
{
	if (!know_local(pass))
		return;
	for (size_t i = entry->n_places; i > 0; i--) {
		uint32_t ip = entry->places[i - 1].ip;

		if (!has_ip(pass->local, pass->n_local, ip) ||
		    is_for_another(ports, pass, entry, ip))
			close_place(ports, entry, i - 1);
	}
}

static void ports_drop(struct ports *ports, struct ports_entry *entry)
{
	while (entry->n_places)
		close_place(ports, entry, entry->n_places - 1);
	if (entry->more)
		ports->n_ranged -= entry->more + 1u - entry->n_closed;
	jaco_free(entry->closed);
	jaco_free(entry->places);
	*entry = ports->entries[--ports->n_entries];
}

size_t ports_follow(struct ports *ports, const uint32_t *gateways, size_t n_gateways)
{
	struct pass pass = {.gateways = gateways, .n_gateways = n_gateways};

	ports->n_problems = 0;
	jaco_sshd_read("", &ports->sshd);
	for (size_t i = 0; i < ports->n_entries; i++) {
		struct ports_entry *entry = &ports->entries[i];
		struct jaco_err err = JACO_ERR_INIT;

		/* A host without IPv6 has nobody to serve there. */
		if (entry->is_wanted && ports_serve(ports, &pass, entry, &err) < 0 &&
		    err.sys_errno != EAFNOSUPPORT)
			ports_complain(ports, entry, &err);
		else
			entry->is_told = false;
	}
	/* Last, so that nobody is refused where one listener follows another. */
	for (size_t i = ports->n_entries; i > 0; i--) {
		struct ports_entry *entry = &ports->entries[i - 1];

		if (!entry->is_wanted)
			ports_drop(ports, entry);
		else if (entry->is_spread)
			let_go(ports, &pass, entry);
	}
	if (!ports->has_claimed)
		jaco_keep_forget_rest(SOCKET_UNIT);
	ports->has_claimed = true;
	jaco_free(pass.local);
	return ports->n_problems;
}

size_t ports_addresses(const struct ports *ports, const char **out, size_t cap)
{
	size_t n = 0;

	for (size_t i = 0; i < ports->n_entries; i++)
		for (size_t k = 0; k < ports->entries[i].n_places && n < cap; k++)
			out[n++] = ports->entries[i].places[k].address;
	return n;
}

void ports_fini(struct ports *ports)
{
	for (size_t i = 0; i < ports->n_entries; i++) {
		jaco_free(ports->entries[i].closed);
		jaco_free(ports->entries[i].places);
	}
	taken_clear(&ports->taken);
	jaco_free(ports->entries);
	jaco_free(ports->problems);
	*ports = (struct ports){.workers = ports->workers, .n_workers = ports->n_workers};
}
