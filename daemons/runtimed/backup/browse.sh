# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that works on one file or directory of a backup.  PATH is relative to the volume, or ".", and
# "latest" is the latest backup that has it.
#
#   browse-versions PATH                    print a line of JSON for each backup that has it, newest first
#   browse-list PATH ID|latest              print it and its entries, as restic's JSON
#   browse-read PATH ID|latest              print the file, or a tar archive of the directory
#   browse-put PATH ID|latest put|replace   write it to the data in use at /data; prints restic's progress, and the
#                                           result of files/put.h
#
# An SQLite database is its file and its logs.  The last three actions begin with the line of `announce`.
# shellcheck disable=SC2154

# Run jaco-files, without the keys of the storage.  /jaco may not allow programs.
run_jaco_files() {
	cp /jaco/jaco-files /tmp/jaco-files
	chmod 755 /tmp/jaco-files
	env -i /tmp/jaco-files "$@"
}

# Set $file to PATH $1 in a snapshot, and $pattern to what matches only that.
set_file() {
	file=/data/$1
	[ "$1" != . ] || file=/data
	pattern=$(printf '%s\n' "$file" | sed 's/[][\\*?]/\\&/g')
}

# find_file all|first|sum OPTION...: print "ID MODE BYTES LOG_BYTES DATE TIME" of $pattern for all backups that have
# it, or for the newest one.  BYTES includes the logs of a database and, except for "first", all below a directory.
# restic reads no other directories than those and their parents.
find_file() (
	set -o pipefail
	export TZ=UTC file
	wanted=$1
	shift
	rm -f /tmp/enough
	{ restic find "$wait" --long "$@" "$pattern" "$pattern-wal" "$pattern-journal" 2>/tmp/errors ||
		[ -e /tmp/enough ]; } | {
		awk -v wanted="$wanted" '
			function finish() {
				if (mode) printf "%s %s %.0f %.0f %s\n", id, mode, bytes + logs, logs, time
				mode = ""
			}
			/^Unable to load tree/ {print "a directory of the backup cannot be read" >"/tmp/errors"; exit 1}
			/^Found matching entries in snapshot / {
				if (mode && wanted != "all") exit 3
				finish()
				id = $6; bytes = logs = has_pages = 0
				next
			}
			!id || NF < 7 {next}
			substr($0, index($0, " /data") + 1 + length(ENVIRON["file"])) ~ /^-(wal|journal)/ {
				if (!has_pages || $1 !~ /^-/ || $4 == 0) next
				logs += $4
				if ($5 " " $6 > time) time = $5 " " $6
				next
			}
			!mode {mode = $1; time = $5 " " $6; has_pages = mode ~ /^-/ && $4 > 0 && $4 % 512 == 0}
			{bytes += $4}
			!has_pages && (wanted == "first" || (wanted == "sum" && mode !~ /^d/)) {exit 3}
			END {finish()}' && exit
		[ $? != 3 ] || : >/tmp/enough
		killall restic 2>/dev/null || true # it removes its lock, which it would not after SIGPIPE
		wc -c >/dev/null
		[ -e /tmp/enough ]
	} && exit
	cat /tmp/errors >&2
	exit 1
)

# open_file PATH ID|latest first|sum: set $id, $kind, $bytes and $log_bytes.
open_file() {
	set_file "$1"
	open_backup "$2"
	if [ "$2" = latest ]; then
		tagged '' find_file "$3" >/tmp/file
	else
		require_files
		find_file "$3" --snapshot "$id" >/tmp/file
	fi
	if ! read -r id mode size log_bytes _ </tmp/file; then
		if [ "$2" = latest ]; then echo "no backup of $part has $1"; else echo "backup $2 of $part does not have $1"; fi >&2
		exit 66 # BROWSE_NO_PATH in cli/backup/browse.c
	fi
	choose_backup "$id"
	bytes=$size
	case $mode in d*) kind=dir ;; *) kind='file' ;; esac
}

announce_file() {
	announce "$id" "$bytes" "$(ask time "$all_names" "$id")" "$kind"
}

browse_versions() {
	set_file "$1"
	list_backups
	tagged '' find_file all >/tmp/file
	awk '{printf "{\"backup\":\"%s\",\"bytes\":%s,\"mtime\":\"%sT%sZ\"}\n", $1, $3, $5, $6}' /tmp/file
}

browse_list() {
	open_file "$1" "$2" first
	announce_file
	set -- "$file"
	[ "$log_bytes" = 0 ] || set -- "$file" "$file-wal" "$file-journal"
	restic ls "$wait" --json "$id" "$@"
}

# restore_aside OPTION...: restic would follow the links in the volume, and write files in place.  So it restores to a
# directory of this container.
restore_aside() {
	restic restore "$wait" --sparse --exclude-xattr security.selinux --target /tmp/restored "$@" "$id" \
		--include "$pattern" --include "$pattern-wal" --include "$pattern-journal"
}

# Print one file with all commits.  If SQLite cannot make that, print an archive of the database and its logs.
read_database() {
	require_room $((bytes + log_bytes))
	restore_aside --quiet >/dev/null
	cd "/tmp/restored${file%/*}" || return
	chmod -R u+rwX .
	chown -hR 65534 .
	state=$(run_jaco_files join . "${file##*/}")
	if [ "$state" = whole ]; then
		bytes=$(stat -c %s "./${file##*/}")
		announce_file
		cat "./${file##*/}"
	else
		kind=dir
		announce_file
		tar -c "./${file##*/}"*
	fi
}

browse_read() {
	open_file "$1" "$2" sum
	if [ "$log_bytes" != 0 ]; then
		read_database
		return
	fi
	announce_file
	if [ "$1" = . ] && [ "$kind" = dir ]; then dump "$id:/data" /; else dump "$id:${file%/*}/" "/${file##*/}"; fi
}

browse_put() {
	open_file "$1" "$2" sum
	announce_file
	require_room $((2 * bytes))
	export RESTIC_PROGRESS_FPS=2
	restore_aside --json
	run_jaco_files "$3" /tmp/restored/data /data "$1"
	unset RESTIC_PROGRESS_FPS
	blocked=0 wait=--retry-lock=0s # the mark tells a repaired loss from a queue that fills again
	[ "$bytes" -lt 100000 ] || impatient mark "$part" repaired >/dev/null 2>&1 || true
}
