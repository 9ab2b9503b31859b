/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/pressure.h"

#include "tests/lib/test.h"

JT_CASE(pressure_avg10_is_parsed)
{
	JT_EQ(pressure_parse("some avg10=96.69 avg60=94.29 avg300=93.06 total=1266499737\nfull",
			     " avg10="),
	      96);
	JT_EQ(pressure_parse("some avg10=0.00 avg60=0.00 avg300=0.00 total=0\n", " avg10="), 0);
	JT_EQ(pressure_parse("some avg10=100.00 avg60=0", " avg10="), 100);
	JT_EQ(pressure_parse("some avg10=x", " avg10="), -1);
	JT_EQ(pressure_parse("", " avg10="), -1);
}

JT_CASE(total_stall_time_is_parsed)
{
	JT_EQ(pressure_parse_total("some avg10=96.69 avg300=93.06 total=1266499737\nfull"),
	      1266499);
	JT_EQ(pressure_parse_total("some avg10=0.00 total=0\n"), 0);
	JT_EQ(pressure_parse_total("some total=x\n"), 0);
	JT_EQ(pressure_parse_total(""), 0);
}

JT_CASE(steal_time_is_parsed)
{
	JT_EQ(pressure_parse_steal("cpu  10 0 20 300 4 0 5 678 0 0\ncpu0 1 0 2"), 678);
	JT_EQ(pressure_parse_steal("cpu  10 0 20 300\n"), 0);
	JT_EQ(pressure_parse_steal(""), 0);
}

JT_MAIN(JT_RUN(steal_time_is_parsed), JT_RUN(pressure_avg10_is_parsed),
	JT_RUN(total_stall_time_is_parsed))
