/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/platform.h"

#include "tests/lib/test.h"

JT_CASE(image_fits_only_compatible_platforms)
{
	JT_TRUE(platform_fits("linux/amd64", "linux/amd64"));
	JT_TRUE(platform_fits("linux/arm64/v8", "linux/arm64"));
	JT_TRUE(platform_fits("linux/arm64", "linux/arm64/v8"));
	JT_TRUE(platform_fits("linux/386", "linux/amd64"));
	JT_TRUE(platform_fits("linux/arm/v7", "linux/arm64"));
	JT_FALSE(platform_fits("linux/arm64", "linux/amd64"));
	JT_FALSE(platform_fits("linux/amd64", "linux/arm64"));
	JT_FALSE(platform_fits("linux/amd64", "linux/386"));
	JT_FALSE(platform_fits("linux/arm64", "linux/arm"));
}

JT_CASE(unspecified_platform_fits_everything)
{
	JT_TRUE(platform_fits("", "linux/amd64"));
	JT_TRUE(platform_fits("linux/amd64", ""));
	JT_TRUE(platform_fits("linux/amd64", "linux"));
	JT_FALSE(platform_is_emulated("plan9/mips"));
}

JT_MAIN(JT_RUN(image_fits_only_compatible_platforms), JT_RUN(unspecified_platform_fits_everything))
