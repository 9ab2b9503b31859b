/* SPDX-License-Identifier: Apache-2.0
 *
 * hasher.c - see hasher.h.
 *
 * One lock guards the line and the memory; it is never held while a hash is worked out.  A request
 * is a `hasher_ask`; those with the same question share a task.  Once a task is done, its asks
 * travel home in the workers' mailboxes, and only their workers touch them. */
#include "daemons/proxyd/client/hasher.h"

#include <crypt.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/queue.h>

#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"

#define THREADS_MAX 4
#define TASKS_MAX   256
#define SHARE       32 /* an address gets no more once it has 1/32 of the places left */
#define KEPT_MS     (10 * 60 * 1000LL)
#define KEPT_SETS   512
#define KEPT_WAYS   8

LIST_HEAD(ask_list, hasher_ask);

struct hasher_ask {
	LIST_ENTRY(hasher_ask) link;
	struct task *task; /* under the lock; NULL: done, on its way home or there */
	struct worker *worker;
	struct hasher_wait *wait; /* NULL: forgotten on its way home */
	uint8_t digest[JACO_SHA256_BYTES];
	bool is_right;
};

struct task {
	TAILQ_ENTRY(task) link;
	struct ask_list asks;
	uint8_t digest[JACO_SHA256_BYTES];
	struct jaco_netmatch_ip source;
	uint64_t turn;
	bool is_running;
	bool is_decoy;
	char *hash, *password;
};

struct kept {
	uint8_t digest[JACO_SHA256_BYTES];
	int64_t until_ms;
};

struct hasher {
	pthread_mutex_t lock;
	pthread_cond_t more;
	pthread_t threads[THREADS_MAX];
	unsigned n_threads;
	bool is_stopping;
	TAILQ_HEAD(, task) tasks;
	unsigned n_tasks;
	uint64_t turn; /* of the last one begun */
	_Atomic uint64_t n_done;
	uint8_t secret[JACO_SHA256_BYTES];
	struct kept kept[KEPT_SETS][KEPT_WAYS];
};

/* --- what is remembered --- */

static void digest_of(const struct hasher *h, const struct hasher_question *q,
		      uint8_t out[JACO_SHA256_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_SECRET(0);

	jaco_buf_add(&buf, h->secret, sizeof(h->secret));
	jaco_buf_add_char(&buf, q->is_decoy ? 'd' : 'p');
	jaco_buf_add(&buf, q->hash, strlen(q->hash) + 1);
	jaco_buf_add_str(&buf, q->credentials);
	jaco_sha256(buf.data, buf.n, out);
}

static struct kept *set_of(struct hasher *h, const uint8_t *digest)
{
	return h->kept[(digest[0] | digest[1] << 8) % KEPT_SETS];
}

static bool is_kept(struct hasher *h, const uint8_t *digest, int64_t now_ms)
{
	const struct kept *set = set_of(h, digest);

	for (size_t i = 0; i < KEPT_WAYS; i++)
		if (set[i].until_ms > now_ms &&
		    jaco_secret_eq(set[i].digest, digest, JACO_SHA256_BYTES))
			return true;
	return false;
}

static void keep(struct hasher *h, const uint8_t *digest)
{
	struct kept *set = set_of(h, digest), *oldest = set;

	for (size_t i = 1; i < KEPT_WAYS; i++)
		if (set[i].until_ms < oldest->until_ms)
			oldest = &set[i];
	memcpy(oldest->digest, digest, JACO_SHA256_BYTES);
	oldest->until_ms = jaco_time_now_ms() + KEPT_MS;
}

/* --- the line; all under the lock --- */

static struct task *new_task(const struct hasher_question *q, const uint8_t *digest, uint64_t turn)
{
	struct task *t = jaco_alloc(sizeof(*t));

	memcpy(t->digest, digest, sizeof(t->digest));
	t->source = q->source;
	t->turn = turn;
	t->is_decoy = q->is_decoy;
	t->hash = jaco_strdup(q->hash);
	t->password = jaco_strdup(strchr(q->credentials, ':') + 1);
	LIST_INIT(&t->asks);
	return t;
}

static void remove_task(struct hasher *h, struct task *t)
{
	TAILQ_REMOVE(&h->tasks, t, link);
	h->n_tasks--;
}

static void free_task(struct task *t)
{
	jaco_wipe(t->password, strlen(t->password));
	jaco_free(t->password);
	jaco_free(t->hash);
	jaco_free(t);
}

/* The task that answers @q, begun if need be.  NULL: its address has its share already. */
static struct task *get_task(struct hasher *h, const struct hasher_question *q,
			     const uint8_t *digest)
{
	uint64_t turn = h->turn;
	unsigned n_own = 0;
	struct task *t;

	TAILQ_FOREACH(t, &h->tasks, link) {
		if (memcmp(t->digest, digest, JACO_SHA256_BYTES) == 0)
			return t;
		if (memcmp(&t->source, &q->source, sizeof(q->source)) != 0)
			continue;
		n_own++;
		turn = JACO_MAX(turn, t->turn + 1);
	}
	if (h->n_tasks == TASKS_MAX || n_own > (TASKS_MAX - h->n_tasks) / SHARE)
		return NULL;
	t = new_task(q, digest, turn);
	TAILQ_INSERT_TAIL(&h->tasks, t, link);
	h->n_tasks++;
	pthread_cond_signal(&h->more);
	return t;
}

/* The first to come among those whose turn is first. */
static struct task *find_next(struct hasher *h)
{
	struct task *t, *next = NULL;

	TAILQ_FOREACH(t, &h->tasks, link)
		if (!t->is_running && (!next || t->turn < next->turn))
			next = t;
	return next;
}

/* --- its threads --- */

/* NULL: the end. */
static struct task *begin_task(struct hasher *h)
{
	struct task *t = NULL;

	pthread_mutex_lock(&h->lock);
	while (!h->is_stopping && !(t = find_next(h)))
		pthread_cond_wait(&h->more, &h->lock);
	if (h->is_stopping)
		t = NULL;
	if (t) {
		t->is_running = true;
		h->turn = t->turn;
	}
	pthread_mutex_unlock(&h->lock);
	return t;
}

static bool is_password(const struct task *t, struct crypt_data *data)
{
	const char *got = crypt_rn(t->password, t->hash, data, sizeof(*data)); /* NULL: unusable */
	size_t n = strlen(t->hash);
	bool ok = got && strlen(got) == n && n > 3 && jaco_secret_eq(got, t->hash, n);

	jaco_wipe(data, sizeof(*data));
	return ok;
}

/* On the worker's thread. */
static void come_home(struct worker *worker, void *arg)
{
	struct hasher_ask *ask = arg;

	if (!ask->wait) {
		jaco_free(ask);
		return;
	}
	ask->wait->is_waiting = false;
	ask->wait->fn(ask->wait);
}

static void end_task(struct hasher *h, struct task *t, bool is_right)
{
	struct hasher_ask *ask, *next;

	pthread_mutex_lock(&h->lock);
	remove_task(h, t);
	if (is_right)
		keep(h, t->digest);
	LIST_FOREACH(ask, &t->asks, link) {
		ask->is_right = is_right;
		ask->task = NULL;
	}
	pthread_mutex_unlock(&h->lock);
	atomic_fetch_add_explicit(&h->n_done, 1, memory_order_relaxed);
	for (ask = LIST_FIRST(&t->asks); ask; ask = next) {
		next = LIST_NEXT(ask, link); /* it may be gone once it is posted */
		worker_post(ask->worker, come_home, ask);
	}
	free_task(t);
}

static void *thread_main(void *arg)
{
	struct hasher *h = arg;
	struct crypt_data *data = jaco_alloc(sizeof(*data));
	struct task *t;

	pthread_setname_np(pthread_self(), "proxyd/hash");
	while ((t = begin_task(h)))
		end_task(h, t, is_password(t, data) && !t->is_decoy);
	jaco_free(data);
	return NULL;
}

/* --- asking --- */

static struct hasher_ask *new_ask(struct worker *worker, struct task *t, struct hasher_wait *wait)
{
	struct hasher_ask *ask = jaco_alloc(sizeof(*ask));

	ask->task = t;
	ask->worker = worker;
	ask->wait = wait;
	memcpy(ask->digest, t->digest, sizeof(ask->digest));
	LIST_INSERT_HEAD(&t->asks, ask, link);
	return ask;
}

static enum hasher_verdict ask_anew(struct worker *worker, const struct hasher_question *q,
				    const uint8_t *digest, struct hasher_wait *wait)
{
	struct hasher *h = worker->hasher;
	struct task *t = NULL;
	bool is_known;

	pthread_mutex_lock(&h->lock);
	is_known = is_kept(h, digest, worker->now_ms);
	if (!is_known)
		t = get_task(h, q, digest);
	if (t)
		wait->ask = new_ask(worker, t, wait);
	pthread_mutex_unlock(&h->lock);
	wait->is_waiting = t != NULL;
	return is_known ? HASHER_RIGHT : t ? HASHER_WAIT : HASHER_BUSY;
}

enum hasher_verdict hasher_check(struct worker *worker, const struct hasher_question *q,
				 struct hasher_wait *wait)
{
	uint8_t digest[JACO_SHA256_BYTES];
	bool is_answered, is_right;

	digest_of(worker->hasher, q, digest);
	/* The table may have changed meanwhile, and the question with it. */
	is_answered = wait->ask && jaco_secret_eq(wait->ask->digest, digest, sizeof(digest));
	is_right = is_answered && wait->ask->is_right;
	hasher_forget(wait);
	if (is_answered)
		return is_right ? HASHER_RIGHT : HASHER_WRONG;
	return ask_anew(worker, q, digest, wait);
}

/* Leave the task, which goes when nobody else wants it; or be freed on the way home. */
static void withdraw(struct hasher_ask *ask)
{
	struct hasher *h = ask->worker->hasher;
	struct task *t;

	pthread_mutex_lock(&h->lock);
	ask->wait = NULL;
	t = ask->task;
	if (t) {
		LIST_REMOVE(ask, link);
		jaco_free(ask);
	}
	if (t && !t->is_running && LIST_EMPTY(&t->asks)) {
		remove_task(h, t);
		free_task(t);
	}
	pthread_mutex_unlock(&h->lock);
}

void hasher_forget(struct hasher_wait *wait)
{
	if (wait->is_waiting)
		withdraw(wait->ask);
	else
		jaco_free(wait->ask);
	wait->ask = NULL;
	wait->is_waiting = false;
}

/* --- life --- */

int hasher_open(struct hasher **out, unsigned n_threads, struct jaco_err *err)
{
	struct hasher *h = jaco_alloc(sizeof(*h));
	sigset_t all, before;
	int rc = 0;

	pthread_mutex_init(&h->lock, NULL);
	pthread_cond_init(&h->more, NULL);
	TAILQ_INIT(&h->tasks);
	jaco_random_bytes(h->secret, sizeof(h->secret));
	*out = h;
	n_threads = JACO_MIN(n_threads, THREADS_MAX);
	sigfillset(&all); /* signals belong to the control thread */
	pthread_sigmask(SIG_BLOCK, &all, &before);
	while (rc == 0 && h->n_threads < n_threads) {
		rc = pthread_create(&h->threads[h->n_threads], NULL, thread_main, h);
		h->n_threads += rc == 0;
	}
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rc ? jaco_err_set(err, JACO_INTERNAL, "thread: %s", strerror(rc)) : 0;
}

void hasher_stop(struct hasher *h)
{
	if (!h)
		return;
	pthread_mutex_lock(&h->lock);
	h->is_stopping = true;
	pthread_cond_broadcast(&h->more);
	pthread_mutex_unlock(&h->lock);
	for (unsigned i = 0; i < h->n_threads; i++)
		pthread_join(h->threads[i], NULL);
	h->n_threads = 0;
}

void hasher_close(struct hasher *take_hasher)
{
	if (!take_hasher)
		return;
	JACO_ASSERT(TAILQ_EMPTY(&take_hasher->tasks));
	pthread_cond_destroy(&take_hasher->more);
	pthread_mutex_destroy(&take_hasher->lock);
	jaco_wipe(take_hasher->secret, sizeof(take_hasher->secret));
	jaco_free(take_hasher);
}

uint64_t hasher_count(const struct hasher *h)
{
	return atomic_load_explicit(&h->n_done, memory_order_relaxed);
}
