/* SPDX-License-Identifier: Apache-2.0
 *
 * cert.c - jaco cert renew, dns, import and remove; jaco get certs implements the list. */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/follow/await.h"
#include "cli/terminal/out.h"
#include "libjaco/io/fs.h"

#define CHAIN_BYTES_MAX 65536
#define KEY_BYTES_MAX   16000
#define ACCOUNT_MS      60000 /* time for an authority to create an account */
#define STRING_MAX      255 /* per string of a TXT record (RFC 1035 section 3.3) */

int cert_renew(struct cli *cli, struct jaco_err *err)
{
	struct wire_cert_renew req = {.domain = cli_arg(cli, 0)};

	if (cli_opt(cli, "force"))
		JACO_SET(&req, cert_renew, force, true);
	if (cli_call_print(cli, &wire_raftd_cert_renew, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "requested a new certificate for %s. To follow it, run: jaco cert list",
		req.domain);
	return 0;
}

/* Print in zone file syntax; most registrars' forms ask for the same fields. */
static void cert_print_record(const struct cli *cli, const struct wire_cert_record *record)
{
	const char *rest = record->value;

	(void)printf("%s. IN TXT", record->name);
	while (*rest) {
		size_t n = JACO_MIN(strlen(rest), (size_t)STRING_MAX);

		(void)printf(" \"%.*s\"", (int)n, rest);
		rest += n;
	}
	(void)printf("\n");
	out_say(cli, "this record lets the cluster's account at %s request certificates",
		record->authority);
}

struct cert_request {
	struct cli *cli;
	struct wire_cert_dns *req;
	struct wire_cert_records *got;
};

static int cert_check_records(const struct jaco_view *view, void *ctx, struct jaco_err *err)
{
	const struct cert_request *request = ctx;
	struct wire_cert_records *got = request->got;

	if (cli_call(request->cli, &wire_raftd_cert_dns, request->req, got, err) < 0)
		return jaco_err_pass(err);
	/* while certd creates the account, it looks as if it were using dns-01 */
	if (got->items.n || got->cname || (got->server && request->req->ask))
		return 1;
	if (got->message && !got->server)
		return jaco_err_set(err, JACO_CERT_FAILED, "%s", got->message);
	JACO_SET(request->req, cert_dns, ask, false);
	return 0;
}

int cert_dns(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(await) struct await await = {.cli = cli, .is_polling = true};
	struct wire_cert_dns req = {.domain = cli_arg(cli, 0)};
	struct wire_cert_records got;
	int rc;

	JACO_SET(&req, cert_dns, ask, true);
	rc = await_until(&await, ACCOUNT_MS, cert_check_records,
			 &(struct cert_request){.cli = cli, .req = &req, .got = &got}, err);
	if (rc <= 0)
		return rc ? rc
			  : jaco_err_set(err, JACO_TIMEOUT,
					 "no authority confirmed an account within a minute. To "
					 "see why, run: jaco cert list");
	if (out_message(cli, &wire_cert_records_desc, &got))
		return 0;
	if (got.server) {
		out_say(cli, "no record is needed: JACO sets the records of %s at %s itself",
			req.domain, got.server);
		return 0;
	}
	if (got.cname)
		(void)printf("%s. IN CNAME %s.\n", got.cname->name, got.cname->value);
	for (size_t i = 0; i < got.items.n; i++)
		cert_print_record(cli, &got.items.v[i]);
	out_say(cli, "set it once and keep it; jaco cert list shows when JACO finds it");
	return 0;
}

int cert_import(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf chain = JACO_BUF_INIT, key = JACO_BUF_SECRET(0);
	const char *chain_file = cli_opt(cli, "cert"), *key_file = cli_opt(cli, "key");
	struct wire_cert_import req = {.domain = cli_arg(cli, 0)};

	if (!chain_file || !key_file)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--cert FILE and --key FILE are required");
	if (jaco_fs_read(chain_file, CHAIN_BYTES_MAX, &chain, err) < 0 ||
	    jaco_fs_read(key_file, KEY_BYTES_MAX, &key, err) < 0)
		return -(int)err->code;
	req.chain = jaco_buf_str(&chain);
	req.key = (struct wire_bin){key.data, key.n};
	if (cli_call_print(cli, &wire_raftd_cert_import, &req, NULL, err) < 0)
		return -(int)err->code;
	out_say(cli, "all nodes now use it for %s", req.domain);
	return 0;
}

int cert_remove(struct cli *cli, struct jaco_err *err)
{
	struct wire_cert_remove req = {.domain = cli_arg(cli, 0)};
	struct wire_cert_removed got;

	if (cli_call_print(cli, &wire_raftd_cert_remove, &req, &got, err) < 0)
		return jaco_err_pass(err);
	out_say(cli, "removed the certificate of %s", req.domain);
	for (size_t i = 0; i < got.routed.n; i++)
		out_say(cli, "%s has no HTTPS until it gets a new certificate", got.routed.v[i]);
	if (got.mounted_by)
		out_say(cli,
			"running containers of %s keep the removed certificate; new ones wait for "
			"its replacement",
			got.mounted_by);
	if (got.requested)
		out_say(cli, "JACO requests a new certificate. To follow it, run: jaco cert list");
	else if (got.routed.n || got.mounted_by)
		out_say(cli,
			"JACO cannot request a new certificate. To import one, run: jaco cert "
			"import %s --cert FILE --key FILE",
			req.domain);
	return 0;
}
