/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/platform.h"

#include <string.h>
#include <unistd.h>

#include "libjaco/base/str.h"

#define EMULATORS "/proc/sys/fs/binfmt_misc/qemu-" /* as Debian and Docker name them */

bool platform_fits(const char *image, const char *platform)
{
	static const struct {
		const char *image, *runs;
	} older[] = {{"linux/386", "linux/amd64"}, {"linux/arm", "linux/arm64"}};
	size_t n = strlen(platform);

	if (!*image || !strchr(platform, '/'))
		return true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(older); i++)
		if (jaco_str_starts(image, older[i].image) &&
		    jaco_str_starts(platform, older[i].runs))
			return true;
	/* if only one side names a variant, assume that it is the default */
	return (jaco_str_starts(image, platform) && (!image[n] || image[n] == '/')) ||
	       (jaco_str_starts(platform, image) && platform[strlen(image)] == '/');
}

bool platform_is_emulated(const char *platform)
{
	static const struct {
		const char *platform, *path;
	} known[] = {{"linux/arm64", EMULATORS "aarch64"},   {"linux/amd64", EMULATORS "x86_64"},
		     {"linux/386", EMULATORS "i386"},        {"linux/arm", EMULATORS "arm"},
		     {"linux/riscv64", EMULATORS "riscv64"}, {"linux/s390x", EMULATORS "s390x"},
		     {"linux/ppc64le", EMULATORS "ppc64le"}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(known); i++)
		if (jaco_str_starts(platform, known[i].platform))
			return access(known[i].path, F_OK) == 0;
	return false;
}
