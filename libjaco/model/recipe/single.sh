# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154,SC2034,SC2016
# Replaces a single database in a running server.  It follows the recipe, and precedes single_postgres.sh or
# single_mysql.sh, which have the steps.  The arguments are STEP DATABASE ASIDE COPY EARLIER REPEATED.
#
#   prepare   print where the new content comes from: "dump", "file", or "server" if it needs no load
#   read      print the file of the copy EARLIER, as a dump
#   load      fill the new database ASIDE with the input, which aside.h has made.  Print "omitted" and what is missing
#   exchange  keep the content of DATABASE as COPY, and give it that of the copy EARLIER, or else of ASIDE.  Print "kept"
#             if there was any content, and "omitted" as above.  If REPEATED is set, an earlier try may have finished
#   discard   remove ASIDE
#   copies    for each copy of DATABASE, print its name and the words of a command that deletes it, separated by tabs
#
# Every step may be killed at any moment, and is then repeated, possibly on a standby's copy of the server.
#
# A copy stays on the server.  As a backup, it would be the latest one, and displace that of the same day.  The names
# of all copies of a database end with the same word.
step=$1 target=$2 aside=$3 copy=$4 earlier=$5 is_repeated=$6 suffix=${4##*-}

# End a step that has changed nothing, and that would fail again.
refuse() {
	printf '%s\n' "$*" >&2
	exit 82 # JACO_SINGLE_REFUSED
}

refuse_without_copy() {
	refuse "no such copy is kept. It was deleted or put back, or that restore had nothing to keep"
}

# The source of an exchange is gone, and so is every other sign of it.
require_repetition() {
	[ "$is_repeated" ] || refuse "the new content was deleted from the server before the exchange"
}

# Print the assignment that gives the variable $1 the value of the first of the other settings, for another shell.
print_assignment() {
	assigned=$1
	shift
	for name; do
		eval "value=\${$name:-} file=\${${name}_FILE:-}"
		[ -z "$value" ] || printf '%s=$%s ' "$assigned" "$name"
		[ "$value" ] || [ -z "$file" ] || printf '%s=$(cat "$%s_FILE") ' "$assigned" "$name"
		[ -z "$value$file" ] || return 0
	done
}
