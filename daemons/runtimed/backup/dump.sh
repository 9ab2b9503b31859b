# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that saves a database: its dump or, if there is none of one moment, a frozen copy of its files.
# shellcheck disable=SC2154,SC2034
slow_seconds=60 # a torn dump that took longer is not tried again for a week

# The volume is not mounted here, so its size is unknown.  runtimed ends a copy that fills the disk.
copy_database() {
	kb=0 names=0
	mkdir -p /data
	remove_copy # of a run that was killed
	make_copy
}

save_database_copy() {
	save_copy
	remove_copy
}

# A torn dump is better than none, so it stays until the files are saved.
save_dump() {
	busy=/cache/parts/$(echo "$part" | sha256sum | cut -c 1-32).busy began=$(date +%s) torn=
	if [ "$(find "$busy" -mtime -7 2>/dev/null)" ]; then
		if copy_database; then
			save_database_copy
			return
		fi
		rm -f "$busy"
		is_uncopyable=1
	fi
	earlier=1 # than a copy that replaces it in an update
	save_pipe dump end --tag "$part$trial" 2>/tmp/dump-errors && saved=1 || saved=
	earlier=0
	if [ ! -e /jaco/no-dump ]; then
		cat /tmp/dump-errors >&2
		[ "$saved" ]
		return
	fi
	[ -z "$saved" ] || torn=$(newest)
	[ -z "$torn" ] || [ $(($(date +%s) - began)) -lt $slow_seconds ] || touch "$busy" 2>/dev/null || true
	if [ "${is_uncopyable:-}" ] || ! copy_database; then
		echo "$(cat /jaco/no-dump), and the files cannot be copied: $(cat /tmp/obstacle)" >&2
		return 1
	fi
	save_database_copy
	if [ "$torn" ]; then
		echo "$part was saved as files, since $(cat /jaco/no-dump)" >&2
		remove_torn 15 || true
	else
		echo "warning: $part was saved as files, since no dump can run: $(cat /jaco/no-dump)" >&2
	fi
}
