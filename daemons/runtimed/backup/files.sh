# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that saves the files in /data as they were at one moment.
#
# The pipe /jaco/stop exists if the writers of a database may be stopped where no copy can be made.  $DATABASE is set if
# one is known to be in /data.  $HOURLY is set in a run outside the schedule, which must be cheap.
# shellcheck disable=SC2154
small_kb=1048576 small_names=100000 # a volume that is cheap to copy

remove_incomplete() {
	[ ! -s /tmp/incomplete ] || remove_now 1800 "$(cat /tmp/incomplete)" >&2 || true
}

# save_volume [OPTION...] PATH.  Remove a snapshot that lacks files, unless they were deleted during the backup.
save_volume() {
	back_up --tag "$part$trial" "$@" 2>/tmp/errors && return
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

# Print a snapshot like $1, without the files in /tmp/changed.  restic then reads those again, although further writes
# through mmap(2) may have left their times as they were.
omit_changed() {
	: >/tmp/rewritten
	while IFS= read -r file; do [ ! -f "$file" ] || printf '%s\n' "$file"; done </tmp/changed |
		sed 's/[][\\*?]/\\&/g; s/\$/$$/g; s/ $/[ ]/' | head -n 1000 >/tmp/omitted
	[ ! -s /tmp/omitted ] || restic rewrite "$wait" --exclude-file /tmp/omitted "$1" >/tmp/rewritten
	sed -n 's/^saved new snapshot //p' /tmp/rewritten | grep . || echo "$1"
}

# Copy the volume while it is in use, under another tag.  Then copy what has changed: runtimed stops the writers
# when the pipe is opened, writes a line, and starts them when it is closed.
save_stopped() {
	before=$(newest) began=$(($(date +%s) - 2))
	sync -f /data || true
	copy=$(restic backup "$wait" --host jaco --tag "$part$trial:copy" ${before:+--parent "$before"} /data |
		sed -n 's/^snapshot \(.*\) saved$/\1/p')
	[ -n "$copy" ] || return 1
	list_changed $began
	copy=$(omit_changed "$copy")
	saved=
	restic cat config "$wait" >/dev/null # a running prune would prolong the downtime
	wait=--retry-lock=1m blocked=0 limit="timeout 10m"
	exec 3</jaco/stop
	if read -r _ <&3 && save_volume --parent "$copy" /data; then saved=1; fi
	exec 3<&-
	wait=--retry-lock=10s blocked=1800 limit=
	remove_incomplete
	until [ -e /jaco/end ]; do sleep 1; done
	tagged :copy expire --host jaco --unsafe-allow-remove-all
	[ -s /jaco/end ] || [ -z "$saved" ] || return 0
	[ -z "$saved" ] || remove_now 1800 "$(newest)" >&2 || true
	cat /jaco/end >&2
	return 1
}

# Set $kb, $names and $is_small, and list what exists in /tmp/before.  Files may vanish meanwhile.
measure() {
	find /data >/tmp/before 2>/dev/null || true
	kb=$(du -sk /data 2>/dev/null | cut -f 1) names=$(wc -l </tmp/before) is_small=
	[ "$kb" -gt $small_kb ] || [ "$names" -gt $small_names ] || is_small=1
}

# Set $files_sum and $files_bytes, and $peak_bytes from the node's record of the last backup.  After a flush, a write
# through mmap(2) changes a file's time again.
exit_if_unchanged() {
	record=/cache/parts/$(echo "$part" | sha256sum | cut -c 1-32)
	sync -f /data || true
	files_sum=$({ cat /jaco/storage && find /data -print0 | xargs -0 stat -c '%f %s %i %y %z %n'; } 2>/dev/null |
		awk '/^[89][0-9a-f][0-9a-f][0-9a-f] / {n += $2} {print} END {printf "%.0f\n", n >"/tmp/bytes"}' |
		sha256sum | cut -c 1-64)
	read -r files_bytes </tmp/bytes
	read -r saved_sum peak_bytes 2>/dev/null <"$record" || saved_sum='' peak_bytes=
	if [ "$host" = jaco-hourly ] && [ "$saved_sum" = "$files_sum" ]; then
		exit 85 # JACO_BACKUP_UNCHANGED
	fi
	rm -f "$record"
}

# If so, an hourly run need not compare the sizes in the storage.
has_kept_size() {
	[ "${peak_bytes:-}" ] && [ $((files_bytes * 2)) -ge "$peak_bytes" ] && is_compared=1
}

remember_files() {
	[ "${files_sum:-}" ] || return 0
	[ "${is_compared:-}" ] && [ "$peak_bytes" -gt "$files_bytes" ] || peak_bytes=$files_bytes
	[ "$shrink" = 0 ] || peak_bytes=
	echo "$files_sum $peak_bytes" 2>/dev/null >"$record" || true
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
	if [ "${UPDATE:-}" ]; then save_volume --force data; else save_volume --force --time "$moment" data; fi
)

# Save the files where they are, and list those that were written meanwhile.
save_in_place() {
	began=$(($(date +%s) - 2))
	sync -f /data || true
	earlier=1 # than a copy that replaces it in an update
	save_volume /data
	earlier=0
	list_changed $began
}

# remove_torn SECONDS: try to remove the snapshots in $torn.  Append-only storage or another job can prevent that.
remove_torn() {
	# shellcheck disable=SC2086
	[ -z "${torn:-}" ] || { remove_now "$1" $torn >/dev/null 2>&1 && torn=; }
}

# A torn snapshot must not stay the latest one, so the run then continues whatever it costs.
skip_if_hourly() {
	[ "${HOURLY:-}" ] && remove_torn 30 || return 0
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
	if [ ! -p /jaco/stop ] || ! has_changed_database; then
		save_in_place
		[ -s /tmp/changed ] || return 0
		if [ ! -p /jaco/stop ] || ! { has_changed_database || has_rewritten_binary; }; then
			echo "warning: $part was read while it changed, since it cannot be copied: $obstacle" >&2
			return
		fi
		if ! has_changed_database; then
			echo "a file was rewritten while it was read. Write stop: true for it, or allow a copy: $obstacle" >&2
			return 1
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
		remove_torn 0 || true
	fi
	[ "$is_small${UPDATE:-}" ] || skip_if_hourly "it needs a copy of $((kb / 1024)) MB"
	is_copied=
	if make_copy; then
		save_copy
		is_copied=1
	fi
	remove_copy
	ask reserve 0 >/dev/null 2>&1 || true
	[ "$is_copied" ] || save_without_copy
	remove_torn 15 || true
}
