/* SPDX-License-Identifier: Apache-2.0
 *
 * certs.c - see certs.h. */
#include "daemons/proxyd/control/certs.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/sock.h"

#define PATHS_ID_BYTES sizeof(uint64_t)
#define PEM_BYTES_MAX  (256 * 1024)
#define REFUSED_MAX    64 /* limit of obs_ingress.refused */
#define FILES_MAX      1024 /* limit of obs_ingress.files */

static int certs_read_bytes(int fd, size_t bytes, const char *path, struct jaco_buf *out,
			    struct jaco_err *err)
{
	char *room = jaco_buf_reserve(out, bytes);
	ssize_t n = 1;

	while (out->n < bytes && n != 0) {
		n = read(fd, room + out->n, bytes - out->n);
		if (n < 0 && errno != EINTR)
			return jaco_err_errno(err, "read %s", path);
		out->n += n > 0 ? (size_t)n : 0;
	}
	room[out->n] = '\0';
	return 0;
}

/* The path comes from a manifest: a FIFO would block the daemon in open(2), and a device might
 * never reach end-of-file. */
static int certs_read_pem(const char *path, struct jaco_buf *out, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0)
		return jaco_err_errno(err, "open %s", path);
	if (!S_ISREG(st.st_mode))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not a regular file", path);
	if (st.st_size > PEM_BYTES_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "%s is larger than %d bytes", path,
				    PEM_BYTES_MAX);
	return certs_read_bytes(fd, (size_t)st.st_size, path, out, err);
}

int certs_load(struct tls_store *store, const uint8_t id[JACO_SHA256_BYTES], const char *cert,
	       const char *key, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf chain_pem = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf key_pem = JACO_BUF_SECRET(0);

	if (certs_read_pem(cert, &chain_pem, err) < 0 || certs_read_pem(key, &key_pem, err) < 0)
		return -(int)err->code;
	return tls_store_add(store, id, jaco_buf_str(&chain_pem), jaco_buf_str(&key_pem), err);
}

/* --- cluster mode --- */

/* State for building one store from the tables. */
struct certs_build {
	struct certs *certs;
	const struct tables *tables;
	const uint8_t *seal_key;
	struct tls_store *store;
	uint8_t (*ids)[JACO_SHA256_BYTES]; /* of the files, then of the stored certificates */
	size_t n_kept;
};

/* Is a TLS store needed even without certificates? */
static bool certs_need_store(const struct tables *tables)
{
	if (tables->has_ask)
		return true;
	for (size_t i = 0; i < tables->n_ports; i++)
		if (tables->ports[i].protocol == TABLES_TLS)
			return true;
	return false;
}

/* @is_served: with the previous version of its files. */
static void certs_refuse(struct certs *certs, const char *domain, bool is_served,
			 const struct jaco_err *err)
{
	JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot load certificate", err, KV_STR(domain, domain));
	if (certs->n_refused == REFUSED_MAX)
		return;
	if (certs->n_refused == 0)
		certs->refused =
			jaco_arena_alloc_n(&certs->arena, REFUSED_MAX, sizeof(*certs->refused));
	certs->refused[certs->n_refused++] = (struct wire_cert_wait){
		.domain = jaco_arena_strdup(&certs->arena, domain),
		.state = is_served ? "outdated" : "refused",
		.message = jaco_arena_strdup(&certs->arena, err->text),
		.since = (uint64_t)jaco_time_wall_ms()};
}

/* The first PATHS_ID_BYTES identify the paths, the others this version of the files. */
static void certs_identify_file(const struct tables_certificate *file,
				uint8_t out_id[static JACO_SHA256_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	const char *const paths[] = {file->cert, file->key};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++) {
		struct stat st = {0};

		(void)stat(paths[i], &st); /* certs_load() reports errors */
		jaco_buf_printf(&buf, "%s %llu %lld %lld.%ld\n", paths[i],
				(unsigned long long)st.st_ino, (long long)st.st_size,
				(long long)st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
	}
	jaco_sha256(jaco_buf_str(&buf), buf.n, out_id);
	memcpy(out_id, &file->paths_hash, PATHS_ID_BYTES);
}

static void certs_identify_stored(const struct wire_cert *cert, const uint8_t *seal_key,
				  uint8_t out_id[static JACO_SHA256_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_SECRET(0);

	if (seal_key)
		jaco_buf_add(&buf, seal_key, JACO_SEAL_KEY_BYTES);
	jaco_buf_printf(&buf, "%s %llu %llu\n", cert->domain, (unsigned long long)cert->issued,
			(unsigned long long)cert->not_after);
	jaco_sha256(jaco_buf_str(&buf), buf.n, out_id);
}

/* Covers only certificate inputs, so replica changes do not rebuild the store. */
static void certs_digest(struct certs_build *f, uint8_t out[static JACO_SHA256_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	const struct tables *tables = f->tables;

	for (size_t i = 0; i < tables->n_certificates; i++)
		certs_identify_file(&tables->certificates[i], f->ids[i]);
	for (size_t i = 0; i < tables->n_stored; i++)
		certs_identify_stored(tables->stored[i], f->seal_key,
				      f->ids[tables->n_certificates + i]);
	jaco_buf_add(&buf, f->ids,
		     (tables->n_certificates + tables->n_stored) * sizeof(f->ids[0]));
	for (size_t i = 0; i < tables->n_domains; i++)
		jaco_buf_printf(&buf, "%s %zu\n", tables->domains[i].name,
				tables->domains[i].certificate);
	jaco_buf_printf(&buf, "%d", certs_need_store(tables));
	jaco_sha256(jaco_buf_str(&buf), buf.n, out);
}

/* Returns the index in the store.  If the files cannot be loaded, as between the copy of the
 * certificate and that of the key, sets @err and keeps their previous version, if there is one. */
static int certs_add_file(struct certs_build *f, const struct tables_domain *d,
			  struct jaco_err *err)
{
	const struct tables_certificate *c = &f->tables->certificates[d->certificate];
	const uint8_t *id = f->ids[d->certificate];
	int number = tls_store_keep(f->store, f->certs->store, d->name, id, JACO_SHA256_BYTES);

	if (number >= 0) {
		f->n_kept++;
		return number;
	}
	number = certs_load(f->store, id, c->cert, c->key, err);
	return number >= 0 ? number
			   : tls_store_keep(f->store, f->certs->store, d->name, id, PATHS_ID_BYTES);
}

static void certs_list_file(struct certs_build *f, const char *domain, int number)
{
	struct certs *certs = f->certs;
	struct wire_cert_wait file = {.state = "file"};

	if (certs->n_files == FILES_MAX)
		return;
	file.domain = jaco_arena_strdup(&certs->arena, domain);
	tls_store_validity(f->store, number, &file.since, &file.ends);
	*JACO_ARENA_APPEND(&certs->arena, certs->files, certs->n_files) = file;
}

static void certs_add_files(struct certs_build *f)
{
	const struct tables *tables = f->tables;
	struct file {
		int number; /* index in the store + 1; 0: not read yet; negative: failed */
		struct jaco_err err;
	} *files = jaco_alloc((tables->n_certificates + 1) * sizeof(*files));

	for (size_t i = 0; i < tables->n_domains; i++) {
		const struct tables_domain *d = &tables->domains[i];
		struct file *file = &files[d->certificate];
		struct jaco_err err = JACO_ERR_INIT;

		if (!file->number) {
			int number = certs_add_file(f, d, &file->err);

			file->number = number < 0 ? number : number + 1;
		}
		if (file->number > 0 &&
		    tls_store_serve(f->store, file->number - 1, d->name, &err) < 0)
			certs_refuse(f->certs, d->name, false, &err);
		else if (file->err.code != JACO_OK)
			certs_refuse(f->certs, d->name, file->number > 0, &file->err);
		if (file->number > 0 && err.code == JACO_OK)
			certs_list_file(f, d->name, file->number - 1);
	}
	jaco_free(files);
}

static int certs_add_stored(struct certs_build *f, const struct wire_cert *cert, const uint8_t *id,
			    struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf key_pem = JACO_BUF_SECRET(0);
	int number = tls_store_keep(f->store, f->certs->store, cert->domain, id, JACO_SHA256_BYTES);
	char name[JACO_KEY_MAX];

	if (number >= 0) {
		f->n_kept++;
	} else {
		(void)jaco_str_format(name, sizeof(name), "/cert/%s", cert->domain);
		if (jaco_seal_open(f->seal_key, name, cert->key.data, cert->key.n, &key_pem, err) <
		    0)
			return -(int)err->code;
		number = tls_store_add(f->store, id, cert->chain, jaco_buf_str(&key_pem), err);
	}
	return number < 0 ? number : tls_store_serve(f->store, number, cert->domain, err);
}

static void certs_fill(struct certs_build *f)
{
	const struct tables *tables = f->tables;

	certs_add_files(f);
	for (size_t i = 0; i < tables->n_stored && f->seal_key; i++) {
		struct jaco_err err = JACO_ERR_INIT;

		if (certs_add_stored(f, tables->stored[i], f->ids[tables->n_certificates + i],
				     &err) < 0)
			certs_refuse(f->certs, tables->stored[i]->domain, false, &err);
	}
	jaco_log_info("certificates loaded",
		      KV_INT(count, tables->n_certificates + tables->n_stored - f->n_kept));
}

static uint64_t certs_hash_files(const struct tables *tables)
{
	uint64_t hash = JACO_HASH_START;
	uint8_t id[JACO_SHA256_BYTES];

	for (size_t i = 0; i < tables->n_certificates; i++) {
		certs_identify_file(&tables->certificates[i], id);
		hash = jaco_hash(hash, id, sizeof(id));
	}
	return hash;
}

bool certs_have_changed(const struct certs *certs, const struct tables *tables)
{
	return certs_hash_files(tables) != certs->files_hash;
}

struct tls_store *certs_follow(struct certs *certs, const struct tables *tables,
			       const uint8_t *seal_key)
{
	size_t n = tables->n_certificates + tables->n_stored;
	struct certs_build f = {.certs = certs,
				.tables = tables,
				.seal_key = seal_key,
				.ids = jaco_alloc((n + 1) * sizeof(f.ids[0]))};
	uint8_t digest[JACO_SHA256_BYTES];

	certs_digest(&f, digest);
	certs->files_hash =
		jaco_hash(JACO_HASH_START, f.ids, tables->n_certificates * sizeof(f.ids[0]));
	if (!certs->is_filled || memcmp(digest, certs->digest, sizeof(digest)) != 0) {
		jaco_arena_reset(&certs->arena);
		certs->n_refused = certs->n_files = 0;
		certs->files = NULL;
		if (n || certs_need_store(tables)) {
			f.store = tls_store_new();
			certs_fill(&f);
		}
		tls_store_unref(certs->store);
		certs->store = f.store;
		certs->is_filled = true;
		memcpy(certs->digest, digest, sizeof(digest));
	}
	jaco_free(f.ids);
	return certs->store ? tls_store_ref(certs->store) : NULL;
}

void certs_fini(struct certs *certs)
{
	tls_store_unref(certs->store);
	jaco_arena_fini(&certs->arena);
	*certs = (struct certs){.store = NULL};
}
