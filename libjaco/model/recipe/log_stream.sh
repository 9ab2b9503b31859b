# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Writes and reads the streams of runtimed's backup/log.sh, for the recipe of each database that has a log.

# print_text NAME TEXT
print_text() {
	printf '%s %s\n%s\n' "$1" $(($(printf '%s\n' "$2" | wc -c))) "$2"
}

# Copy exactly $1 bytes of stdin.
take() {
	[ "$1" -lt 65536 ] || dd bs=65536 count=$(($1 / 65536)) iflag=fullblock 2>/dev/null
	[ $(($1 % 65536)) = 0 ] || dd bs=$(($1 % 65536)) count=1 iflag=fullblock 2>/dev/null
}

# Print the value of the line "# $1" in $settings.
saved() {
	printf '%s\n' "$settings" | sed -n "s/^# $1 //p"
}
