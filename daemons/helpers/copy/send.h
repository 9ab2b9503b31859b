/* SPDX-License-Identifier: Apache-2.0
 *
 * send.h - walks over volumes in passes, and writes records for what changed since the last pass.
 *
 * The files are hostile and may change during a pass.  Each name is opened relative to its
 * directory, and no symbolic link is followed.  A pass during which nothing changes makes the copy
 * equal to the original. */
#pragma once

#include "daemons/helpers/copy/record.h"

struct sender;

/* @base: a directory with one subdirectory per volume.  @out gets the records.  Both descriptors
 * are borrowed. */
struct sender *send_new(int base, int out);
void send_free(struct sender *sender);

/* Tell the receiver how much data to expect, unless its copy is known to be complete. */
int send_total(struct sender *sender, struct jaco_err *err);

int send_pass(struct sender *sender, struct jaco_err *err);

/* Make the receiver flush the copy to its disk and report @end. */
int send_end(struct sender *sender, enum record_end end, struct jaco_err *err);

/* True if the last pass found every file as the one before it did, and had to read none. */
bool send_was_quiet(const struct sender *sender);

/* The name of a file system on which each pass had to read every file; "" if there was none. */
const char *send_find_slow_file_system(const struct sender *sender);

/* --- for standbys --- */

/* Instead of a copy, send what a sender needs to continue this one: its names and hashes.  With
 * that sender's @token (marks.h), most files get a RECORD_MARK instead.  0: none does. */
int send_describe(struct sender *sender, uint64_t token, struct jaco_err *err);

/* The note ORIGIN.  With @boot (marks.h), the receiver is asked for marks. */
int send_origin(struct sender *sender, const char *origin, const char *boot, struct jaco_err *err);

/* Before the first pass: the later ones visit only what is due (due.h). */
void send_watch(struct sender *sender);

/* send_watch(), and read a description from @in.  Returns 1, or 0 if @in has ended. */
int send_load(struct sender *sender, int in, struct jaco_err *err);

int send_note(struct sender *sender, enum record_note note, const char *text, struct jaco_err *err);

/* Continue the search for missed changes.  It reports one as a note, and the next pass sends it. */
int send_audit(struct sender *sender, struct jaco_err *err);

/* The same search through all files at once, before the writers stop for a switch. */
int send_audit_all(struct sender *sender, struct jaco_err *err);

/* After that, let the next snapshot visit only what is due, unless a change was ever missed. */
void send_trust_audit(struct sender *sender);

/* A pass that checks that no file changes meanwhile, and sends the result as a note.  If
 * @is_frozen, the changes stay in memory until that note, so a slow reader cannot delay it.
 * Otherwise it visits every file by default, since it may be the last pass before a switch. */
int send_snapshot(struct sender *sender, bool is_frozen, struct jaco_err *err);
