/* SPDX-License-Identifier: Apache-2.0
 *
 * static_lookups.c - restricts name lookups in the static client; no other program links this file.
 *
 * The static client contains its own C library.  The host's nsswitch.conf may name modules built
 * for a different one, and loading them crashes the program. */
#include <nss.h>
#include <stddef.h>

__attribute__((constructor)) static void static_lookups_use_files_and_dns(void)
{
	static const char *const by_file[] = {"passwd", "group",    "initgroups",
					      "shadow", "services", "protocols"};

	for (size_t i = 0; i < sizeof(by_file) / sizeof(by_file[0]); i++)
		(void)__nss_configure_lookup(by_file[i], "files");
	(void)__nss_configure_lookup("hosts", "files dns");
}
