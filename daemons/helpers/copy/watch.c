/* SPDX-License-Identifier: Apache-2.0
 *
 * watch.c - a thread empties the kernel's queue, also while the sender waits for the network. */
#include "daemons/helpers/copy/watch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <sys/fanotify.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/filesystem.h"
#include "daemons/helpers/copy/names.h"
#include "libjaco/base/le.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"

#define FILE_MASK (FAN_OPEN | FAN_MODIFY | FAN_ATTRIB | FAN_CLOSE_WRITE | FAN_MOVE_SELF)
#define MASK      (FILE_MASK | FAN_CREATE | FAN_DELETE | FAN_MOVE | FAN_ONDIR)

#define READ_BYTES   (64U << 10)
#define READS_MAX    1024  /* in a row; several times the kernel's queue */
#define BATCH_US     10000 /* the kernel merges equal events meanwhile */
#define QUEUE_BYTES  (8U << 20)
#define FILTER_BYTES (2U << 20)
#define N_RECENT     16384
#define ID_BYTES     8

struct watch {
	bool is_on;
	const char *obstacle;
	int group, mounts;
	int quit; /* ends the thread */
	pthread_t thread;
	struct watch_device {
		dev_t id;
		bool is_subvolume; /* of Btrfs: it has no mark itself */
	} * devices;
	size_t n_devices, cap_devices;
	struct events_parser parser;
	/* A bit for each id that was added.  It keeps most other files out of @queue. */
	atomic_uchar filter[FILTER_BYTES];

	pthread_mutex_t lock;      /* for reading @group, and for the following */
	struct jaco_buf queue;     /* of each event: the id, is_closed, and the name with its NUL */
	uint64_t recent[N_RECENT]; /* some ids in @queue */
	bool is_lost;
};

/* --- events --- */

static void watch_on_event(void *ctx, const struct event *event)
{
	struct watch *watch = ctx;
	uint64_t *recent = &watch->recent[event->id % N_RECENT];
	uint8_t head[ID_BYTES + 1] = {[ID_BYTES] = event->is_closed};

	if (!(watch->filter[event->id / 8 % FILTER_BYTES] & 1U << event->id % 8) ||
	    (*recent == event->id && !*event->name && !event->is_closed))
		return;
	*recent = event->id;
	jaco_le_put(head, event->id, ID_BYTES);
	jaco_buf_add(&watch->queue, head, sizeof(head));
	jaco_buf_add(&watch->queue, event->name, strlen(event->name) + 1);
}

/* A read that leaves room for another event has emptied the kernel's queue. */
static void watch_drain(struct watch *watch)
{
	char data[READ_BYTES];

	for (int i = 0; i < READS_MAX; i++) {
		ssize_t n = read(watch->group, data, sizeof(data));

		if (n < 0 ? errno != EAGAIN : !events_parse(&watch->parser, data, (size_t)n))
			watch->is_lost = true;
		if (n < (ssize_t)sizeof(data) / 2)
			return;
	}
	watch->is_lost = true;
}

static void *watch_run(void *ctx)
{
	struct watch *watch = ctx;
	struct pollfd fds[] = {{.fd = watch->quit, .events = POLLIN},
			       {.fd = watch->group, .events = POLLIN}};

	while (poll(fds, JACO_ARRAY_SIZE(fds), -1) < 0 || !fds[0].revents) {
		(void)pthread_mutex_lock(&watch->lock);
		watch_drain(watch);
		(void)pthread_mutex_unlock(&watch->lock);
		(void)usleep(BATCH_US);
	}
	return NULL;
}

/* A mount replaces files without an event, and may reuse the number of a device. */
static bool watch_has_same_mounts(struct watch *watch)
{
	if (poll(&(struct pollfd){.fd = watch->mounts, .events = POLLPRI}, 1, 0) == 0)
		return true;
	watch->n_devices = 0;
	return false;
}

bool watch_take(struct watch *watch, event_fn *each, void *ctx)
{
	jaco_auto(jaco_buf) struct jaco_buf queue = JACO_BUF_INIT;
	bool is_complete;

	if (!watch->is_on)
		return false;
	(void)pthread_mutex_lock(&watch->lock);
	watch_drain(watch);
	queue = watch->queue;
	is_complete = watch_has_same_mounts(watch) && !watch->is_lost && !queue.overflow;
	watch->queue = JACO_BUF_BOUND(QUEUE_BYTES);
	watch->is_lost = false;
	memset(watch->recent, 0, sizeof(watch->recent));
	(void)pthread_mutex_unlock(&watch->lock);
	for (size_t at = 0; is_complete && at < queue.n;) {
		struct event event = {.id = jaco_le_get((uint8_t *)queue.data + at, ID_BYTES),
				      .is_closed = queue.data[at + ID_BYTES],
				      .name = queue.data + at + ID_BYTES + 1};

		each(ctx, &event);
		at += ID_BYTES + 1 + strlen(event.name) + 1;
	}
	return is_complete;
}

/* --- files --- */

static const char *watch_name_error(int error)
{
	return error == EXDEV                      ? "a Btrfs subvolume"
	       : error == ENOSPC                   ? "fs.fanotify.max_user_marks"
	       : error == EPERM || error == EACCES ? "fanotify is not permitted"
						   : "fanotify is not available";
}

static int watch_mark(const struct watch *watch, int fd, unsigned kind, uint64_t mask)
{
	return fanotify_mark(watch->group, FAN_MARK_ADD | kind, mask, AT_FDCWD,
			     attrs_path_of(fd).text);
}

/* Marks its file system, if the device is new.  NULL: the watch has stopped. */
static const struct watch_device *watch_get_device(struct watch *watch, int fd, dev_t id)
{
	struct watch_device device = {.id = id};
	const char *obstacle;

	for (size_t i = 0; i < watch->n_devices; i++)
		if (watch->devices[i].id == id)
			return &watch->devices[i];
	obstacle = filesystem_find_unreliable_at(fd);
	if (!obstacle && watch_mark(watch, fd, FAN_MARK_FILESYSTEM, MASK) < 0) {
		device.is_subvolume = errno == EXDEV;
		obstacle = device.is_subvolume ? NULL : watch_name_error(errno);
	}
	if (obstacle) {
		watch_stop(watch, obstacle);
		return NULL;
	}
	*JACO_APPEND(watch->devices, watch->n_devices, watch->cap_devices) = device;
	return &watch->devices[watch->n_devices - 1];
}

static bool watch_is_mounted(int fd)
{
	struct statx stx;

	return statx(fd, "", AT_EMPTY_PATH, 0, &stx) < 0 ||
	       (stx.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

/* A directory reports its files, unless they are reached by a name elsewhere.  The kernel accepts
 * these marks since 6.8, and for only one subvolume in a group. */
static void watch_cover(struct watch *watch, int fd, const struct stat *st)
{
	const struct watch_device *device = watch_get_device(watch, fd, st->st_dev);
	bool is_dir = S_ISDIR(st->st_mode);

	if (device && device->is_subvolume &&
	    (is_dir || st->st_nlink > 1 || watch_is_mounted(fd)) &&
	    watch_mark(watch, fd, FAN_MARK_INODE, is_dir ? MASK | FAN_EVENT_ON_CHILD : FILE_MASK) <
		    0)
		watch_stop(watch, watch_name_error(errno));
}

uint64_t watch_add(struct watch *watch, int fd, const struct stat *st)
{
	union {
		struct file_handle head;
		char room[sizeof(struct file_handle) + MAX_HANDLE_SZ];
	} handle = {.head.handle_bytes = MAX_HANDLE_SZ};
	uint64_t id;
	int mount;

	if (watch->is_on)
		watch_cover(watch, fd, st);
	if (watch->is_on && name_to_handle_at(fd, "", &handle.head, &mount, AT_EMPTY_PATH) < 0)
		watch_stop(watch, watch_name_error(errno));
	if (!watch->is_on)
		return 0;
	id = events_make_id(&watch->parser, &handle,
			    sizeof(handle.head) + handle.head.handle_bytes);
	watch->filter[id / 8 % FILTER_BYTES] |= (unsigned char)(1U << id % 8);
	return id;
}

/* The kernel grants a read lease only on such a file, and close(2) ends it at once.  Counting the
 * events would not do: they are merged, and a file may have been open from the start. */
bool watch_is_closed(struct watch *watch, int path_fd)
{
	jaco_auto(names_fd) int fd =
		open(attrs_path_of(path_fd).text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return false;
	if (fcntl(fd, F_SETLEASE, F_RDLCK) == 0)
		return true;
	if (errno == EACCES || errno == EINVAL)
		watch_stop(watch, "leases are not permitted");
	return false;
}

/* --- on and off --- */

static void watch_close(struct watch *watch)
{
	names_fd_cleanup(&watch->group);
	names_fd_cleanup(&watch->mounts);
	names_fd_cleanup(&watch->quit);
	jaco_buf_fini(&watch->queue);
}

/* SIGIO comes if somebody opens a file during its lease. */
void watch_start(struct watch *watch)
{
	watch->parser =
		(struct events_parser){.own_pid = getpid(), .each = watch_on_event, .ctx = watch};
	jaco_random_bytes(watch->parser.seed, sizeof(watch->parser.seed));
	watch->queue = JACO_BUF_BOUND(QUEUE_BYTES);
	watch->quit = eventfd(0, EFD_CLOEXEC);
	watch->mounts = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
	watch->group = fanotify_init(
		FAN_CLOEXEC | FAN_NONBLOCK | FAN_REPORT_FID | FAN_REPORT_DFID_NAME, O_RDONLY);
	watch->is_on = watch->group >= 0 && watch->mounts >= 0 && watch->quit >= 0 &&
		       sigaction(SIGIO, &(struct sigaction){.sa_handler = SIG_IGN}, NULL) == 0 &&
		       pthread_create(&watch->thread, NULL, watch_run, watch) == 0;
	if (watch->is_on)
		return;
	watch->obstacle = watch_name_error(errno);
	watch_close(watch);
}

void watch_stop(struct watch *watch, const char *obstacle)
{
	if (!watch->is_on)
		return;
	watch->is_on = false;
	watch->obstacle = obstacle;
	(void)eventfd_write(watch->quit, 1);
	(void)pthread_join(watch->thread, NULL);
	watch_close(watch);
}

bool watch_is_on(const struct watch *watch)
{
	return watch->is_on;
}

const char *watch_find_obstacle(const struct watch *watch)
{
	return watch->obstacle;
}

struct watch *watch_new(void)
{
	struct watch *watch = jaco_alloc(sizeof(*watch));

	(void)pthread_mutex_init(&watch->lock, NULL);
	return watch;
}

void watch_free(struct watch *watch)
{
	watch_stop(watch, NULL);
	(void)pthread_mutex_destroy(&watch->lock);
	jaco_free(watch->devices);
	jaco_free(watch);
}
