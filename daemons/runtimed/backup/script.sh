# SPDX-License-Identifier: Apache-2.0
# The script of a backup job's container: /bin/sh /jaco/run ACTION DEPLOYMENT/PART [ARGUMENT...]
#
#   save OPTION...   back up /data with files.sh, or the output of /jaco/dump; then run `restic forget OPTION...`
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
#   create           create the repository, unless it exists
#   confirm          remove old backups again, although the data shrank
#   restored WHEN:AT:ID  record that a restore switched at WHEN to the log's state of AT, or for 0 to backup ID
#   restores         print these records as JSON
#   log-*            see log.sh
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
export RESTIC_CACHE_DIR=/tmp/restic RESTIC_PROGRESS_FPS=0.01
all_names=$part${FORMER_NAMES:-} # of a part that was renamed; each former one follows a comma
wait=--retry-lock=30m
limit= # a timeout command for restic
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
recent=3    # backups that are kept whatever `keep` says
patience=60 # seconds for which the storage may fail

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

restic() {
	status=1
	if [ ! -e /tmp/given-up ]; then
		${limit:-command} restic "$@" 2>/tmp/said && status=0 || status=$?
		explain /tmp/said
		: >/tmp/said
	fi
	[ ! -e /tmp/given-up ] || explain /tmp/given-up
	return "$status"
}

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

# Print runtimed's answer to a question about the snapshots in /tmp/list; answer.h has the questions.  A runtimed that
# was restarted meanwhile is asked again.
ask() {
	read -r number </proc/sys/kernel/random/uuid
	while :; do
		(echo "$number $*" && cat /tmp/list) >/jaco/ask || true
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
	tagged '' restic snapshots "$wait" --json "$@"
}

newest() {
	snapshots --latest 1 >/tmp/list
	ask find "$all_names" latest | cut -d ' ' -f 1
}

# The host name in restic's refusal.
find_holder() {
	sed -n 's/.* by PID [0-9]* on \([^ ]*\) .*/\1/p' /tmp/refused | head -n 1
}

# Wait for a running prune.  A lock that has not been refreshed for half an hour was left by a killed restic, and is
# removed.  So is the exclusive lock of this job's previous run: no valid lock can exist beside it, and no other job
# removes it meanwhile.
unlock() {
	[ "$(restic list locks --quiet)" ] || return 0
	locks='' unchanged_since=$(date +%s)
	for _ in $(seq 100); do
		restic unlock --quiet
		before=$locks locks=$(restic list locks --quiet) || return 0
		[ "$locks" = "$before" ] || unchanged_since=$(date +%s)
		restic snapshots --retry-lock=20s --latest 1 --tag "$part" >/tmp/list 2>/tmp/refused && return
		[ $? = 11 ] || return 0 # the backup reports other errors
		needed=$(ask ended "$(find_holder)") || needed=
		[ -z "$needed" ] || [ $(($(date +%s) - unchanged_since)) -lt "$needed" ] || restic unlock --quiet --remove-all
	done
}

# Save the data from the pipe $1.  It is complete if the file $2 exists and is empty.
save_pipe() {
	pipe=$1 end=$2
	shift 2
	restic backup "$wait" --quiet --host jaco --group-by tags "$@" --stdin-filename dump \
		--stdin-from-command -- /bin/sh -c "cat /jaco/$pipe && [ -e /jaco/$end ] && [ ! -s /jaco/$end ]" && return
	[ ! -s "/jaco/$end" ] || grep -vx 'restic stopped reading' "/jaco/$end" >&2 || true # restic has said why
	return 1
}

# List the backups of the part, for reading.  A lock keeps prunes away from the reader.  But storage that is full,
# read-only or locked by a dead server is read without one.
list_backups() {
	limit="timeout -s KILL 10"
	tagged '' restic snapshots --json >/tmp/list 2>/dev/null || true
	limit=
	if [ "$status" = 11 ]; then # a prune may be removing files, and only a drill has time for a long one
		[ "$action" != drill ] || unlock
		tagged '' restic snapshots --retry-lock=30s --json >/tmp/list 2>/dev/null || true
	fi
	[ "$status" = 0 ] || wait=--no-lock
	[ "$wait" != --no-lock ] || snapshots >/tmp/list
}

# Set $id, $bytes and $kind to those of backup $1 of the part; a guessed id could belong to another deployment.
choose_backup() {
	ask find "$all_names" "$1" >/tmp/found
	! read -r id bytes kind </tmp/found || return 0
	if [ "$1" = latest ]; then echo "$part has no backup"; else echo "$part has no backup $1"; fi >&2
	return 1
}

open_backup() {
	list_backups
	choose_backup "$1"
}

# Run a command that needs the repository for itself.  Status 11: it is locked, and a later run does the work.  Only
# other jobs are worth minutes of waiting: the lock of a lost server stays for half an hour.  The state's job does not
# wait, since it may have the next change to save.
alone() {
	retry=0s jobs=0 holders=
	for _ in $(seq 30); do
		[ "${part#*/}" = state ] || retry=10s jobs=$(ask jobs) || jobs=0
		restic "$@" --quiet --retry-lock=$retry 2>/tmp/refused && return
		[ "$status" = 11 ] || { cat /tmp/refused >&2 && return "$status"; }
		# Jobs must not wait for each other while a third lock blocks them all.
		holder=$(find_holder)
		case $holders in *" $holder "*) jobs=$(ask jobs "$holder") || jobs=0 ;; esac
		holders="$holders $holder "
		[ "$jobs" != 0 ] || break
	done
	return 11
}

# A snapshot with the tag $1, and the tag $2 if that is given, records when something was done.
mark() {
	echo | restic backup "$wait" --quiet --host jaco --tag "$1${2:+,$2}" --stdin --stdin-filename "${1##*.}"
}

# Remove the backups that the options do not keep, except for the most recent ones.
remove_old() {
	tagged .confirmed snapshots --tag jaco.pruned >/tmp/list
	ask old "$all_names" >/tmp/found
	read -r shrink is_prune_due </tmp/found
	if [ "$shrink" != 0 ]; then
		echo "the data shrank by $shrink%" >&2
		exit 80 # JACO_BACKUP_SHRANK
	fi
	[ -z "${APPEND_ONLY:-}" ] || return 0
	# The state is saved after each change, when a server is most likely to go away and leave its lock.
	if [ "$part" = jaco-backup/state ] && [ "$is_prune_due" = 0 ] && [ "$(ask this-hour "$part")" -gt 1 ]; then return; fi
	before=
	for word; do
		[ "$before" != --keep-last ] || [ "$word" -lt "$recent" ] || recent=$word
		before=$word
	done
	group_by=tags
	[ "$all_names" = "$part" ] || group_by=host # or each former name would keep its last backups for ever
	tagged '' alone forget --host jaco --group-by $group_by "$@" --keep-last "$recent" || { [ $? = 11 ]; return; }
	expired=$(ask hourly-old "$all_names")
	# shellcheck disable=SC2086
	[ -z "$expired" ] || alone forget $expired || { [ $? = 11 ]; return; }
	[ "$is_prune_due" = 0 ] ||
		{ alone prune && alone forget --tag jaco.pruned --unsafe-allow-remove-all && mark jaco.pruned; } || [ $? = 11 ]
}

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
			mkdir -p "$old" && mv "$old" "$kept" || exit 3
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
		if [ "${3:-}" ] && [ -d "$new/data" ] && [ "$(ls -A "$new/data")" ]; then
			path=$3
			rm -rf "/host/${3##*/}"
		fi
		mv "$new/data" "/host/${path##*/}"
	elif [ ! -L "$old" ] && [ -e "$new/moving" ]; then # complete what an interrupted restore has begun
		cp -a "$new/data/." "$old/"
	elif [ -L "$old" ] || ls -A "$old" | grep -qvx lost+found; then
		path=$path.$(date +%Y%m%d-%H%M%S)
		if [ "${3:-}" ] && [ -d "$old" ] && ! is_fixed "$old" && [ "$(ls -A "$new/data")" ]; then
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
}

act() {
	case $action in
	save)
		unlock
		if [ -p /jaco/dump ]; then
			save_pipe dump end --tag "$part"
		elif [ -p /jaco/copy ]; then
			save_files
		else
			save_stopped
		fi
		[ -z "${HOURLY:-}" ] || return 0
		[ ! -p /jaco/images ] || save_images
		remove_old "$@"
		;;
	list)
		wait=--no-lock
		snapshots
		;;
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
	state)
		list_backups
		dump --tag "$part" latest /dump
		;;
	restore)
		open_backup "$1"
		fetch_files "${2:-}" ''
		;;
	drill) drill "$@" ;;
	confirm) mark "$part.confirmed" ;;
	restored)
		wait=--retry-lock=20s limit="timeout 30" # a command is waiting, and runtimed tries again
		mark "$part.restored" "restored=$1"
		;;
	restores) tagged .restored restic snapshots --no-lock --json ;;
	create) create ;;
	fetch)
		[ -z "${4:-}" ] || require_replaceable "$2" "$4"
		open_backup "$1"
		announce "$id" "$bytes" "$(ask time "$all_names" "$id")" "$kind"
		if [ -p /jaco/dump ]; then pipe_dump; else fetch_files "${2:-}" "${3:-}"; fi
		;;
	log-open | log-spans | log-fetch) "log_${action#log-}" "$@" ;;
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
	[ "$1" != 1 ] || [ ! -e /jaco/cut ] || exit 83 # JACO_BACKUP_INTERRUPTED
	exit "$1"
}

for file in /jaco/*.sh; do
	# shellcheck disable=SC1090
	[ ! -e "$file" ] || . "$file" # the jaco command runs this file alone
done
case $action in log-save | log-base) "log_${action#log-}" "$@"; exit ;; esac

: >/tmp/said
: >/tmp/list
watch_storage >/dev/null 2>&1 &
# shellcheck disable=SC2034
watcher=$!

# A trap waits for a command in the foreground.
trap 'close 143' TERM INT
act "$@" &
wait $! || close $?
