# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that judges the size of a backup, and removes old ones.  /tmp/expired collects their ids.
# shellcheck disable=SC2154
recent=3 # backups that are kept whatever `keep` says

# expire OPTION...: note the snapshots that `restic forget OPTION...` would remove.
expire() {
	[ -z "${APPEND_ONLY:-}" ] || return 0
	restic forget --dry-run --no-lock --json "$@" >/tmp/list && ask rejected >>/tmp/expired
}

# alone SECONDS COMMAND...: wait that long for the locks of others.
alone() {
	retry=$1
	shift
	granted_restic "$@" --quiet && return
	[ "$status" = 11 ] && [ "$retry" != 0 ] || return "$status"
	granted_restic unlock --quiet && granted_restic "$@" --quiet "--retry-lock=${retry}s"
}

# remove_expired SECONDS [prune]: remove what has expired in the cluster.  Status 11: the storage was busy for that long,
# and a later job does it.
remove_expired() {
	[ -z "${APPEND_ONLY:-}" ] || return 11
	: >>/tmp/expired
	settle /tmp/expired expire >/tmp/removing || return 11
	: >/tmp/expired
	[ -s /tmp/removing ] || [ "${2:-}" ] || return 0
	give_up=$(($(date +%s) + $1))
	until take_grant removal; do
		[ "$(date +%s)" -lt $give_up ] || return 11
		sleep 1
	done
	removal=0
	# shellcheck disable=SC2046
	[ ! -s /tmp/removing ] || { alone "$1" forget $(cat /tmp/removing) && { settle /tmp/removing removed || true; }; } ||
		removal=$?
	[ $removal != 0 ] || [ -z "${2:-}" ] || alone "$1" prune >/dev/null || removal=$?
	release_grant
	[ $removal != 0 ] || [ -z "${2:-}" ] || write_mark jaco.pruned || removal=$?
	return $removal
}

# remove_now SECONDS ID...
remove_now() {
	seconds=$1
	shift
	printf '%s\n' "$@" >>/tmp/expired
	remove_expired "$seconds"
}

# Set $shrink, in percent, and $is_prune_due.  /tmp/list then has the snapshots of the part.
judge_size() {
	tagged .confirmed tagged .restored tagged .repaired snapshots --tag jaco.pruned >/tmp/list
	ask old "$all_names" >/tmp/found
	read -r shrink is_prune_due </tmp/found
}

exit_if_shrunk() {
	[ "$shrink" != 0 ] || return 0
	echo "the data shrank by $shrink%" >&2
	exit 80 # JACO_BACKUP_SHRANK
}

# Note the backups that the options do not keep, except for the most recent ones.
expire_backups() {
	ask hourly-old "$all_names" >>/tmp/expired
	before=
	for word; do
		[ "$before" != --keep-last ] || [ "$word" -lt "$recent" ] || recent=$word
		before=$word
	done
	group_by=tags
	[ "$all_names" = "$part" ] || group_by=host # or each former name would keep its last backups for ever
	tagged '' expire --host jaco --group-by $group_by "$@" --keep-last "$recent"
}

# remove_old OPTION...: after judge_size.  The state's job waits longer for a prune: it is the last resort.
remove_old() {
	seconds=15 prune=
	if [ "$shrink" = 0 ]; then
		expire_backups "$@"
		[ "$is_prune_due" = 0 ] || prune=prune
		[ "$part$prune" != jaco-backup/stateprune ] || seconds=120
	fi
	remove_expired $seconds $prune || [ $? = 11 ]
}

# The state is saved every hour and after each change.  Most of these runs only remove what other jobs have left.
tidy_state() {
	if [ "$(find /cache/parts/state -mmin -360 2>/dev/null)" ]; then
		remove_expired 15 || [ $? = 11 ]
		return
	fi
	expire_trials
	judge_size
	remove_old "$@"
	[ "$shrink" != 0 ] || touch /cache/parts/state 2>/dev/null || true
}
