/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/account.h"

#include <string.h>

#include <openssl/evp.h>

#include "daemons/certd/acme/jose.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/crypto/ssl.h"
#include "libjaco/daemon/accounts.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/faults.h"

#define EAB_BYTES_MAX 16384
#define STALE_MS      UINT64_C(3600000)

#define REGISTER_MS      UINT64_C(5000)
#define REGISTER_POLL_MS INT64_C(200)

static const struct jaco_view_entry *account_entry(const struct certd *certd, const char *directory,
						   const char *contact)
{
	const struct jaco_view_entry *entry, *best = NULL;
	unsigned highest = 0;

	JACO_VIEW_FOREACH(&certd->daemon->view, JACO_ACCOUNTS, entry) {
		unsigned rank = jaco_accounts_rank(entry->key, entry->msg, directory, contact);

		if (rank <= highest)
			continue;
		highest = rank;
		best = entry;
	}
	return best;
}

const struct wire_acme_account *account_find(const struct certd *certd, const char *directory,
					     const char *contact)
{
	const struct jaco_view_entry *entry = account_entry(certd, directory, contact);

	return entry ? entry->msg : NULL;
}

/* --- dns-persist-01 --- */

bool account_is_stale(const struct wire_acme_account *account)
{
	int64_t now_ms = jaco_time_wall_ms();

	return account->looked + STALE_MS <= (uint64_t)now_ms ||
	       jaco_skew_is_future((int64_t)account->looked, now_ms);
}

bool account_choose(struct order *order)
{
	const struct jaco_config_list *list = &order->certd->daemon->config.acme_ca;

	for (size_t i = 0; i < list->n; i++) {
		size_t turn = (order->turn + i) % list->n;
		const struct wire_acme_account *account =
			account_find(order->certd, list->v[turn], order->contact);

		if (account && account->uri && !*account->uri && !account_is_stale(account))
			continue;
		order->turn = (uint32_t)turn;
		return true;
	}
	return false;
}

/* Set the account URI and issuer for TXT records, from the directory or an earlier challenge. */
static void account_set_uri(struct order *order)
{
	const struct answer_directory *directory = &order->session.directory;
	const struct wire_acme_account *known =
		jaco_view_get(&order->certd->daemon->view, order->account.name);
	char thumbprint[JOSE_THUMBPRINT_BYTES];
	struct jaco_err err = JACO_ERR_INIT;

	order->account.uri[0] = order->account.issuer[0] = '\0';
	order->account.looked = (uint64_t)jaco_time_wall_ms();
	if (directory->account_prefix[0]) {
		if (jose_thumbprint(order->account.key, thumbprint, &err) >= 0 &&
		    jaco_txtproof_uri(directory->account_prefix, thumbprint, order->session.account,
				      order->account.uri))
			(void)jaco_str_copy(order->account.issuer, sizeof(order->account.issuer),
					    directory->issuer);
	} else if (directory->issuer[0]) {
		order->account.looked = known && known->url ? known->looked : 0;
		if (order->account.looked && known->uri && known->issuer) {
			(void)jaco_str_copy(order->account.uri, sizeof(order->account.uri),
					    known->uri);
			(void)jaco_str_copy(order->account.issuer, sizeof(order->account.issuer),
					    known->issuer);
		}
	}
}

/* Does the stored account need an update?  "No dns-persist-01" is refreshed once it is stale. */
static bool account_has_changed(const struct order *order)
{
	const struct wire_acme_account *known =
		jaco_view_get(&order->certd->daemon->view, order->account.name);

	return !known ||
	       !jaco_str_eq(known->contact ? known->contact : "", order->account.contacts) ||
	       !jaco_str_eq(known->uri, order->account.uri) ||
	       !jaco_str_eq(known->issuer, order->account.issuer) ||
	       (!order->account.uri[0] && order->account.looked >= known->looked + STALE_MS);
}

static void account_fail_unsupported(struct order *order)
{
	struct jaco_err err = JACO_ERR_INIT;

	(void)jaco_err_set(&err, JACO_CERT_FAILED, JACO_TXTPROOF_UNREAD,
			   order->session.directory_url, order->domain);
	order_fail(order, &err, true);
}

/* Does the TXT record name this account?  A forced order assumes that it does. */
static bool account_is_named(const struct order *order)
{
	return order->account.uri[0] &&
	       (order->is_forced || strcmp(order->account.uri, order->precheck.uri) == 0 ||
		strcmp(order->session.account, order->precheck.uri) == 0);
}

static void account_end_order(struct order *order)
{
	if (order->is_forced)
		account_fail_unsupported(order);
	else
		order_release(order); /* the user must create the TXT record first */
}

static void account_on_ready(struct order *order)
{
	const struct answer_directory *directory = &order->session.directory;
	bool is_uri_pending =
		!order->account.uri[0] && directory->issuer[0] && !directory->account_prefix[0];

	if (!order->is_dns_persist || is_uri_pending || account_is_named(order))
		order->account.next(order);
	else
		account_end_order(order);
}

/* --- contacts of all deployments that use the account (RFC 8555 section 7.3.2) --- */

static bool contact_is_used(const struct certd *certd, const char *address)
{
	const struct jaco_view_entry *entry;

	if (strcmp(certd->daemon->config.acme_email, address) == 0)
		return true;
	JACO_VIEW_FOREACH(&certd->daemon->view, "/deployment/", entry)
		if (jaco_str_eq(((const struct wire_deployment *)entry->msg)->acme_email, address))
			return true;
	return false;
}

static void contact_add(const char *address, char out[static CONTACT_BYTES])
{
	size_t n = strlen(out);

	if (n + strlen(address) + 2 <= CONTACT_BYTES)
		(void)jaco_str_format(out + n, CONTACT_BYTES - n, "%s%s", n ? " " : "", address);
}

/* Add @contact ("": none) to @known, the account's addresses, and drop addresses that neither a
 * deployment nor the configuration uses any more. */
static void contact_merge(const struct certd *certd, const char *known, const char *contact,
			  char out[static CONTACT_BYTES])
{
	char copy[CONTACT_BYTES], *save = NULL, *word;
	bool is_known = !*contact;

	(void)jaco_str_copy(copy, sizeof(copy), known);
	out[0] = '\0';
	for (word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save)) {
		bool is_own = strcmp(word, contact) == 0;

		is_known |= is_own;
		if (is_own || contact_is_used(certd, word))
			contact_add(word, out);
	}
	if (!is_known)
		contact_add(contact, out);
}

/* Append "contact":[...] to a JSON object. */
static void contact_write(const char *contacts, struct jaco_buf *out)
{
	char copy[CONTACT_BYTES], *save = NULL, *word;
	const char *comma = "";

	(void)jaco_str_copy(copy, sizeof(copy), contacts);
	jaco_buf_add_str(out, "\"contact\":[");
	for (word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save)) {
		jaco_buf_printf(out, "%s\"mailto:%s\"", comma, word);
		comma = ",";
	}
	jaco_buf_add_char(out, ']');
}

/* --- the account --- */

static void account_put(struct order *order, struct txn *txn)
{
	jaco_auto(jaco_buf) struct jaco_buf pem = JACO_BUF_SECRET(0), sealed = JACO_BUF_INIT;
	struct wire_acme_account record = {
		.directory = order->session.directory_url,
		.contact = order->account.contacts[0] ? order->account.contacts : NULL,
		.url = order->session.account[0] ? order->session.account : NULL,
		.created = (uint64_t)jaco_time_wall_ms(),
	};

	if (record.url) {
		record.uri = order->account.uri;
		record.issuer = order->account.issuer;
		if (order->account.looked)
			JACO_SET(&record, acme_account, looked, order->account.looked);
	}
	if (jose_key_render(order->account.key, &pem, &txn->err) < 0 ||
	    jaco_seal_close(order->certd->acme_key, order->account.name, pem.data, pem.n, &sealed,
			    &txn->err) < 0)
		return;
	record.key = (struct wire_bin){sealed.data, sealed.n};
	txn_put(txn, order->account.name, &wire_acme_account_desc, &record);
}

static void account_write(struct order *order, void (*next)(struct order *order))
{
	struct txn txn = TXN_INIT;

	account_put(order, &txn);
	order_put_lease(order, &txn);
	order_write(order, &txn, next);
}

static void account_learn_uri(struct order *order, const char *uri, const char *issuer)
{
	bool is_supported = *issuer && jaco_txtproof_is_uri(uri);

	(void)jaco_str_copy(order->account.uri, sizeof(order->account.uri),
			    is_supported ? uri : "");
	(void)jaco_str_copy(order->account.issuer, sizeof(order->account.issuer),
			    is_supported ? issuer : "");
	order->account.looked = (uint64_t)jaco_time_wall_ms();
}

bool account_learn(struct order *order, const struct answer_authorization *authz)
{
	const char *uri = authz->txt_account[0] ? authz->txt_account : order->session.account;

	if (!order->session.directory.account_prefix[0])
		account_learn_uri(order, uri, authz->txt_url[0] ? authz->txt_issuer : "");
	if (account_is_named(order))
		return true;
	account_write(order, account_end_order);
	return false;
}

void account_assume(struct order *order)
{
	account_learn_uri(order, order->session.account, order->session.directory.issuer);
	account_write(order, account_end_order);
}

static void account_on_registered(void *ctx, const struct session_answer *answer,
				  const struct jaco_err *err)
{
	struct jaco_err invalid = JACO_ERR_INIT;
	struct order *order = ctx;

	if (!answer) {
		order_fail_request(order, err);
		return;
	}
	if (!answer->location[0]) {
		(void)jaco_err_set(&invalid, JACO_CERT_FAILED,
				   "the authority did not return an account URL");
		order_fail(order, &invalid, true);
		return;
	}
	(void)jaco_str_copy(order->session.account, sizeof(order->session.account),
			    answer->location);
	jaco_log_notice("account at an authority",
			KV_STR(address, &order->session.directory_url[0]),
			KV_STR(reason, &order->session.directory.terms[0]));
	account_set_uri(order);
	account_write(order, account_on_ready);
}

/* Each line of acme_eab has a key id, a key and, with several authorities, the directory URL. */
static int account_add_binding(struct order *order, struct jaco_buf *out, struct jaco_err *err)
{
	const char *path = order->certd->daemon->config.acme_eab;
	const char *directory = order->session.directory_url;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	char *save = NULL, *line;

	if (!*path)
		return jaco_faults_set(err, JACO_FAULTS_EAB_MISSING,
				       JACO_VALUES("authority", directory));
	if (jaco_fs_read(path, EAB_BYTES_MAX, &text, err) < 0)
		return jaco_err_wrap(err, "acme_eab");
	for (line = text.n ? strtok_r(text.data, "\r\n", &save) : NULL; line;
	     line = strtok_r(NULL, "\r\n", &save)) {
		char *words = NULL, *kid = strtok_r(line, " \t", &words);
		char *secret = strtok_r(NULL, " \t", &words),
		     *line_directory = strtok_r(NULL, " \t", &words);

		if (secret && *kid != '#' && jaco_str_is_utf8(kid, strlen(kid)) &&
		    (!line_directory || strcmp(line_directory, directory) == 0))
			return jose_bind(order->account.key, kid, secret,
					 order->session.directory.new_account, out, err);
	}
	return jaco_err_set(err, JACO_CERT_FAILED, "%s has no line for %s", path, directory);
}

void account_register(struct order *order)
{
	jaco_auto(jaco_buf) struct jaco_buf payload = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	order->session.account[0] = '\0';
	contact_merge(order->certd, order->account.contacts, order->contact,
		      order->account.contacts);
	jaco_buf_add_str(&payload, "{\"termsOfServiceAgreed\":true,");
	contact_write(order->account.contacts, &payload);
	if (order->session.directory.wants_binding) {
		jaco_buf_add_str(&payload, ",\"externalAccountBinding\":");
		if (account_add_binding(order, &payload, &err) < 0) {
			order_fail(order, &err, true);
			return;
		}
	}
	jaco_buf_add_char(&payload, '}');
	session_post(&order->session, order->session.directory.new_account, payload.data,
		     account_on_registered, order);
}

static void account_use(struct order *order)
{
	account_set_uri(order);
	if (account_has_changed(order))
		account_write(order, account_on_ready);
	else
		account_on_ready(order);
}

/* An authority that rejects a contact address still issues certificates. */
static void account_on_contacts(void *ctx, const struct session_answer *answer,
				const struct jaco_err *err)
{
	struct order *order = ctx;

	if (!answer && err->code != JACO_CERT_FAILED) {
		order_fail_request(order, err);
		return;
	}
	if (!answer)
		JACO_LOG_FAILURE(JACO_LOG_WARNING,
				 "cannot update the contact address of an account", err,
				 KV_STR(address, &order->session.directory_url[0]));
	account_use(order);
}

static void account_on_directory(void *ctx, const struct session_answer *answer,
				 const struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf payload = JACO_BUF_INIT;
	char contacts[CONTACT_BYTES];
	struct order *order = ctx;

	if (!answer) {
		order_fail_request(order, err);
		return;
	}
	if (!order->session.account[0]) {
		account_register(order);
		return;
	}
	contact_merge(order->certd, order->account.contacts, order->contact, contacts);
	if (strcmp(contacts, order->account.contacts) == 0) {
		account_use(order);
		return;
	}
	(void)jaco_str_copy(order->account.contacts, sizeof(order->account.contacts), contacts);
	jaco_buf_add_char(&payload, '{');
	contact_write(contacts, &payload);
	jaco_buf_add_char(&payload, '}');
	session_post(&order->session, order->session.account, payload.data, account_on_contacts,
		     order);
}

static void account_read_directory(struct order *order)
{
	order->session.key = order->account.key;
	session_open(&order->session, account_on_directory, order);
}

/* Leaves the key NULL if this cluster's seal key cannot decrypt it. */
static void account_unseal_key(struct order *order, const struct wire_acme_account *record)
{
	jaco_auto(jaco_buf) struct jaco_buf pem = JACO_BUF_SECRET(0);
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_seal_open(order->certd->acme_key, order->account.name, record->key.data,
			   record->key.n, &pem, &err) >= 0)
		order->account.key = jaco_ssl_key(jaco_buf_str(&pem));
	else
		JACO_LOG_FAILURE(JACO_LOG_WARNING,
				 "cannot decrypt the account key; creating a new account", &err,
				 KV_STR(key, &order->account.name[0]));
	if (order->account.key && record->url && answer_is_url(record->url))
		(void)jaco_str_copy(order->session.account, sizeof(order->session.account),
				    record->url);
	if (record->contact)
		(void)jaco_str_copy(order->account.contacts, sizeof(order->account.contacts),
				    record->contact);
}

/* An external account binding is used once, so only one order may register an account. */
static bool account_is_busy(const struct jaco_view_entry *entry)
{
	const struct wire_acme_account *account = entry ? entry->msg : NULL;
	uint64_t now = (uint64_t)jaco_time_wall_ms();

	return account && !account->url && account->created <= now &&
	       now < account->created + REGISTER_MS;
}

static void account_reopen(struct order *order)
{
	account_open(order, order->account.next);
}

void account_open(struct order *order, void (*next)(struct order *order))
{
	const char *directory = order->session.directory_url;
	const struct jaco_view_entry *entry =
		account_entry(order->certd, directory, order->contact);
	struct txn txn = TXN_INIT;

	order->account.next = next;
	if (account_is_busy(entry)) {
		order_wait(order, REGISTER_POLL_MS, account_reopen);
		return;
	}
	if (entry) {
		(void)jaco_str_copy(order->account.name, sizeof(order->account.name), entry->key);
		account_unseal_key(order, entry->msg);
	} else {
		jaco_accounts_key(directory, order->contact, order->account.name);
	}
	if (order->account.key) {
		account_read_directory(order);
		return;
	}
	order->account.key = jose_key_new();
	txn_compare(&txn, order->account.name, entry ? entry->revision : 0);
	account_put(order, &txn);
	order_put_lease(order, &txn);
	order_write(order, &txn, account_read_directory);
}
