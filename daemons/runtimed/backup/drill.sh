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

# Print a pattern for each file in restic's list that may be an SQLite database, and for its journal.  The size of one
# is a multiple of 512.  Those with unusual names are limited, since restic tries each pattern on each file.  /tmp/sizes
# gets the bytes of these files, and of all.
choose_databases() {
	awk -v room="$sample" '
		function choose(path) {
			if (!(path in size)) return
			chosen += size[path]
			gsub(/[][\\*?]/, "\\\\&", path); gsub(/\$/, "$$", path); sub(/ $/, "[ ]", path)
			print path
		}
		$1 !~ /^[-ugt]/ || !(at = index($0, " /data")) {next}
		{total += $4; path = substr($0, at + 1)}
		path ~ /-(wal|journal)$/ {size[path] = $4; next}
		$4 > 0 && $4 % 512 == 0 {size[path] = $4; paths[n++] = path}
		END {
			for (i = 0; i < n; i++) {
				path = paths[i]
				if (tolower(path) !~ /\.(db3?|sqlite3?|sqlitedb)$/ && !((path "-wal") in size)) {
					if (size[path] > room || others >= 1000) continue
					room -= size[path]; others++
				}
				choose(path); choose(path "-wal"); choose(path "-journal")
			}
			printf "%.0f %.0f\n", chosen, total >"/tmp/sizes"
		}'
}

# Set $checked to a text about the SQLite databases of backup $1, $chosen to the bytes read for that, and $bytes to
# those of all files.
drill_databases() {
	(set -o pipefail && restic ls "$wait" --quiet --long "$1" | choose_databases >/tmp/databases)
	read -r chosen bytes </tmp/sizes
	[ -s /tmp/databases ] || return 0
	require_room "$chosen"
	restic restore "$wait" --quiet --exclude-xattr '*' --include-file /tmp/databases \
		--target /tmp/drilled "$1" >/dev/null
	root=/tmp/drilled/data
	[ -d $root ] || root=/tmp/drilled # the part is a single file
	chmod -R u+rwX /tmp/drilled
	chown -hR 65534 /tmp/drilled
	run_jaco_files sqlite $root >/tmp/checked
	read -r sound unknown </tmp/checked
	[ "$sound" = 0 ] || checked="; checked $sound SQLite database$([ "$sound" = 1 ] || echo s)"
	[ "$unknown" = 0 ] || checked="$checked; SQLite databases that cannot be checked: $unknown"
}

# restic verifies everything it reads.  Its exit status is ignored once the sample is complete.
drill_files() {
	[ "${part#*/}" = state ] || require_files
	{
		dump "$1" / 2>/tmp/errors && rm /tmp/errors
	} | head -c "$sample" | wc -c >/tmp/bytes
	read -r got </tmp/bytes
	if [ "$got" -lt "$sample" ] && [ -e /tmp/errors ]; then
		cat /tmp/errors >&2
		return 1
	fi
	checked='' chosen=0
	[ "$kind" != files ] || drill_databases "$1"
	[ "$got" -ge "$sample" ] && [ "$got" -lt "$bytes" ] || got=$bytes
	[ "$got" -ge "$chosen" ] || got=$chosen
	echo "$part: read $(((got + 999999) / 1000000)) of $(((bytes + 999999) / 1000000)) MB back$checked"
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
