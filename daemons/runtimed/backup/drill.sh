# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that tests the newest backup.
# shellcheck disable=SC2154
sample=1000000000 # bytes of a volume that a drill reads

# End a drill whose copy of $1 bytes does not fit on this node.
require_room() {
	ask room "$1" || exit 82 # JACO_BACKUP_NO_ROOM
}

# Print the error in the end file $1, and exit.
fail_drill() {
	cat "$1" >&2
	[ ! -e /jaco/full ] || exit 82
	exit 1
}

# runtimed loads the dump from the pipe, and checks the result if $2 is set.  Opening the pipe blocks if the drill
# has failed already.
drill_dump() {
	require_room "$bytes"
	began=$(date +%s)
	dump "$1" /dump 2>/tmp/errors >/jaco/dump &
	until [ -e /jaco/end ]; do sleep 1; done
	if [ -s /jaco/end ]; then
		cat /tmp/errors >&2 # the load may have failed for lack of the dump
		fail_drill /jaco/end
	fi
	if ! wait $!; then
		cat /tmp/errors >&2
		return 1
	fi
	found=$(cat /jaco/found 2>/dev/null || true)
	echo "$part: restored in $(($(date +%s) - began))s${2:+, check passed}${found:+: $found}"
}

# restic verifies everything it reads.  Its exit status is ignored once the sample is complete.
drill_files() {
	[ "${part#*/}" = state ] || require_files
	{
		dump "$1" / 2>/tmp/errors && rm /tmp/errors
	} | head -c "$sample" | wc -c >/tmp/bytes
	read -r bytes </tmp/bytes
	if [ "$bytes" -lt "$sample" ] && [ -e /tmp/errors ]; then
		cat /tmp/errors >&2
		return 1
	fi
	echo "$part: read $(((bytes + 999999) / 1000000)) MB back; a drill does not check what the files contain"
}

# A database that has only a log so far is tested with that.
drill() {
	list_backups
	ask find "$all_names" latest >/tmp/found
	if [ -s /tmp/found ] || [ ! -p /jaco/replay ]; then
		choose_backup latest
		if [ -p /jaco/dump ] && [ "$kind" = dump ]; then drill_dump "$id" "$@"; else drill_files "$id"; fi
	fi
	[ ! -p /jaco/replay ] || log_drill
}
