# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# The part of log.sh for the binary log of MariaDB or MySQL.  Its base backup is a frozen copy: base_copy.h.
#
#   log-stage                     make room for that copy, print a line, and keep the container running
#   log-copy NAME POSITION TIME   print the copy of TIME as a base backup.  NAME is that of its log, which was saved up
#                                 to POSITION when the copy began
#
# A piece is named NUMBER.OFFSET after its place in the log, and NUMBER.head is the start of its file.

log_stage() {
	mkdir /copy/0
	kill "$watcher"
	echo
	while sleep 86400; do :; done
}

log_copy() {
	current=$(tail -n 1 "/copy/0/$1.index")
	from=$(run_jaco_files binlog-end "/copy/0/${current##*/}")
	tar -c -C /copy/0 .
	printf '\ncomplete %s %s %s\n' "$3" "$from" "${2%% *}"
}

log_join_file() {
	name=${1##*/}
	offset=${name#*.}
	[ "$offset" != head ] || offset=0
	mkdir -p /joined
	dd if="$1" of="/joined/${name%.*}" bs=65536 seek="$offset" oflag=seek_bytes conv=notrunc 2>/dev/null ||
		{ echo "cannot unpack the log. Check the free disk space of the container engine" >&2 && exit 1; }
}

log_print_relay() {
	read -r from to until </tmp/range
	run_jaco_files relay /joined/ "$from" "$to" "$at" "$until"
}
