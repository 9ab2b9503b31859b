/* SPDX-License-Identifier: Apache-2.0
 *
 * tar.h - the headers of an entry in a tar archive, and a reader that splits a stream at them
 * (POSIX.1-2008, pax, "ustar Interchange Format" and "pax Header Block"; GNU long names). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define JACO_TAR_BLOCK      512
#define JACO_TAR_PATH_BYTES 4096 /* PATH_MAX of Linux */

struct jaco_tar_head {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type;
	char link[100], magic[6], version[2], user[32], group[32], major[8], minor[8], prefix[155];
	char rest[12];
};

/* Returns a header with all fields set except the names and the checksum. */
struct jaco_tar_head jaco_tar_head(char type, uint32_t mode, uint32_t uid, uint32_t gid,
				   uint64_t size, uint64_t mtime);

/* Write @value in octal to a field of @n bytes.  Check the range with jaco_tar_fits(). */
void jaco_tar_set(char *field, size_t n, uint64_t value);
#define jaco_tar_fits(field, value) ((uint64_t)(value) >> 3 * (sizeof(field) - 1) == 0)

/* Set the checksum, after all other fields. */
void jaco_tar_seal(struct jaco_tar_head *head);
bool jaco_tar_is_sealed(const struct jaco_tar_head *head);

/* Read an octal number, or a binary one as GNU tar writes it.  False: not a number. */
bool jaco_tar_number(const char *field, size_t n, uint64_t *out);

/* Split the pax record "LENGTH KEY=VALUE\n" at the start of the @n bytes of @text.  Returns its
 * length, or 0 if it is malformed. */
size_t jaco_tar_record(char *text, size_t n, char **out_key, char **out_value);

/* What the headers of one entry say together.  Zero-initialized: nothing yet. */
struct jaco_tar_entry {
	char path[JACO_TAR_PATH_BYTES], link[JACO_TAR_PATH_BYTES];
	uint64_t size; /* of the content that follows */
	uint64_t uid, gid;
	bool has_size, has_uid, has_gid; /* from an extension */
	bool is_cut;                     /* a name is too long, or has a NUL */
	bool is_sparse;                  /* the content is not that of the file */
};

/* Is the content of @head a description of the next entry? */
bool jaco_tar_is_extension(const struct jaco_tar_head *head);

/* Add the @n bytes of an extension of @type to @entry.  False: they are malformed. */
bool jaco_tar_extend(struct jaco_tar_entry *entry, char type, const char *text, size_t n);

/* Take from the entry's own @head what no extension has set.  False: it has an invalid number. */
bool jaco_tar_complete(struct jaco_tar_entry *entry, const struct jaco_tar_head *head);

/* Prepare @entry for the next headers. */
void jaco_tar_reset(struct jaco_tar_entry *entry);

enum jaco_tar_part { JACO_TAR_PARTIAL_HEAD, JACO_TAR_HEAD, JACO_TAR_CONTENT, JACO_TAR_PADDING };

/* Zero-initialized: at the start of an archive. */
struct jaco_tar_reader {
	struct jaco_tar_head head;
	uint64_t left; /* of the content.  The caller checks each header, and then sets this */
	size_t n_head, padding;
};

/* Take the next part from the @n > 0 bytes at @data.  Returns how many of them it has. */
size_t jaco_tar_take(struct jaco_tar_reader *reader, const void *data, size_t n,
		     enum jaco_tar_part *out_part);
