# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that keeps two copies of a cluster from replacing each other's backups.
#
# A restored cluster cannot know whether its original still runs.  So it begins with a trial, in which it removes
# nothing, and saves PART as PART@TIME, with the time of its restore.  The original does not read those names.  If that
# saves anything meanwhile, the restored cluster stops writing.  Otherwise it becomes the owner of the storage, and
# records that in a mark, which stops an original that returns.
#
# $RESTORES has the times of this cluster's restores in seconds, the latest first.
# shellcheck disable=SC2154,SC2034
trial_seconds=21600
other_days=90       # another copy may be the one that users reach, and this one the forgotten original
silent_seconds=4500 # a cluster saves its state every hour

# Set $owner_tag and $restored_at, which tell this cluster from other copies of it.
identify() {
	owner_tag=jaco.owner.$(echo "${CLUSTER:-}" | cut -d - -f 2) restored_at=${RESTORES:-0}
	restored_at=${restored_at%% *}
}

claim_storage() {
	write_mark "$owner_tag" "cluster=$restored_at"
}

# has_last_mark OPTION...: among these snapshots.  Without any, the storage belongs to the original.
has_last_mark() {
	list_lines "$lines" "$@" || exit
	last=$(sed -n "/\"$owner_tag\"/"'s/.*"cluster=\([0-9]*\)".*/\1/p' "$lines" | tail -n 1)
	[ "${last:-0}" = "$restored_at" ]
}

# Set $standing to owner, trial or outsider, and for an outsider $written to the time of the other's last snapshot.
# The first list is short.  Another job may make the mark before the second.
find_standing() {
	identify
	standing=owner lines=/tmp/lines.$action
	if has_last_mark --tag "$owner_tag" || has_last_mark; then return 0; fi
	written=$(find_last_written "$lines") || exit
	if [ "$written" -gt "$restored_at" ]; then
		standing=outsider
	elif [ "$written" != 0 ] && [ "$(date +%s)" -lt $((restored_at + trial_seconds)) ]; then
		standing=trial
	else
		claim_storage
	fi
}

# Call this before writing.  It sets $trial, which follows each name in a tag.  Status 4: another copy uses the storage.
# The container of a log runs for long, and looks again every hour.
may_write() {
	if [ -z "$(find /tmp/standing -mmin -60 2>/dev/null)" ]; then
		find_standing || return 1
		[ "$standing" != outsider ] || return 4
		echo "$standing $restored_at" >"$lines"
		mv "$lines" /tmp/standing
	fi
	read -r standing restored_at </tmp/standing
	trial=
	[ "$standing" != trial ] || trial=@$restored_at APPEND_ONLY=1
}

require_storage() {
	may_write && return
	[ $? != 4 ] ||
		echo "another copy of this cluster saves here. Use another storage, or shut that down and repeat jaco backup setup" >&2
	exit 1
}

# jaco backup setup takes a storage over, but never from a copy that still runs.
take_storage() {
	find_standing
	[ "$standing" = outsider ] || return 0
	minutes=$(((written + silent_seconds - $(date +%s) + 59) / 60))
	if [ $minutes -gt 0 ]; then
		echo "another copy of this cluster still saves here. Use another storage, or shut that down and wait $minutes minutes" >&2
		exit 1
	fi
	claim_storage
}

# Note what the trials of other copies left long ago.
expire_trials() {
	[ -z "${APPEND_ONLY:-}" ] || return 0
	list_lines /tmp/lines
	grep '"hostname":"jaco' /tmp/lines | grep -E "$trial_pattern" |
		grep -vE "@($(echo "${RESTORES:-0}" | tr ' ' '|'))[\":.]" |
		awk -v day="$(date -u -d "@$(($(date +%s) - other_days * 86400))" +%F)" 'substr($0, 10, 10) < day' |
		sed -n 's/.*"id":"\([0-9a-f]\{16\}\).*/\1/p' >>/tmp/expired
}
