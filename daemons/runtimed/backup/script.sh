# SPDX-License-Identifier: Apache-2.0
# The script of a backup job's container: /bin/sh /jaco/run ACTION DEPLOYMENT/PART [ARGUMENT...]
#
#   save OPTION...   back up /data with files.sh, or the output of /jaco/dump; then remove what `restic forget
#                    OPTION...` would
#   list             print the backups of the part as JSON
#   read ID|latest   print the data of a backup: the dump, or a tar archive of the volume, or (inside) of its files
#   restore ID|latest [PATH]  write the files to the new volume at /data, or to the host directory PATH, whose parent
#                    is at /host; prints restic's progress as JSON
#   drill [check]    see drill.sh
#   fetch ID|latest [PATH [NEW [VOLUME]]]  restore for an operation, after a line with the backup's id and size; a dump
#                    goes to /jaco/dump.  PATH is the device of VOLUME
#   directory prepare|exchange|discard PATH NEW KEPT  create NEW for a database in PATH; move PATH to KEPT and NEW to
#                    PATH; remove NEW.  Their parent is at /host
#   state            print the latest dump, where no runtimed answers: for `jaco restore`
#   create           create the repository, unless it exists; see owner.sh
#   confirm          remove old backups again, although the data shrank
#   restored WHEN:AT:ID  record that a restore switched at WHEN to the log's state of AT, or for 0 to backup ID
#   restores         print these records as JSON
#   log-*            see log.sh
#   browse-*         see browse.sh
#
# DEPLOYMENT:images instead of the part lists or reads the images of the deployment that no registry has.
#
# /jaco/storage has the repository and its keys.  /jaco/end appears at the end of the dump and has its error, if any;
# /jaco/PIPE.end is the same for the list of images and for each image.
#
# This script runs programs.  runtimed reads their lists, and decides what is restored or removed: see `ask`.
set -eu
action=$1 part=$2
shift 2
set -a
# shellcheck disable=SC1091
. /jaco/storage
set +a

# Print the names $1, separated by commas, and those that they had in this cluster's trials: see owner.sh.
add_trials() {
	printf %s "$1"
	for time in ${RESTORES:-}; do echo ",$1" | sed "s/,[^,]*/&@$time/g" | tr -d '\n'; done
}

all_names=$(add_trials "$part${FORMER_NAMES:-}") # of a part that was renamed; each former one follows a comma
trial='' trial_pattern='@[0-9]+[":.]'
wait=--retry-lock=10s
blocked=1800 # seconds for which restic is started again while the storage is locked
limit=       # a command that runs restic, such as timeout
said=/tmp/said
host=jaco${HOURLY:+-hourly}
[ -z "${UPDATE:-}" ] || host=jaco-update # it has the time of the release that waits for this run
if [ "${CA_CERT:-}" ]; then # of a private CA
	echo "$CA_CERT" >/tmp/ca
	export RESTIC_CACERT=/tmp/ca
fi
if [ "${GOOGLE_CREDENTIALS:-}" ]; then
	(umask 077 && printf %s "$GOOGLE_CREDENTIALS" >/tmp/google)
	export GOOGLE_APPLICATION_CREDENTIALS=/tmp/google
fi
if [ "${SSH_KEY:-}" ]; then # of storage over SFTP
	mkdir -p ~/.ssh
	(umask 077 && echo "$SSH_KEY" >~/.ssh/id_ed25519)
	echo "$SSH_KNOWN_HOSTS" >~/.ssh/known_hosts
	echo "ServerAliveInterval 30" >~/.ssh/config # detect a lost connection
fi
patience=60      # seconds for which the storage may fail
cache_kb=1048576 # unless that is more than a tenth of the room on its disk

# Remove only files, which a running restic then downloads again.  The directories of backups are the largest part.
trim_cache() {
	for files in '*/data/*' '*'; do
		used_kb=$(du -sk /cache 2>/dev/null | cut -f 1) free_kb=$(($(stat -f -c '%a * %S' /cache) / 1024))
		[ "$used_kb" -gt $cache_kb ] || [ $((used_kb * 9)) -gt $free_kb ] || break
		find /cache/repositories -type f -path "$files" \( ! -name 'tmp-*' -o -mtime +0 \) -print0 2>/dev/null |
			xargs -0 rm -f
	done
}

# /cache is shared by the containers of a node.  Without it, restic would download a record of every backup.
# A drill must read directories from the storage, so it shares only those records.
open_cache() {
	export RESTIC_CACHE_DIR=/tmp/restic
	[ -d /cache ] && mkdir -p /cache/repositories /cache/parts 2>/dev/null || return 0
	[ "$action" = log-save ] || trim_cache
	[ $(($(stat -f -c '%a * %S' /cache) / 1024)) -gt $((cache_kb / 4)) ] || return 0
	if [ "$action" != drill ]; then
		RESTIC_CACHE_DIR=/cache/repositories
		return
	fi
	for shared in /cache/repositories/*/index /cache/repositories/*/snapshots; do
		own=/tmp/restic/${shared#/cache/repositories/}
		[ ! -d "$shared" ] || { mkdir -p "${own%/*}" && ln -sfn "$shared" "$own"; }
	done
}

# The first 120 bytes of the last line become the failure reason.  So strip the repository address, restic's advice,
# and the JSON that it writes with --json.
explain() {
	sed '/^Is there a repository at/,$d
		s/.*"message":"\(.*\)"}$/\1/
		s/\\n.*//
		s/\\"/"/g
		s/.*repository at [^ ]*\( failed\)\{0,1\}: //
		s/^client[^ ]*: //
		s/[A-Z][a-z]* "[^"]*": //
		s/: write \/[^ ]*: /: /
		/^lock was created at /d
		/^storage ID /d
		/^Load(<lock.* does not exist$/d
		/^the .unlock. command can be used/d
		/^subprocess .*: Terminated$/d
		/cannot dump file: context canceled$/d
		/^$/d' "$1" >&2
}

run_restic() {
	status=1
	if [ ! -e /tmp/given-up ]; then
		${limit:-command} restic "$@" 2>"$said" && status=0 || status=$?
		[ "$status" = 11 ] && [ "${is_waiting:-}" ] || explain "$said"
		: >"$said"
	fi
	[ ! -e /tmp/given-up ] || explain /tmp/given-up
	return "$status"
}

# restic reads its input only once it has its lock, so it can be started again.
restic() {
	unblocked=$(($(date +%s) + blocked))
	while :; do
		is_waiting=
		[ "$(date +%s)" -ge $unblocked ] || [ ! -p /jaco/ask ] || is_waiting=1
		run_restic "$@" || true
		[ "$status" = 11 ] && [ "$is_waiting" ] || break
		(free_lock) >/dev/null 2>&1 </dev/null || true
	done
	is_waiting=
	return "$status"
}

# restic backup, with a line of progress every ten seconds.  The lines that follow it name files.
back_up() (
	set -o pipefail
	export RESTIC_PROGRESS_FPS=0.1
	[ -z "${UPDATE:-}" ] || set -- --time "$(date -d "@$((UPDATE - ${earlier:-0}))" '+%Y-%m-%d %H:%M:%S')" "$@"
	restic backup "$wait" --quiet --host "$host" --group-by tags "$@" | while read -r line; do
		case $line in \[[0-9]*:[0-9][0-9]\]*) echo "$part: $line" ;; esac
	done
)

# restic dump.  If its reader has gone, restic would die of SIGPIPE and leave its lock.  So it is ended instead.
dump() (
	set -o pipefail
	restic dump "$wait" --quiet "$@" | {
		cat && exit
		killall restic 2>/dev/null || true
		wc -c >/dev/null
		exit 1
	}
)

# restic retries a request for 15 minutes.  When an upload has failed for good, it still waits for the command that
# feeds it.  Both would keep a database's transaction open, or writers stopped.  Only a new error ends the wait: on a
# slow link, a retry that succeeds takes minutes.
watch_storage() {
	failing=0 line=
	while sleep 2; do
		before=$line line=$(tail -n 1 /tmp/said)
		case $line in
		'Save(<lock/'*) [ ! -e /tmp/impatient ] || killall -KILL restic || true ;;
		esac
		case $line in
		*' returned error, retrying after '*) failing=$((failing + 2)) ;;
		'Save('*') failed: '*) [ "$action" != save ] || killall cat || true ;;
		*) failing=0 ;;
		esac
		if [ $failing -lt $patience ] || [ "$line" = "$before" ]; then continue; fi
		echo "the storage failed for ${failing}s: ${line#* retrying after *: }" >/tmp/given-up
		killall -KILL restic cat || true
		return
	done
}

# Print runtimed's answer to a question about the snapshots in /tmp/list, or in the file $body; questions.c has the
# questions.  A runtimed that was restarted meanwhile is asked again.
ask() {
	read -r number </proc/sys/kernel/random/uuid
	while :; do
		(echo "$number $*" && cat "${body:-/tmp/list}") >/jaco/ask || true
		for _ in $(seq 500); do
			sleep 0.02
			{
				read -r answered failed || continue
				[ "$answered" = "$number" ] || continue
				cat >&$((failed + 1))
				return "$failed"
			} </jaco/answer
		done
	done
}

# tagged SUFFIX COMMAND...: run the command with a --tag for each name of the part.
tagged() {
	tag_suffix=$1 tag_names=$all_names,
	shift
	while [ "$tag_names" ]; do
		set -- "$@" --tag "${tag_names%%,*}$tag_suffix"
		tag_names=${tag_names#*,}
	done
	"$@"
}

snapshots() {
	tagged '' restic snapshots --no-lock --json "$@"
}

# list_lines FILE OPTION...: write the snapshots to FILE, one on each line.
list_lines() {
	lines_file=$1
	shift
	restic snapshots --no-lock --json "$@" >"$lines_file" || return
	sed -i 's/{"time":/\n&/g' "$lines_file"
}

# Print when JACO made the last snapshot of the file $1 outside a trial, in seconds; or 0.
find_last_written() {
	time=$(grep '"hostname":"jaco' "$1" | grep -vE "$trial_pattern" | tail -n 1 | cut -c 10-28 | tr T ' ')
	date -u -d "${time:-@0}" +%s
}

# The state of a trial counts only if its original has saved nothing since.
print_state() {
	try_lock restic cat config >/dev/null
	list_lines /tmp/lines
	written=$(find_last_written /tmp/lines)
	for time in $(grep -oE "\"$part$trial_pattern" /tmp/lines | tr -cd '0-9\n' | sort -u); do
		[ "$time" -ge "$written" ] || continue
		echo "this is the state of the cluster that was restored at $(date -u -d "@$time" '+%F %R') UTC" >/tmp/note
		set -- "$@" --tag "$part@$time"
	done
	[ $# = 0 ] || cat /tmp/note >&2
	dump --tag "$part" "$@" latest /dump
}

# The snapshot of an update is dated back.
newest() {
	snapshots --latest 1 ${UPDATE:+--host "$host"} >/tmp/list
	ask find "$all_names" latest | cut -d ' ' -f 1
}

# Save the data from the pipe $1.  It is complete if the file $2 exists and is empty.
save_pipe() {
	pipe=$1 end=$2
	shift 2
	back_up "$@" --stdin-filename dump --stdin-from-command -- \
		/bin/sh -c "cat /jaco/$pipe && [ -e /jaco/$end ] && [ ! -s /jaco/$end ]" && return
	[ ! -s "/jaco/$end" ] || grep -vx 'restic stopped reading' "/jaco/$end" >&2 || true # restic has said why
	return 1
}

# Run a command that takes a lock, and end it as soon as the storage refuses to write that.
impatient() {
	: >/tmp/impatient
	"$@" && status=0 || status=$?
	rm /tmp/impatient
	return "$status"
}

# try_lock COMMAND...: set $wait for reading.  A lock keeps prunes away from the reader.  But storage that is full,
# read-only or locked by a dead server is read without one.  Only a drill has time for a long prune.
try_lock() {
	[ "$action" = drill ] || blocked=0 wait=--retry-lock=30s
	if impatient "$@" "$wait" 2>/dev/null; then
		[ "$action" = drill ] || wait=--retry-lock=30m
	else
		wait=--no-lock
	fi
}

# List the backups of the part, for reading.
list_backups() {
	try_lock tagged '' restic snapshots --json >/tmp/list
	[ "$wait" != --no-lock ] || snapshots >/tmp/list
}

# Set $id, $bytes and $kind to those of backup $1 of the part; a guessed id could belong to another deployment.
choose_backup() {
	ask find "$all_names" "$1" >/tmp/found
	if read -r id bytes kind </tmp/found; then
		[ "$action" != drill ] || rm -f "$RESTIC_CACHE_DIR"/*/snapshots/*/"$id"*
		return 0
	fi
	if [ "$1" = latest ]; then echo "$part has no backup"; else echo "$part has no backup $1"; fi >&2
	return 1
}

open_backup() {
	list_backups
	choose_backup "$1"
}

# A snapshot with the tag $1, and the tag $2 if that is given, records when something was done.
write_mark() {
	echo | restic backup "$wait" --quiet --host jaco --tag "$1${2:+,$2}" --stdin --stdin-filename "${1##*.}"
}

# mark NAME KIND [TAG]: an outsider has nothing to record.
mark() (
	may_write || exit $(($? != 4))
	write_mark "$1$trial.$2" "${3:-}"
)

# Write data/ to $1, with its owner and mode.
restore() {
	export RESTIC_PROGRESS_FPS=2
	command restic restore "$wait" --json --target "$@" --include /data 2>/tmp/said && return
	sed -n 's/.*"message":"\([^"]*\)".*/\1/p' /tmp/said | head -1 >&2
	[ ! -e /tmp/given-up ] || explain /tmp/given-up
	return 1
}

# announce ID BYTES [TIME KIND]
announce() {
	printf '{"backup":"%.8s","total_bytes":%s,"time":%s,"kind":"%s"}\n' "$1" "$2" "${3:-0}" "${4:-}"
}

# A database may have been saved as files before.  runtimed then continues with the action "restore".
pipe_dump() {
	[ "$kind" = files ] || dump "$id" /dump >/jaco/dump
}

# The part may have been a dump before, from which restic would restore no file, and succeed.
require_files() {
	[ "$kind" != files ] || return 0
	echo "backup $id of $part is a dump, not files. Choose another one, or write it to a file with --output" >&2
	return 1
}

# restic does not flush, and a power cut after the switch must not damage the files.  Flushing all along leaves little
# for the end.
fetch_files() {
	require_files
	disk=/data
	[ -z "$1" ] || disk=/host
	while sleep 1; do sync -f $disk; done >/dev/null 2>&1 &
	if [ "$1" ]; then restore_directory "$1" "$id" "$2"; else restore / "$id"; fi
	sync -f $disk
}

# Is $1 a link or a mount point?
is_fixed() {
	[ -L "$1" ] || { [ -d "$1" ] && [ "$(stat -c %d "$1")" != "$(stat -c %d /host)" ]; }
}

# Files next to the device $1 of volume $2 would be on another disk.  An empty mount point is filled in place.
require_replaceable() {
	old=/host/${1##*/}
	if [ -L "$old" ]; then
		echo "cannot replace volume $2: its device $1 is a symbolic link. Restore with --output FILE, and unpack that there" >&2
	elif is_fixed "$old" && [ ! -e "/host/.${1##*/}.jaco/moving" ] && ls -A "$old" | grep -qvx lost+found; then
		echo "cannot replace volume $2: its device $1 is a mount point. Run jaco stop, move its files elsewhere, and restore again" >&2
	else
		return 0
	fi
	return 1
}

# Each action may be repeated after a crash.  Exit status 3: PATH cannot be renamed, and nothing was changed; 4: it is
# a file, or NEW is empty.
database_directory() {
	old=/host/${2##*/} new=/host/${3##*/} kept=/host/${4##*/}
	case $1 in
	prepare)
		[ ! -e "$old" ] || [ -d "$old" ] || exit 4
		if is_fixed "$old"; then
			echo "$2 is a link or a mount point, so it cannot be replaced. Mount a directory below it instead" >&2
			exit 3
		fi
		rm -rf "$new"
		mkdir "$new"
		[ -d "$old" ] || return 0
		chown "$(stat -c %u:%g "$old")" "$new"
		chmod "$(stat -c %a "$old")" "$new"
		;;
	exchange)
		if [ ! -e "$new" ]; then
			[ -e "$kept" ] || exit 4
			return
		fi
		if rmdir "$new" 2>/dev/null; then
			mkdir -p "$old" # the service waits for all of its directories
			exit 4
		fi
		if [ ! -e "$kept" ]; then
			{ [ -f "$old" ] || mkdir -p "$old"; } && mv "$old" "$kept" || exit 3
		fi
		[ ! -e "$old" ] || rmdir "$old"
		mv "$new" "$old"
		sync -f "$old"
		;;
	discard) rm -rf "$new" ;;
	esac
}

# If the directory contains more than lost+found, keep it and restore next to it: as $3 if that is given and an exchange is
# possible, else under a dated name.  A symbolic link would resolve inside this container.  Prints where the files are.
restore_directory() {
	path=$1 old=/host/${1##*/} new=/host/.${1##*/}.jaco
	mkdir -p "$new"
	exec 9<"$new"
	if ! flock -n 9; then
		echo "another restore of $path is in progress" >&2
		return 1
	fi
	rm -rf "$new/data" # left by a killed restore
	if ! restore "$new" "$2"; then
		rm -rf "$new/data"
		rmdir "$new" 2>/dev/null || true
		return 1
	fi
	sync -f "$new" # before the files get their final name
	if [ ! -e "$old" ] && [ ! -L "$old" ]; then # containers may still have the removed one
		if [ "${3:-}" ] && [ "$(ls -A "$new/data")" ]; then
			path=$3
			rm -rf "/host/${3##*/}"
		fi
		mv "$new/data" "/host/${path##*/}"
	elif [ ! -L "$old" ] && [ -e "$new/moving" ]; then # complete what an interrupted restore has begun
		cp -a "$new/data/." "$old/"
	elif [ -L "$old" ] || ls -A "$old" | grep -qvx lost+found; then
		path=$path.$(date +%Y%m%d-%H%M%S)
		if [ "${3:-}" ] && ! is_fixed "$old" && [ "$(ls -A "$new/data")" ]; then
			path=$3
			rm -rf "/host/${3##*/}"
		fi
		mv "$new/data" "/host/${path##*/}"
	else # containers may have it mounted
		chown "$(stat -c %u:%g "$new/data")" "$old"
		chmod "$(stat -c %a "$new/data")" "$old"
		: >"$new/moving"
		error=$(find "$new/data" -mindepth 1 -maxdepth 1 ! -name lost+found -exec mv {} "$old/" \; 2>&1)
		if [ "$error" ]; then # it may be another disk, which is full
			rm -r "$new/data"
			echo "$path is incomplete: $error" | head -1 >&2
			return 1
		fi
	fi
	[ ! -e "$new/moving" ] || sync -f "$old" # it may be another disk
	rm -r "$new"
	echo "$path" >&2
}

create() {
	# This comes first: if the server or the bucket is missing, other commands retry for minutes.
	if [ "${RESTIC_REPOSITORY%%:*}" = rclone ] && ! command -v rclone >/dev/null; then
		echo "restic's image has no rclone. Run rclone serve restic on another machine, and use its rest: address" >&2
		exit 1
	fi
	timeout -s KILL 60 restic init --quiet 2>/tmp/errors && exit # restic may go on waiting after other signals
	[ $? != 137 ] || echo "the storage did not respond within a minute" >>/tmp/errors
	if ! grep -q 'already \(exists\|initialized\)' /tmp/errors; then
		sed -n 's/^subprocess ssh: //p' /tmp/errors | grep . >&2 || explain /tmp/errors
		exit 1
	fi
	restic cat config --no-lock >/dev/null || {
		[ $? != 12 ] ||
			echo "the repository already exists and has another password. Pass its recovery file with --env-file" >&2
		exit 1
	}
	take_storage
}

# An hourly run does only what is cheap.
save() {
	[ -p /jaco/dump ] || [ ! -p /jaco/copy ] || exit_if_unchanged
	require_storage
	if [ -p /jaco/dump ]; then
		save_dump
	elif [ -p /jaco/copy ]; then
		save_files
	else
		skip_if_hourly "its writers would have to stop"
		save_stopped
	fi
	[ "${HOURLY:-}" ] || [ ! -p /jaco/images ] || save_images
	shrink=0
	if [ "$part" = jaco-backup/state ]; then
		tidy_state "$@"
	else
		{ [ "${HOURLY:-}" ] && has_kept_size; } || judge_size
		remember_files
		[ "${HOURLY:-}" ] || remove_old "$@"
	fi
	exit_if_shrunk
}

act() {
	case $action in
	save) save "$@" ;;
	list) snapshots ;;
	read)
		open_backup "$1"
		if { [ -p /jaco/dump ] && [ "$kind" = dump ]; } || [ "${part#*:}" = images ]; then
			dump "$id" /dump
		elif [ "${2:-}" = inside ]; then
			dump "$id:/data" /
		else
			dump "$id" /
		fi
		;;
	state) print_state ;;
	restore)
		open_backup "$1"
		fetch_files "${2:-}" ''
		;;
	drill) drill "$@" ;;
	confirm) mark "$part" confirmed ;;
	restored)
		wait=--retry-lock=20s blocked=0 # a command is waiting, and runtimed tries again
		impatient mark "$part" restored "restored=$1"
		;;
	restores) tagged .restored restic snapshots --no-lock --json ;;
	create) create ;;
	fetch)
		[ -z "${4:-}" ] || require_replaceable "$2" "$4"
		open_backup "$1"
		announce "$id" "$bytes" "$(ask time "$all_names" "$id")" "$kind"
		if [ -p /jaco/dump ]; then pipe_dump; else fetch_files "${2:-}" "${3:-}"; fi
		;;
	log-open | log-stage | log-spans | log-fetch) "log_${action#log-}" "$@" ;;
	browse-*) "browse_${action#browse-}" "$@" ;;
	directory) database_directory "$@" ;;
	esac
}

# A restic that is killed leaves its lock behind, so it gets the time to remove it.  It waits for the cat that feeds it.
# Exits with status $1.
close() {
	echo 'the run was stopped' >/tmp/given-up
	for _ in $(seq 40); do
		killall restic 2>/dev/null || break
		killall cat 2>/dev/null || true
		sleep 0.2
	done
	[ "$action" != save ] || killall -0 restic 2>/dev/null || remove_copy # else restic would save what is left
	[ ! -d /cache/repositories ] || trim_cache
	[ "$1" != 1 ] || [ ! -e /jaco/cut ] || exit 83 # JACO_BACKUP_INTERRUPTED
	exit "$1"
}

for file in /jaco/*.sh; do
	# shellcheck disable=SC1090
	[ ! -e "$file" ] || . "$file" # the jaco command runs this file alone
done
open_cache
# Without watch_storage: two may run at once, and restic gives up after 15 minutes.
case $action in log-save | log-base | log-copy)
	said=/tmp/said.$action
	"log_${action#log-}" "$@"
	exit
	;;
esac

: >/tmp/said
: >/tmp/list
watch_storage >/dev/null 2>&1 &
# shellcheck disable=SC2034
watcher=$!

# A trap waits for a command in the foreground.
trap 'close 143' TERM INT
act "$@" &
wait $! || close $?
[ ! -d /cache/repositories ] || trim_cache
