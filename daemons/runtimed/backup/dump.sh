# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that saves a database: its dump or, if its image cannot make one, its files.
# shellcheck disable=SC2154,SC2034

# The volume is not mounted here, so its size is unknown.  runtimed ends a copy that fills the disk.
save_database_files() {
	kb=0 names=0
	mkdir -p /data
	remove_copy # of a run that was killed
	if ! make_copy; then
		echo "$(cat /jaco/no-dump), and the files cannot be copied: $(cat /tmp/obstacle)" >&2
		return 1
	fi
	save_copy
	remove_copy
	echo "warning: $part was saved as files, since no dump can run: $(cat /jaco/no-dump)" >&2
}

save_dump() {
	save_pipe dump end --tag "$part" 2>/tmp/dump-errors && saved=1 || saved=
	if [ -z "$saved" ] && [ -e /jaco/no-dump ]; then
		save_database_files
		return
	fi
	cat /tmp/dump-errors >&2
	[ "$saved" ]
}
