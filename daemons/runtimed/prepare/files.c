/* SPDX-License-Identifier: Apache-2.0
 *
 * files.c - writes each config and secret under its index, where create/files.c mounts it from. */
#include "daemons/runtimed/prepare/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/runtimed/prepare/namespace.h"
#include "daemons/runtimed/slot/quote.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/engine/create/resolv.h"
#include "libjaco/engine/create/tar.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/records.h"

#define HOST_RESOLV_MAX     (64u << 10)
#define SECRETS_DEADLINE_MS 10000

struct files_state {
	bool is_swept;
};

static void files_base_dir(const struct runtimed *rt, char out[static FILES_DIR_BYTES])
{
	jaco_str_format(out, FILES_DIR_BYTES, "%s/runtimed/files", rt->daemon->run_dir);
}

void files_dir(const struct slot *slot, char out[static FILES_DIR_BYTES])
{
	char base[FILES_DIR_BYTES];

	files_base_dir(slot->rt, base);
	jaco_str_format(out, FILES_DIR_BYTES, "%.300s/%s.%u", base, slot->id, slot->generation);
}

/* Always create a new inode, so that a container that mounts the old file still sees it. */
static int files_replace(const char *path, const void *data, size_t n, mode_t mode, uid_t uid,
			 gid_t gid, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = -1;

	if (unlink(path) < 0 && errno != ENOENT)
		return jaco_err_errno(err, "unlink");
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return jaco_err_errno(err, "open");
	if (n > 0 && write(fd, data, n) != (ssize_t)n)
		return jaco_err_errno(err, "write");
	/* set the mode first: after fchown() the file is no longer ours */
	if (fchmod(fd, mode & 07777) < 0 || fchown(fd, uid, gid) < 0)
		return jaco_err_errno(err, "owner and mode");
	return 0;
}

/* Only its owner may open the file, so take ownership briefly. */
int files_overwrite(const char *path, const void *data, size_t n, mode_t mode, uid_t uid, gid_t gid,
		    struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = -1;

	if (chown(path, getuid(), gid) < 0 || chmod(path, (mode & 07777) | S_IWUSR) < 0)
		return jaco_err_errno(err, "owner and mode");
	fd = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || fchmod(fd, mode & 07777) < 0 || fchown(fd, uid, gid) < 0)
		return jaco_err_errno(err, "open");
	if ((n > 0 && write(fd, data, n) != (ssize_t)n) || ftruncate(fd, (off_t)n) < 0)
		return jaco_err_errno(err, "write");
	return 0;
}

/* Map the container's user or group @id to the host's (userns-remap). */
static uint32_t files_host_id(const struct slot *slot, uint32_t id, bool is_group)
{
	const struct engine_info *info = engine_info(slot->rt->engine);

	if (jaco_str_eq(slot->service->userns_mode, "host"))
		return id;
	return id + (is_group ? info->first_gid : info->first_uid);
}

/* False if the service provides its own resolv.conf. */
static bool files_manages_resolv(const struct jaco_service *service)
{
	return !JACO_FIND(service->mounts, service->n_mounts, .target, RESOLV_CONF) &&
	       !JACO_FIND(service->files, service->n_files, .target, RESOLV_CONF);
}

void files_path(const struct slot *slot, const char *name, char out[static FILES_PATH_BYTES])
{
	char dir[FILES_DIR_BYTES];

	files_dir(slot, dir);
	jaco_str_format(out, FILES_PATH_BYTES, "%s/%s", dir, name);
}

static int files_write_resolv(const struct slot *slot, struct jaco_err *err);

/* The engine reuses this path for containers that share @owner's network, so it must exist. */
static bool files_restore_resolv(const struct slot *owner)
{
	char dir[FILES_DIR_BYTES];
	struct jaco_err err = JACO_ERR_INIT;

	files_dir(owner, dir);
	return owner->service && slot_needs_addresses(owner) &&
	       files_manages_resolv(owner->service) && jaco_fs_mkdirs(dir, 0700, &err) == 0 &&
	       files_write_resolv(owner, &err) == 0;
}

bool files_resolv(const struct slot *slot, char out_path[static FILES_PATH_BYTES])
{
	const struct slot *owner = slot;

	if (!slot->service || !files_manages_resolv(slot->service))
		return false;
	if (slot->service->network_mode == JACO_NETMODE_SERVICE)
		owner = namespace_owner(slot, slot->service->network_service);
	if (!owner || (owner == slot && !slot_needs_addresses(slot)))
		return false;
	files_path(owner, "resolv.conf", out_path);
	return access(out_path, F_OK) == 0 || files_restore_resolv(owner);
}

/* The gateways come from the leases or, for an adopted container, from the subnet records. */
static size_t files_read_gateways(const struct slot *slot,
				  uint32_t gateways[JACO_NETWORKS_PER_SERVICE])
{
	const struct jaco_service *service = slot->service;
	size_t n = 0;

	if (slot->has_leases) {
		for (size_t i = 0; i < slot->n_leases; i++)
			gateways[n++] = slot->leases[i].gateway;
		return n;
	}
	for (size_t i = 0; i < service->n_attachments; i++) {
		const struct wire_subnet *subnet =
			jaco_view_getf(slot->rt->view, "/subnet/%s/%s/%s", slot->deployment,
				       service->attachments[i].network, slot->rt->daemon->host);

		if (subnet && jaco_ipv4_parse(subnet->gateway, &gateways[n]))
			n++;
	}
	return n;
}

static int files_write_resolv(const struct slot *slot, struct jaco_err *err)
{
	uint32_t gateways[JACO_NETWORKS_PER_SERVICE];
	char path[FILES_PATH_BYTES], search[RESOLV_SEARCH_BYTES];
	jaco_auto(jaco_buf) struct jaco_buf host = JACO_BUF_INIT, text = JACO_BUF_INIT;
	size_t n = files_read_gateways(slot, gateways);

	files_path(slot, "resolv.conf", path);
	if (n == 0)
		return access(path, F_OK) == 0
			       ? 0
			       : jaco_err_set(err, JACO_UNAVAILABLE, "its subnet is not known yet");
	(void)jaco_fs_read(RESOLV_CONF, HOST_RESOLV_MAX, &host, NULL); /* a host may have none */
	resolv_host_search(jaco_buf_str(&host), search);
	resolv_render(&text, gateways, n, slot->service, search);
	/* userns-remap: the container's root must be able to write it */
	if (files_host_id(slot, 0, false))
		return files_replace(path, text.data, text.n, 0644, files_host_id(slot, 0, false),
				     files_host_id(slot, 0, true), err);
	return files_replace(path, text.data, text.n, 0644, getuid(), getgid(), err);
}

static int files_write_entry(const struct slot *slot, const char *dir, size_t index,
			     const void *data, size_t n, struct jaco_err *err)
{
	const struct jaco_file *file = &slot->service->files[index];
	char path[FILES_PATH_BYTES];

	jaco_str_format(path, sizeof(path), "%s/%zu", dir, index);
	if ((slot->busy == PLAN_RELOAD ? files_overwrite : files_replace)(
		    path, data, n, file->mode, files_host_id(slot, tar_number(file->uid), false),
		    files_host_id(slot, tar_number(file->gid), true), err) < 0)
		return jaco_err_wrap(err, file->is_secret ? "secret" : "config");
	return 0;
}

int files_put(const struct slot *slot, const struct jaco_file *file, const char *path,
	      struct jaco_err *err)
{
	return files_replace(path, file->content, file->content_bytes, file->mode,
			     files_host_id(slot, tar_number(file->uid), false),
			     files_host_id(slot, tar_number(file->gid), true), err);
}

int files_give(const struct slot *slot, const char *path, struct jaco_err *err)
{
	char user[sizeof("4294967295")];
	uint32_t uid;

	(void)jaco_str_copy(user, sizeof(user), slot->service->user ?: "");
	user[strcspn(user, ":")] = '\0';
	uid = tar_number(user);
	return uid && chown(path, files_host_id(slot, uid, false), (gid_t)-1) < 0
		       ? jaco_err_errno(err, "%s", path)
		       : 0;
}

int files_write(const struct slot *slot, struct jaco_err *err)
{
	const struct jaco_service *service = slot->service;
	bool has_resolv = slot_needs_addresses(slot) && files_manages_resolv(service);
	char dir[FILES_DIR_BYTES];

	files_dir(slot, dir);
	if (has_resolv && (jaco_fs_mkdirs(dir, 0700, err) < 0 || files_write_resolv(slot, err) < 0))
		return jaco_err_wrap(err, "resolv.conf");
	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *file = &service->files[i];

		if (!file->content || file->is_kept || tar_reaches(service, file))
			continue;
		if (jaco_fs_mkdirs(dir, 0700, err) < 0 ||
		    files_write_entry(slot, dir, i, file->content, file->content_bytes, err) < 0)
			return -(int)err->code;
	}
	return 0;
}

/* --- sealed secrets --- */

static bool files_is_fetched(const struct jaco_file *file)
{
	return file->sealed || file->domain;
}

/* The digest of the current certificate of @domain; NULL: there is none. */
static const char *files_find_certificate(const struct slot *slot, const char *domain)
{
	const struct wire_cert_use *use = jaco_records_cert_use(
		jaco_keys_find_deployment(slot->rt->view, slot->deployment), domain);

	return use ? use->digest : NULL;
}

const char *files_missing_certificate(const struct slot *slot)
{
	for (size_t i = 0; !slot->spec->manifest->preview_of && i < slot->service->n_files; i++) {
		const char *domain = slot->service->files[i].domain;

		if (domain && !jaco_str_eq(domain, JACO_COPY_DOMAIN) &&
		    !files_find_certificate(slot, domain))
			return domain;
	}
	return NULL;
}

bool files_need_secrets(const struct slot *slot, bool is_new)
{
	char dir[FILES_DIR_BYTES], path[FILES_PATH_BYTES];

	files_dir(slot, dir);
	for (size_t i = 0; slot->service && i < slot->service->n_files; i++) {
		jaco_str_format(path, sizeof(path), "%s/%zu", dir, i);
		if (files_is_fetched(&slot->service->files[i]) &&
		    (is_new || access(path, F_OK) < 0))
			return true;
	}
	return false;
}

/* Compute the digest of the desired secrets and certificates. */
static void files_digest_secrets(const struct slot *slot,
				 char out_digest[static JACO_SHA256_TEXT_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf all = JACO_BUF_INIT;

	for (size_t i = 0; i < slot->service->n_files; i++) {
		const struct jaco_file *file = &slot->service->files[i];
		const char *text =
			file->domain ? files_find_certificate(slot, file->domain) : file->sealed;

		if (text)
			jaco_buf_printf(&all, "%s\n", text);
	}
	jaco_sha256_text(all.data, all.n, out_digest);
}

/* Secrets change with the replica's revision, and certificates with the deployment's record. */
bool files_have_new_secrets(struct slot *slot)
{
	jaco_auto(jaco_buf) struct jaco_buf known = JACO_BUF_INIT;
	char path[FILES_PATH_BYTES], digest[JACO_SHA256_TEXT_BYTES];

	if (!slot->service || !slot->service->reload_signal || slot->is_once ||
	    (slot->secrets_of == slot->revision && slot->secrets_at == slot->asked_at) ||
	    !files_need_secrets(slot, true) || files_missing_certificate(slot))
		return false;
	files_path(slot, "secrets", path);
	files_digest_secrets(slot, digest);
	(void)jaco_fs_read(path, sizeof(digest), &known, NULL);
	if (!jaco_str_eq(jaco_buf_str(&known), digest))
		return true;
	slot->secrets_of = slot->revision;
	slot->secrets_at = slot->asked_at;
	return false;
}

int files_save_digest(const struct slot *slot, struct jaco_err *err)
{
	char path[FILES_PATH_BYTES];

	if (!slot->service || !slot->service->reload_signal)
		return 0;
	files_path(slot, "secrets", path);
	return files_replace(path, slot->secrets_fetched, strlen(slot->secrets_fetched), 0600,
			     getuid(), getgid(), err);
}

static bool files_find_content(const struct wire_secrets *secrets, const struct jaco_file *file,
			       struct wire_bin *out)
{
	for (size_t i = 0; file->domain && i < secrets->certificates.n; i++) {
		const struct wire_certificate *one = &secrets->certificates.v[i];

		if (!jaco_str_eq(one->domain, file->domain))
			continue;
		*out = jaco_str_eq(file->name, JACO_FILE_KEY)
			       ? one->key
			       : (struct wire_bin){one->chain, strlen(one->chain)};
		return true;
	}
	for (size_t i = 0; !file->domain && i < secrets->items.n; i++)
		if (jaco_str_eq(secrets->items.v[i].name, file->name)) {
			*out = secrets->items.v[i].content;
			return true;
		}
	return false;
}

static int files_write_secrets(const struct slot *slot, const struct wire_secrets *secrets,
			       struct jaco_err *err)
{
	char dir[FILES_DIR_BYTES];

	files_dir(slot, dir);
	if (jaco_fs_mkdirs(dir, 0700, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < slot->service->n_files; i++) {
		const struct jaco_file *file = &slot->service->files[i];
		struct wire_bin content;

		if (!files_is_fetched(file))
			continue;
		if (!files_find_content(secrets, file, &content))
			return jaco_err_set(err, JACO_UNAVAILABLE, "raftd has no secret %.63s",
					    file->name);
		if (!file->domain)
			quote_remember_secret(slot->rt, slot->deployment, content.data, content.n);
		if (files_write_entry(slot, dir, i, content.data, content.n, err) < 0)
			return -(int)err->code;
	}
	/* a reload counts only once the signal has been sent */
	return slot->busy == PLAN_RELOAD ? 0 : files_save_digest(slot, err);
}

void files_recall_secrets(struct slot *slot)
{
	char dir[FILES_DIR_BYTES], path[FILES_PATH_BYTES];

	if (!slot->service || slot->has_recalled_secrets)
		return;
	slot->has_recalled_secrets = true;
	files_dir(slot, dir);
	for (size_t i = 0; i < slot->service->n_files; i++) {
		jaco_auto(jaco_buf) struct jaco_buf content = JACO_BUF_SECRET(0);

		(void)jaco_str_format(path, sizeof(path), "%s/%zu", dir, i);
		if (slot->service->files[i].sealed &&
		    jaco_fs_read(path, JACO_DOCUMENT_MAX, &content, NULL) == 0)
			quote_remember_secret(slot->rt, slot->deployment, content.data, content.n);
	}
}

static void files_on_secrets(void *ctx, const void *reply, const struct jaco_err *why)
{
	struct slot *slot = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	slot->rpc = NULL;
	if (why)
		slot->prepared(slot, why);
	else if (slot->service && files_write_secrets(slot, reply, &err) < 0)
		slot->prepared(slot, &err);
	else
		slot->prepared(slot, NULL);
}

void files_fetch_secrets(struct slot *slot,
			 void (*then)(struct slot *slot, const struct jaco_err *err))
{
	struct wire_secrets_query query = {.deployment = slot->deployment,
					   .revision = slot->spec->revision,
					   .service = slot->service_name};

	/* not when the reply arrives: a certificate may be renewed in between */
	files_digest_secrets(slot, slot->secrets_fetched);
	slot->prepared = then;
	slot->rpc = jaco_client_call(&slot->rt->daemon->raftd, &wire_raftd_deploy_secrets, &query,
				     SECRETS_DEADLINE_MS, files_on_secrets, slot);
}

static void files_remove_dir(const char *dir)
{
	DIR *list = opendir(dir);
	char path[FILES_PATH_BYTES];
	struct dirent *entry;

	if (!list)
		return;
	while ((entry = readdir(list))) {
		if (entry->d_name[0] == '.')
			continue;
		jaco_str_format(path, sizeof(path), "%s/%s", dir, entry->d_name);
		(void)unlink(path);
	}
	(void)closedir(list);
	(void)rmdir(dir);
}

void files_remove(const struct slot *slot)
{
	char dir[FILES_DIR_BYTES];

	files_dir(slot, dir);
	files_remove_dir(dir);
}

static bool files_has_slot(const struct runtimed *rt, const char *path)
{
	char dir[FILES_DIR_BYTES];
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry) {
		files_dir(slot, dir);
		if (jaco_str_eq(dir, path))
			return true;
	}
	return false;
}

/* Once after startup, remove the files of replicas that were deleted while runtimed was down. */
static void files_sweep(struct runtimed *rt, struct pass *pass)
{
	char base[FILES_DIR_BYTES], path[FILES_PATH_BYTES];
	struct dirent *entry;
	DIR *list;

	if (rt->parts.files->is_swept || !rt->is_engine_up || !rt->view->is_current)
		return;
	rt->parts.files->is_swept = true;
	files_base_dir(rt, base);
	list = opendir(base);
	if (!list)
		return;
	while ((entry = readdir(list))) {
		if (entry->d_name[0] == '.')
			continue;
		jaco_str_format(path, sizeof(path), "%s/%s", base, entry->d_name);
		if (!files_has_slot(rt, path))
			files_remove_dir(path);
	}
	(void)closedir(list);
}

const struct part files_part = {.size = sizeof(struct files_state), .sweep = files_sweep};
