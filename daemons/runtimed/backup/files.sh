# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that saves the files in /data as they were at one moment.
#
# $STOP is "auto" if the writers of a database may be stopped where no copy can be made.  $DATABASE is set if one is known
# to be in /data.  $HOURLY is set in a run outside the schedule, which must be cheap.
# shellcheck disable=SC2154
small_kb=1048576 small_names=100000 # a volume that is cheap to copy

remove_incomplete() {
	[ ! -s /tmp/incomplete ] || restic forget "$wait" --quiet "$(cat /tmp/incomplete)" >&2 || true
}

# save_volume [OPTION...] PATH.  Remove a snapshot that lacks files, unless they were deleted during the backup.
save_volume() {
	restic backup "$wait" --quiet --host "jaco${HOURLY:+-hourly}" --group-by tags --tag "$part" "$@" 2>/tmp/errors && return
	status=$?
	cat /tmp/errors >&2
	[ -z "$limit" ] || ! grep -q 'signal terminated' /tmp/errors ||
		echo "copying the changes took longer than 10 minutes" >&2
	[ $status = 3 ] || return "$status"
	grep '^error: ' /tmp/errors | grep -qv 'no such file or directory$' || return 0
	newest >/tmp/incomplete
	[ "$limit" ] || remove_incomplete # else after the writers have restarted
	grep '^error: ' /tmp/errors | tail -1 >&2
	return 1
}

# Copy the volume while it is in use, under another tag.  Then copy what has changed: runtimed stops the writers
# when the pipe is opened, writes a line, and starts them when it is closed.
save_stopped() {
	before=$(newest)
	copy=$(restic backup "$wait" --host jaco --tag "$part:copy" ${before:+--parent "$before"} /data |
		sed -n 's/^snapshot \(.*\) saved$/\1/p')
	[ -n "$copy" ] || return 1
	saved=
	unlock # a running prune would prolong the downtime
	wait=--retry-lock=1m
	limit="timeout 10m"
	exec 3</jaco/stop
	if read -r _ <&3 && save_volume --parent "$copy" /data; then saved=1; fi
	exec 3<&-
	wait=--retry-lock=30m
	limit=
	remove_incomplete
	until [ -e /jaco/end ]; do sleep 1; done
	[ "${APPEND_ONLY:-}" ] ||
		alone forget --host jaco --tag "$part:copy" --unsafe-allow-remove-all || [ $? = 11 ]
	[ -s /jaco/end ] || [ -z "$saved" ] || return 0
	[ -z "$saved" ] || restic forget "$wait" --quiet "$(newest)" >&2
	cat /jaco/end >&2
	return 1
}

# Set $kb, $names and $is_small, and list what exists in /tmp/before.  Files may vanish meanwhile.
measure() {
	find /data >/tmp/before 2>/dev/null || true
	kb=$(du -sk /data 2>/dev/null | cut -f 1) names=$(wc -l </tmp/before) is_small=
	[ "$kb" -gt $small_kb ] || [ "$names" -gt $small_names ] || is_small=1
}

# List in /tmp/changed what was written after the second $1.  A time far in the future was set, as by a camera.
list_changed() {
	touch -d "@$1" /tmp/since
	touch -d "@$(($(date +%s) + 3600))" /tmp/until
	find /data -newer /tmp/since ! -newer /tmp/until >/tmp/changed 2>/dev/null || true
}

# Print the first $1 bytes of each regular file that standard input names.
print_heads() {
	while IFS= read -r file; do
		[ ! -f "$file" ] || printf '%s\0' "$file"
	done | xargs -0 -r head -q -c "$1" 2>/dev/null
}

has_changed_database() {
	[ -s /tmp/changed ] && {
		[ "${DATABASE:-}" ] || grep -q -e '-wal$' /tmp/changed || print_heads 15 </tmp/changed | grep -q 'SQLite format 3'
	}
}

# Any embedded database does that.  New uploads and lines in a log are not worth a copy of a large volume.
has_rewritten_binary() {
	[ "$(awk 'NR == FNR {changed[$0]; next} $0 in changed' /tmp/changed /tmp/before | print_heads 8192 |
		tr -cd '\0' | wc -c)" != 0 ]
}

is_worth_copying() {
	[ -s /tmp/changed ] && { [ "$is_small" ] || has_changed_database; }
}

# Have runtimed copy /data to /copy/0.  It has all that was written before $moment, so a database that is restored to that
# time lacks no file.  After a failure, /tmp/obstacle has the reason.
make_copy() {
	{
		[ -d /data ] || { echo "it is a single file" >&2 && return 1; }
		while :; do
			room=$(ask reserve $((kb * 1024))) || return
			[ "$room" = wait ] || break
			sleep 2
		done
		if [ "$(stat -f -c %c /copy)" != 0 ] && [ "$(stat -f -c %d /copy)" -lt $((2 * names)) ]; then
			echo "the node lacks inodes for the copy" >&2
			return 1
		fi
		mkdir /copy/0 || return
	} 2>/tmp/obstacle
	second=$(date +%s)
	while [ "$(date +%s)" = "$second" ]; do sleep 0.1; done # restic takes only whole seconds
	moment=$(date '+%Y-%m-%d %H:%M:%S')
	cat /jaco/copy
	until [ -e /jaco/copy.end ]; do sleep 1; done
	cp /jaco/copy.end /tmp/obstacle && [ ! -s /tmp/obstacle ]
}

# Its writer may still be ending.
remove_copy() {
	for _ in 1 2 3; do
		! rm -rf /copy/* 2>/dev/null || break
		sleep 1
	done
}

# Readers, also those of earlier releases, recognize a backup of files by its path /data.  restic joins that from $PWD
# and its argument, so $PWD is a name of /copy that reads as /.
save_copy() (
	mv /copy/0 /copy/data
	ln -sfn /copy/data /copied
	cd /copy || exit
	export PWD=/copied/..
	save_volume --force --time "$moment" data
)

# Save the files where they are, and list those that were written meanwhile.  After a flush, a write through mmap(2)
# changes a file's time again.
save_in_place() {
	began=$(($(date +%s) - 2))
	sync -f /data || true
	save_volume /data
	list_changed $began
}

# Try to remove the snapshots in $torn.  Append-only storage, or the lock of another job, can prevent that.
remove_torn() {
	# shellcheck disable=SC2086
	[ -z "$torn" ] || { [ -z "${APPEND_ONLY:-}" ] && restic forget "$1" --quiet $torn >/dev/null 2>&1 && torn=; }
}

# A torn snapshot must not stay the latest one, so the run then continues whatever it costs.
skip_if_hourly() {
	[ "${HOURLY:-}" ] && remove_torn --retry-lock=30s || return 0
	echo "this backup is left to the schedule: $1" >&2
	exit 84 # JACO_BACKUP_SKIPPED
}

save_without_copy() {
	obstacle=$(cat /tmp/obstacle)
	[ -e /jaco/cut ] || skip_if_hourly "$obstacle"
	if [ -e /jaco/cut ] || [ "${HOURLY:-}" ]; then
		echo "$obstacle" >&2
		return 1
	fi
	if [ -z "${STOP:-}" ] || ! has_changed_database; then
		save_in_place
		[ -s /tmp/changed ] || return 0
		if [ -z "${STOP:-}" ] || ! has_changed_database; then
			echo "warning: $part was read while it changed, since it cannot be copied: $obstacle" >&2
			return
		fi
		torn="$torn $(newest)"
	fi
	echo "warning: the writers of $part stop briefly, since it cannot be copied: $obstacle" >&2
	save_stopped
}

# Files that nobody writes are read where they are.  A short look at a large volume finds a busy database first, and
# keeps a new file in /tmp/before from looking rewritten.
needs_copy() {
	list_changed $(($(date +%s) - 3600))
	! is_worth_copying || return 0
	[ -s /tmp/changed ] || return 1
	began=$(($(date +%s) + 1))
	sleep 4
	list_changed $began
	has_rewritten_binary
}

save_files() {
	torn=
	remove_copy # of a run that was killed
	measure
	[ "$names" -gt 1 ] || [ ! -d /data ] || echo "$part is empty. If its service has data, it writes that elsewhere" >&2
	if ! needs_copy; then
		save_in_place
		is_worth_copying || has_rewritten_binary || return 0
		torn=$(newest)
		remove_torn --retry-lock=0s || true
	fi
	[ "$is_small" ] || skip_if_hourly "it needs a copy of $((kb / 1024)) MB"
	is_copied=
	if make_copy; then
		save_copy
		is_copied=1
	fi
	remove_copy
	ask reserve 0 >/dev/null 2>&1 || true
	[ "$is_copied" ] || save_without_copy
	remove_torn "$wait" || true
}
