/* SPDX-License-Identifier: Apache-2.0
 *
 * durable.c - works in rounds: list the images, check the suspect ones, remove the damaged ones,
 * flush, and save the ledger. */
#include "daemons/imaged/store/durable.h"

#include <string.h>
#include <unistd.h>

#include "daemons/imaged/state.h"
#include "daemons/imaged/store/ledger.h"
#include "daemons/imaged/store/room.h"
#include "daemons/imaged/store/scrub.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/fs.h"

#define FILE_MAX    (4U << 20)
#define PATH_BYTES  544
#define INTERVAL_MS 300000 /* for the images that users add, which a reboot would make suspect */
#define RECHECK_MS  1800000
#define RETRY_MS    1000
#define INFO_MS     20 /* while the engine's directory is being queried */
#define CHECKS_MAX  3  /* in a row that lose the connection, before an image goes unchecked */

struct durable {
	struct imaged *im;
	struct ledger ledger;
	char path[PATH_BYTES];
	char write_mark[PATH_BYTES]; /* exists while the engine may have unflushed layers */
	char boot_mark[PATH_BYTES];  /* exists once the images of the previous boot are checked */
	uint64_t saved;              /* hash of the file */
	bool has_written;            /* a write has ended since the last flush began */
	bool is_due;                 /* another round follows the current one */
	int64_t failed_ms;           /* monotonic */
	unsigned n_lost_checks;
	int64_t removal_ms;      /* monotonic: the next try to remove a damaged image */
	int64_t removal_wait_ms; /* before that try; it doubles */
	int64_t recheck_ms;      /* monotonic: when images without a verdict are due */
	struct jaco_timer timer;
	struct engine_call *call;
	struct scrub *scrub;
	struct engine_listed_image image; /* being checked; with the tags that are left to remove */
};

static void durable_request_round(struct durable *durable)
{
	int64_t wait_ms = durable->failed_ms + RETRY_MS - imaged_now(durable->im);

	durable->is_due = true;
	jaco_timer_arm(&durable->timer, JACO_MAX(wait_ms, 0));
}

static void durable_set_mark(const char *path)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (!jaco_fs_exists(path) && jaco_fs_replace_cache(path, "", 0, 0600, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot record the state of images", &err);
}

/* --- the end of a round --- */

static void durable_fail_round(struct durable *durable, const struct jaco_err *err)
{
	durable->failed_ms = imaged_now(durable->im);
	jaco_timer_arm(&durable->timer, durable->im->is_engine_up ? RETRY_MS : INTERVAL_MS);
	engine_resume_inspections(durable->im->engine, err);
}

/* An image without a record is only checked after the next boot, so a full disk blocks nothing. */
static void durable_on_saved(void *ctx, const struct jaco_err *err)
{
	struct durable *durable = ctx;
	bool has_damage = ledger_find_state(&durable->ledger, LEDGER_DAMAGED);
	int64_t wait_ms = durable->removal_ms - imaged_now(durable->im);

	durable->call = NULL;
	if (err) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot record the state of images", err);
		durable->saved = 0;
	} else if (!durable->ledger.is_after_boot) {
		if (has_damage || ledger_has_verdict(&durable->ledger, LEDGER_VERDICT_UNKNOWN))
			(void)unlink(durable->boot_mark); /* or a restart would trust them */
		else
			durable_set_mark(durable->boot_mark);
		if (durable->ledger.n_writes == 0 && !durable->has_written)
			(void)unlink(durable->write_mark);
	}
	if (!has_damage)
		durable->removal_ms = durable->removal_wait_ms = 0;
	jaco_timer_arm(&durable->timer, has_damage ? JACO_MAX(wait_ms, RETRY_MS) : INTERVAL_MS);
	if (durable->is_due)
		durable_request_round(durable);
	engine_resume_inspections(durable->im->engine, NULL);
}

static void durable_on_flushed(void *ctx, const struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct durable *durable = ctx;
	uint64_t before = durable->saved;

	durable->call = NULL;
	(void)ledger_move(&durable->ledger, LEDGER_FLUSHING, err ? LEDGER_SUSPECT : LEDGER_FLUSHED);
	if (err) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot flush images, trying again", err);
		durable->has_written = true;
		durable_fail_round(durable, err);
		return;
	}
	ledger_render(&durable->ledger, &text);
	durable->saved = jaco_hash(JACO_HASH_START, text.data, text.n);
	if (durable->saved == before)
		durable_on_saved(durable, NULL);
	else
		durable->call = engine_flush_file(durable->im->engine, durable->path, &text,
						  durable_on_saved, durable);
}

static void durable_flush(struct durable *durable)
{
	bool is_needed = ledger_move(&durable->ledger, LEDGER_WRITTEN, LEDGER_FLUSHING) > 0 ||
			 durable->has_written;

	durable->has_written = false;
	if (is_needed)
		durable->call =
			engine_flush_images(durable->im->engine, durable_on_flushed, durable);
	else
		durable_on_flushed(durable, NULL);
}

/* --- suspect images --- */

static void durable_check_next(struct durable *durable);

static void durable_set_verdict(struct durable *durable, enum ledger_verdict verdict)
{
	ledger_set_verdict(ledger_get(&durable->ledger, durable->image.id, 0), verdict);
}

/* The verdict comes after the removal: a fetch before it would reuse the damaged layers. */
static void durable_on_removed(void *ctx, const struct jaco_err *err)
{
	struct durable *durable = ctx;

	durable_set_verdict(durable, LEDGER_VERDICT_DAMAGED);
	engine_resume_inspections(durable->im->engine, NULL);
	durable->call = NULL;
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot remove a damaged image", err,
				 KV_STR(image, durable->image.id));
	else
		ledger_forget(&durable->ledger, durable->image.id);
	durable_check_next(durable);
}

/* Without force, the engine keeps an image that a container uses, or that has several tags. */
static void durable_remove_next(void *ctx, const struct jaco_err *ignored)
{
	struct durable *durable = ctx;
	struct engine_listed_image *image = &durable->image;
	struct engine *engine = durable->im->engine;

	if (image->n_names > 1)
		durable->call = engine_image_remove(engine, image->names[--image->n_names],
						    durable_remove_next, durable);
	else
		durable->call = engine_image_remove(engine, image->id, durable_on_removed, durable);
}

static void durable_on_tags(void *ctx, const struct engine_listed_image *image)
{
	struct durable *durable = ctx;

	if (jaco_str_eq(image->id, durable->image.id))
		durable->image = *image;
}

/* An image that cannot be checked may be intact, and may be the only copy. */
static void durable_on_checked(void *ctx, const struct jaco_err *err)
{
	struct durable *durable = ctx;
	const char *id = durable->image.id;

	durable->scrub = NULL;
	if (err && (err->code == JACO_UNAVAILABLE || err->code == JACO_TIMEOUT) &&
	    ++durable->n_lost_checks < CHECKS_MAX) {
		durable_fail_round(durable, err);
		return;
	}
	durable->n_lost_checks = 0;
	if (err && err->code == JACO_VALIDATION_FAILED) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "image is damaged, removing it", err,
				 KV_STR(image, id));
		durable->ledger.doubt_ms = jaco_time_wall_ms();
		durable->call = engine_image_list(durable->im->engine, durable_on_tags,
						  durable_remove_next, durable);
		return;
	}
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot check an image, keeping it", err,
				 KV_STR(image, id));
	else
		jaco_log_info("image is intact", KV_STR(image, id));
	if (err)
		durable->recheck_ms = imaged_now(durable->im) + RECHECK_MS;
	durable_set_verdict(durable, err ? LEDGER_VERDICT_UNKNOWN : LEDGER_VERDICT_INTACT);
	durable_check_next(durable);
}

static void durable_check_next(struct durable *durable)
{
	const struct ledger_entry *entry = ledger_find_state(&durable->ledger, LEDGER_SUSPECT);

	if (!entry) {
		durable_flush(durable);
		return;
	}
	durable->image.n_names = 0;
	(void)jaco_str_copy(durable->image.id, sizeof(durable->image.id), entry->id);
	durable->scrub =
		scrub_begin(durable->im, entry->id, entry->bytes, durable_on_checked, durable);
}

/* --- the start of a round --- */

static void durable_on_image(void *ctx, const struct engine_listed_image *image)
{
	struct durable *durable = ctx;

	ledger_get(&durable->ledger, image->id, jaco_time_wall_ms())->bytes = image->bytes;
}

/* One broken image can fail the whole listing, which must not block the others.  A damaged image
 * is checked again before each removal, since a user may have replaced it.  New images wait for
 * that check, so most rounds leave it out. */
static void durable_on_listed(void *ctx, const struct jaco_err *err)
{
	struct durable *durable = ctx;

	durable->call = NULL;
	if (err && err->code == JACO_UNAVAILABLE) {
		durable_fail_round(durable, err);
		return;
	}
	if (!err)
		ledger_end_listing(&durable->ledger);
	if (imaged_now(durable->im) >= durable->removal_ms) {
		ledger_recheck(&durable->ledger, LEDGER_VERDICT_DAMAGED);
		durable->removal_wait_ms = JACO_MIN(2 * durable->removal_wait_ms, INTERVAL_MS);
		durable->removal_wait_ms = JACO_MAX(durable->removal_wait_ms, RETRY_MS);
		durable->removal_ms = imaged_now(durable->im) + durable->removal_wait_ms;
	}
	if (imaged_now(durable->im) >= durable->recheck_ms)
		ledger_recheck(&durable->ledger, LEDGER_VERDICT_UNKNOWN);
	durable_check_next(durable);
}

static void durable_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct durable *durable = ctx;

	if (durable->call || durable->scrub)
		return;
	if (room_is_info_pending(durable->im)) {
		jaco_timer_arm(timer, INFO_MS);
		return;
	}
	durable->is_due = false;
	ledger_begin_listing(&durable->ledger);
	durable->call = engine_image_list(durable->im->engine, durable_on_image, durable_on_listed,
					  durable);
}

/* --- the guard --- */

static int durable_err_damaged(const struct imaged *im, const char *id, struct jaco_err *err)
{
	const char *engine = engine_info(im->engine)->is_podman ? "podman" : "docker";
	const char *digits = jaco_str_starts(id, "sha256:") ? id + strlen("sha256:") : id;

	jaco_err_set(err, JACO_IMAGE_NOT_FOUND,
		     "a power cut damaged its layers on %s. Try again. If that fails, run %s "
		     "builder prune there, and remove the containers that this lists: %s ps -af "
		     "ancestor=%.12s",
		     im->daemon->host, engine, engine, digits);
	jaco_err_detail(err, "damaged", "%s", id);
	return jaco_err_pass(err);
}

static int durable_admit(void *ctx, const char *id, struct jaco_err *err)
{
	struct durable *durable = ctx;
	const struct ledger_entry *entry = ledger_get(&durable->ledger, id, jaco_time_wall_ms());
	enum ledger_state state = entry->state;

	if (state == LEDGER_SUSPECT && entry->verdict == LEDGER_VERDICT_UNKNOWN)
		return 1; /* it stays in use during another check */
	if (state == LEDGER_DAMAGED) {
		durable->removal_ms = 0; /* the next round, such as that of a new fetch */
		return durable_err_damaged(durable->im, id, err);
	}
	if (state != LEDGER_FLUSHED && !durable->call && !durable->scrub)
		durable_request_round(durable); /* else the end of the current round asks again */
	return state == LEDGER_FLUSHED;
}

/* The round at the start forgets removed images, one of which may be about to return.  Saving the
 * ledger also flushes the mark beside it. */
static void durable_on_write(void *ctx, bool begins)
{
	struct durable *durable = ctx;

	if (begins) {
		durable->ledger.n_writes++;
		durable->saved = 0;
		durable_set_mark(durable->write_mark);
	} else {
		ledger_end_write(&durable->ledger);
		durable->has_written = true;
	}
	durable_request_round(durable);
}

bool durable_is_damaged(const struct imaged *im, const char *id)
{
	const struct ledger *ledger = &im->durable->ledger;
	const struct ledger_entry *entry = JACO_FIND(ledger->entries, ledger->n, .id, id);

	return entry && entry->state == LEDGER_DAMAGED;
}

bool durable_is_damage(const struct jaco_err *err)
{
	return err && jaco_err_get_detail(err, "damaged");
}

void durable_on_engine_up(struct imaged *im)
{
	durable_request_round(im->durable);
}

static void durable_load(struct durable *durable)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (jaco_fs_read(durable->path, FILE_MAX, &text, NULL) < 0)
		return;
	ledger_parse(&durable->ledger, jaco_buf_str(&text));
	durable->saved = jaco_hash(JACO_HASH_START, text.data, text.n);
	durable->ledger.is_after_boot = !jaco_fs_exists(durable->boot_mark);
	durable->has_written = jaco_fs_exists(durable->write_mark);
	if (durable->ledger.is_after_boot && durable->has_written)
		durable->ledger.doubt_ms = jaco_time_wall_ms();
}

void durable_open(struct imaged *im)
{
	static const struct engine_guard guard = {.admit = durable_admit,
						  .on_write = durable_on_write};
	struct durable *durable = jaco_alloc(sizeof(*durable));
	const struct jaco_daemon *daemon = im->daemon;

	im->durable = durable;
	durable->im = im;
	(void)jaco_str_format(durable->path, PATH_BYTES, "%s/" DURABLE_LEDGER, daemon->state_dir);
	(void)jaco_str_format(durable->write_mark, PATH_BYTES, "%s/" DURABLE_WRITE_MARK,
			      daemon->state_dir);
	(void)jaco_str_format(durable->boot_mark, PATH_BYTES, "%s/imaged/" DURABLE_BOOT_MARK,
			      daemon->run_dir);
	durable_load(durable);
	jaco_timer_init(im->loop, &durable->timer, durable_on_timer, durable);
	engine_set_guard(im->engine, &guard, durable);
}

void durable_close(struct imaged *im)
{
	engine_set_guard(im->engine, NULL, NULL);
	engine_cancel(im->durable->call);
	scrub_cancel(im->durable->scrub);
	jaco_timer_fini(&im->durable->timer);
	ledger_fini(&im->durable->ledger);
	jaco_free(im->durable);
	im->durable = NULL;
}
