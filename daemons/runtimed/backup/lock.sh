# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that locks the storage exclusively, with the cluster's right to do so: see grant.h.
# shellcheck disable=SC2154

# settle FILE QUESTION...: ask until the cluster has stored the change, for up to ten seconds.
settle() {
	body=$1 reply=wait
	shift
	for _ in $(seq 100); do
		reply=$(ask "$@") || reply=wait
		[ "$reply" = wait ] || break
		sleep 0.1
	done
	body=
	[ "$reply" != wait ] && { [ -z "$reply" ] || echo "$reply"; }
}

# End restic once the right is no longer renewed.
guard_grant() {
	token=
	while read -r renewed </jaco/grant; do
		IFS=. read -r now _ </proc/uptime
		[ "$renewed" = "$token" ] || token=$renewed renewed_at=$now
		[ $((now - renewed_at)) -lt 30 ] || break
		sleep 1
	done
	: >/tmp/granted/lost
	kill "$(cat /tmp/granted/pid)" && sleep 5 && kill -KILL "$(cat /tmp/granted/pid)"
}

# take_grant [removal].  Two scripts may run in the container of a log.
take_grant() {
	mkdir /tmp/granted 2>/dev/null || return
	guard=
	if [ "$(settle /dev/null grant "$@")" != yes ]; then
		release_grant
		return 1
	fi
	guard_grant >/dev/null 2>&1 </dev/null &
	guard=$!
}

release_grant() {
	[ -z "$guard" ] || kill "$guard" 2>/dev/null || true
	settle /dev/null release || true
	rm -r /tmp/granted
}

# restic, for as long as the right lasts.  Status 11: the storage is locked, or the right was lost.
granted_restic() {
	limit=exec_granted
	run_restic "$@" 2>/tmp/granted/errors || true
	limit=
	[ "$status" = 0 ] || [ ! -e /tmp/granted/lost ] || status=11
	[ "$status" = 0 ] || [ "$status" = 11 ] || cat /tmp/granted/errors >&2
	return "$status"
}

exec_granted() {
	# shellcheck disable=SC2016
	sh -c 'echo $$ >/tmp/granted/pid; [ ! -e /tmp/granted/lost ] && exec "$@"' sh "$@"
}

# Is the only lock an exclusive one of this cluster?  With the right, its restic is known to have ended.  A second lock
# could be that of a backup which began in the same moment.
has_own_lock() {
	locks=$(granted_restic list locks --no-lock --quiet) && [ "$(echo "$locks" | wc -w)" = 1 ] &&
		lock=$(granted_restic cat lock --no-lock "$locks") &&
		echo "$lock" | grep -q '"exclusive": true' && echo "$lock" | grep -qF "\"hostname\": \"$CLUSTER"
}

# Remove a lock that a dead server or a killed restic has left.  restic itself removes any after half an hour.
free_lock() {
	if take_grant; then
		! has_own_lock || granted_restic unlock --quiet --remove-all || true
		release_grant
	fi
	run_restic unlock --quiet || true
}
