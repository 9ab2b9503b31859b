# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# What all recipes share.  A command consists of these variables, this file, one recipe, and the line that runs it:
#
#   action        dump, configure, load, check or save: the function of the recipe to call
#   volumes       where the service mounts its writable volumes and directories, one per line
#   command_line  the words of the service's entrypoint and command, one per line
#   accepted      omit: of jaco.yaml, one name per line
#   own_check     check: of jaco.yaml, or nothing
#
# The shell may be dash, bash or busybox.  The last line on stderr becomes the reason of a failure.
set -eu

fail() {
	printf '%s\n' "$*" >&2
	exit 1
}

# End a load that has all rows, but not all that belongs to them.
fail_partly() {
	printf '%s\n' "$*" >&2
	exit 81 # JACO_RECIPE_PARTLY
}

# dump_unless_written LIST COMMAND...: run a dump that reads piece by piece.  That is of one moment only if the function
# LIST prints the same before and after it.
dump_unless_written() {
	list=$1
	shift
	before=$("$list" 2>/dev/null) || before=
	"$@"
	[ -z "$before" ] || [ "$("$list" 2>/dev/null)" != "$before" ] || return 0
	exit 84 # JACO_RECIPE_TORN
}

# Print the first of these programs that the image has.
find_program() {
	for program; do
		! command -v "$program" || return 0
	done
	echo "the image has no $1" >&2
	exit 127 # as the shell does: runtimed then saves the files instead of a dump
}

# Print the variable $1, or the contents of the file that $1_FILE names.
setting() {
	eval "value=\${$1:-} file=\${$1_FILE:-}"
	if [ "$value" ] || [ -z "$file" ]; then printf %s "$value"; else cat "$file"; fi
}

# Print the value of the server's option --$1.  In a line for sh -c, it is expanded as that shell did.
option() {
	value=$(printf '%s\n' "$command_line" | sed -n "/^--$1\$/{n;p;};s/^--$1=//p" | tail -n 1)
	if [ -z "$value" ]; then
		word="(\"[^\"]*\"|'[^']*'|\\\$\\([^)]*\\)|[^[:space:];&|<>()\"'])+"
		value=$(printf '%s\n' "$command_line" | sed -nE "s/.*--$1[ =]+($word).*/\\1/p" | tail -n 1)
		value=$(set +u && eval "value=$value" && printf %s "$value") || true
	fi
	printf %s "$value"
}

# Run the command until it succeeds.  Init scripts may run for a long time before a load.
await() {
	seconds=1800
	[ "$action" = load ] || [ "$action" = configure ] || seconds=120
	deadline=$(($(date +%s) + seconds))
	until "$@" >/dev/null 2>&1 </dev/null; do
		[ "$(date +%s)" -lt "$deadline" ] || fail "the server did not accept connections within $seconds seconds"
		sleep 0.2 2>/dev/null || sleep 1
	done
}

# On an empty volume, the entry point first starts a temporary server for the init scripts.  That one is never the
# main process, or that of mysql_start.sh, and listens at most on a loopback address.
is_final_server() {
	grep -qxE 'postgres|mysqld|mariadbd|mongod' "/proc/$(cat /dev/shm/jaco-mysql.pid 2>/dev/null || echo 1)/comm" ||
		cat /proc/net/tcp /proc/net/tcp6 | grep -E '^ *[0-9]+: [^ ]+ [^ ]+ 0A ' |
		grep -qvE ': ([0-9A-F]{6}7F|0{24}01000000):'
}

# runtimed mounts a volume one directory higher if the image has its data there: jaco_major_fit_image().
follow_volumes() {
	grep -q ' /var/lib/postgresql/data ' /proc/self/mounts ||
		volumes=$(printf '%s\n' "$volumes" | sed 's|^\(/var/lib/postgresql\)/data$|\1|')
}

# Fail unless the directory $1 is in one of $volumes.  Data in a volume that only the image declares would be lost
# with this container.
require_volume() {
	follow_volumes
	directory=$(cd "$1" 2>/dev/null && pwd -P) || directory=$1
	holder=
	while read -r _ mount _; do
		mount=$(printf %b "$mount")
		case $directory/ in
		"$mount"/*) [ ${#mount} -le ${#holder} ] || holder=$mount ;;
		esac
	done </proc/self/mounts
	printf '%s\n' "$volumes" | while IFS= read -r mount; do
		(cd "$mount" 2>/dev/null && pwd -P) || printf '%s\n' "$mount"
	done | grep -qxF "${holder:-/}" || fail "the data in $1 is in no volume of the service. Mount one at ${holder:-$1}"
}

fail_format() {
	fail "this backup is not a dump of $1 that JACO can load. Write its own dump and load in jaco.yaml"
}

# "1 table", "2 tables"
count() {
	if [ "$1" = 1 ]; then echo "1 $2"; else echo "$1 $2s"; fi
}

# report DATABASES N NOUN BYTES
report() {
	size="$((($4 + 999) / 1000)) kB"
	[ "$4" -lt 10000000 ] || size="$(($4 / 1000000)) MB"
	echo "$(count "$1" database), $(count "$2" "$3"), $size"
}

run() {
	[ "$action" != check ] || [ -z "$own_check" ] || /bin/sh -c "$own_check"
	connect
	"$action"
}
