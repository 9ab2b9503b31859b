#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# usage: upgrade.sh start PACKAGE VERSION INSTALLED | upgrade.sh run
#
# Upgrades this server, and reinstalls the previous version if the daemons do not become healthy.  "start" saves the
# previous version and waits for the result.  "run" does the work in a unit of its own, so it survives the end of the
# SSH connection, and continues after a reboot.  install.c puts this file, install.sh and repack.sh into $work.
set -u
umask 022
export JACO_CONTEXT=local LC_ALL=C
cache=/var/cache/jaco-packages
work=$cache/upgrade
unit=upgrade-jaco.service # not jaco-*: commands stop and restart those
trial=/etc/systemd/system/jaco-raftd.service.d/upgrade-trial.conf
healthy_within=120 # seconds
steady_for=5       # seconds without a problem or a restart
crashes_max=3
lock_wait=120 # seconds
added=        # daemons that only the new version has, while they must run
dropped=      # daemons that only the previous version has, while they need not run

now() { cut -d . -f 1 /proc/uptime; }
ask() { timeout 20 jaco "$@" -o json 2>/dev/null; }
property() { systemctl show --value -p "$1" "$2"; }

# Each step is on the disk before the next one begins.  Without an option, the sync of uutils flushes all file systems.
note() { # FILE TEXT
	echo "$2" >"$work/$1.new" && sync -d "$work/$1.new" && mv "$work/$1.new" "$work/$1" && sync -f "$work"
}

# Not all file systems: a network mount may hang.
sync_installation() { sync -f /usr /etc /var/lib; }

# --- health: everything that worked before the upgrade must work again ---

# raftd comes first, as in postinst.  The dashboard runs only on demand.
running_daemons() {
	systemctl list-units --plain --no-legend --state=active 'jaco-*.service' | sed 's/\.service .*//' |
		awk '$1 == "jaco-raftd" {print $1} $1 !~ /raftd|dashboard/ {rest = rest $1 "\n"} END {printf "%s", rest}'
}

installed_daemons() {
	systemctl list-unit-files --no-legend 'jaco-*.service' | awk '$2 !~ /masked/ && !/dashboard/ {print $1}' |
		sed 's/\.service$//'
}

# Prints the daemons that came with the new version.  None of them starts while JACO is stopped.
new_daemons() {
	! systemctl is-active --quiet jaco.target || installed_daemons | grep -vxFf "$work/known"
}

# Prints the daemons that the new version does not have, in one line.  Every version has raftd.
dropped_daemons() {
	remaining=$(installed_daemons)
	! echo "$remaining" | grep -qx jaco-raftd || grep -vxF -e "$remaining" "$work/known" | xargs
}

# Removes the lines that begin with a dropped daemon.
without_dropped() { awk -v dropped=" $dropped " '!index(dropped, " " $1 " ")'; }

# Prints the checks that pass.  Each is worded as the problem that it rules out.
passed_checks() {
	! timeout 20 jaco --version >/dev/null 2>&1 || echo "the jaco command does not run"
	running_daemons | sed 's/$/ is not running/'
	ask daemons | awk -F '"' '$2 == "name" {name = "jaco-" $4}
		$2 == "state" && $4 != "away" {print name " is not responding"}
		$2 == "state" && $4 == "ready" {print name " is not ready"}'
	status=$(ask cluster status)
	! echo "$status" | grep -q '"quorum": true' || echo "this node does not reach a quorum"
	ask get nodes | awk -F '"' -v self="$(echo "$status" | sed -n 's/^  "host": "\(.*\)",*$/\1/p')" '
		$2 == "host" {host = $4}
		$2 == "state" && host == self && $4 ~ /^(ready|cordoned|draining)$/ {print "this node is not ready"}'
}

required_checks() {
	without_dropped <"$work/checks"
	for daemon in $added; do echo "$daemon is not running"; done
}

# Prints "DAEMON VALUE" for each daemon that must run.
each_daemon() { # PROPERTY
	for daemon in $(without_dropped <"$work/daemons") $added; do echo "$daemon $(property "$1" "$daemon")"; done
}

# Prints the daemons that systemd has restarted too often since $1, an earlier output of each_daemon NRestarts.
crashing_daemons() {
	{ echo "$1"; each_daemon NRestarts; } |
		awk -v most=$crashes_max '$1 in before && $2 - before[$1] >= most {print $1} {before[$1] = $2}'
}

# Sets $problem on failure.
await_health() {
	restarts=$(each_daemon NRestarts) began=$(now) pids=
	steady_since=$began
	while :; do
		problem=$(required_checks | grep -vxF -e "$(passed_checks)" | head -n 1)
		last_pids=$pids pids=$(each_daemon MainPID)
		[ -z "$problem" ] && [ "$pids" = "$last_pids" ] || steady_since=$(now)
		[ -n "$problem" ] || [ $(($(now) - steady_since)) -lt $steady_for ] || return 0
		crashing=$(crashing_daemons "$restarts" | head -n 1)
		if [ -n "$crashing" ]; then
			problem="$crashing keeps crashing"
			return 1
		fi
		if [ -n "$problem" ] && [ $(($(now) - began)) -ge $healthy_within ]; then
			problem="after $healthy_within s, $problem"
			return 1
		fi
		sleep 1
	done
}

# --- changing the version ---

# postinst skips daemons that are down, and all of them where policy-rc.d(8) forbids restarts.  $1 is the output of
# each_daemon MainPID before the installation.  Sets $problem on failure.
restart_skipped() {
	while read -r daemon pid; do
		[ -n "$daemon" ] || continue
		systemctl is-active --quiet "$daemon" && [ "$(property MainPID "$daemon")" != "$pid" ] && continue
		systemctl restart "$daemon" && continue
		problem="$daemon does not start"
		return 1
	done <<-END
		$1
	END
}

# True if apt has given up before it replaced a file, for example because of a lock or a missing dependency.
is_deb_untouched() {
	[ "$installed" != "$version" ] &&
		[ "$(dpkg-query -W -f '${db:Status-Abbrev}${Version}' jaco 2>/dev/null)" = "ii $installed" ]
}

# With the drop-in, raftd stores nothing that the previous version would misread.  Sets $problem on failure.
try_new_version() {
	mkdir -p "${trial%/*}"
	printf '[Service]\nEnvironment=JACO_UPGRADE_TRIAL=1\n' >$trial
	sync -d $trial
	systemctl daemon-reload
	old_pids=$(each_daemon MainPID)
	if ! errors=$(sh "$work/install.sh" 2>&1 >/dev/null); then
		echo "$errors"
		daemon=$(sed -n 's/^E: \(jaco-.*\)\.service does not start.*/\1/p' $cache/log | head -n 1)
		problem=${daemon:+$daemon does not start}
		problem=${problem:-cannot install it: $(echo "$errors" | head -n 1 | cut -c 1-160)}
		! is_deb_untouched || note untouched yes
		return 1
	fi
	added=$(new_daemons) dropped=$(dropped_daemons)
	restart_skipped "$(echo "$old_pids" | without_dropped)" && restart_skipped "$added" && await_health
}

end_trial() {
	rm -f $trial
	rmdir "${trial%/*}" 2>/dev/null
	systemctl daemon-reload
}

# raftd holds back features until it restarts.  One that predates the trial keeps running: its new file may be broken.
release_features() {
	! grep -qsz '^JACO_UPGRADE_TRIAL=' "/proc/$(property MainPID jaco-raftd)/environ" || systemctl try-restart jaco-raftd
}

# dpkg needs no network: the dependencies of the previous version are still installed.  It does not wait for its lock.
reinstall_deb() {
	tries=0
	until output=$(dpkg --force-confold -i "$1" 2>&1); do
		echo "$output"
		tries=$((tries + 1))
		[ $tries -lt 3 ] || { [ $tries -lt 150 ] && echo "$output" | grep -q ' lock'; } || return 1
		sleep 2
	done
}

unpack() { # ARCHIVE
	rm -rf "$work/unpacked" && mkdir "$work/unpacked" && tar -xzf "$1" -C "$work/unpacked" --strip-components=1
}

# postinst starts a new daemon only if it has no state, so remove the state that this upgrade has created.
remove_new_daemons() {
	systemctl list-units --plain --no-legend --state=not-found 'jaco-*' | awk '{print $1}' | xargs -r systemctl stop
	sed -n 's/^jaco-\(.\)/\1/p' "$work/new" | grep -vxFf "$work/state" | while read -r name; do
		rm -rf "/var/lib/jaco/${name:?}"
	done
}

# Sets $problem on failure.
restore_previous() {
	[ -e "$work/new" ] || note new "$(new_daemons)"
	new_pids=$(each_daemon MainPID) problem="the installation failed"
	case $previous in
	*.deb) reinstall_deb "$previous" ;;
	*) unpack "$previous" && sh "$work/unpacked/install" ;;
	esac || return 1
	end_trial
	remove_new_daemons
	sync_installation
	restart_skipped "$new_pids" && await_health
}

audit() {
	ask rpc node.software "{\"type\": \"$1\", \"from\": \"$installed\", \"to\": \"$version\"}" >/dev/null
}

# It does not use jaco(1), which may be broken, and refuses the saved package because it has no signature.
note_way_back() {
	case $previous in
	'') return ;;
	*.deb) way="dpkg --force-confold -i $previous" ;;
	*) way="cd \$(mktemp -d) && tar -xzf $previous --strip-components=1 && sh install" ;;
	esac
	stop=$(new_daemons | xargs)
	note advice "to go back to $installed, run on this server: ${stop:+systemctl stop $stop && }$way && systemctl restart jaco.target"
}

# Without the trial, raftd may store what the previous version would misread.  So a person decides about going back.
keep() {
	added=$(new_daemons) dropped=$(dropped_daemons)
	for daemon in $dropped; do systemctl stop "$daemon" 2>/dev/null; done
	end_trial
	touch "$cache/$package"
	find $cache -maxdepth 1 -name 'jaco_*' ! -name "$package" ! -name "${previous##*/}" -delete
	systemctl try-restart jaco-raftd # it now reports all its features
	steady_for=0
	if await_health; then
		note result ok
		audit upgrade_succeeded
	else
		note result "$version is installed, but $problem"
		note_way_back
		audit upgrade_failed
	fi
}

undo() {
	failure="$version failed: $(cat "$work/undo")" added='' dropped='' is_undone=''
	if [ -e "$work/untouched" ]; then
		note result "$failure. Nothing was changed"
	elif [ -z "$previous" ]; then
		note result "$failure. It cannot be undone: the previous version was not installed from a package"
	elif restore_previous; then
		note result "$failure. The upgrade was undone, and $installed is running again"
		is_undone=yes
	else
		note result "$failure. Going back to $installed failed too: $problem"
		note_way_back
	fi
	[ "$package" = "${previous##*/}" ] || rm -f "$cache/$package"
	end_trial
	audit upgrade_failed
	[ -n "$is_undone" ] || release_features
}

remove_unit() {
	rm -f /etc/systemd/system/$unit /etc/systemd/system/*.wants/$unit
	systemctl daemon-reload
}

run() {
	{ read -r package; read -r version; read -r installed; read -r previous; } <"$work/plan"
	if [ ! -e "$work/keep" ] && [ ! -e "$work/undo" ]; then
		echo "upgrading from $installed to $version"
		if try_new_version; then sync_installation; note keep yes; else note undo "$problem"; fi
	fi
	# on a full disk, neither file may exist
	if [ -e "$work/keep" ]; then keep; else undo; fi
	cat "$work/result" "$work/advice" 2>/dev/null
	rm -rf "$work/unpacked" "$work/jaco"
	remove_unit
}

# --- start ---

die() { echo "$*" >&2; exit 1; }

# Prints the path of a package of the installed version; nothing if there can be none.  The archives of 0.1.0 did not
# keep their installer, so the new one is used.
save_previous() { # PACKAGE
	installer=/usr/lib/jaco/install
	if [ -e /usr/lib/jaco/files ] && [ ! -e $installer ]; then
		unpack "$cache/$1" || return 1
		installer=$work/unpacked/install
	fi
	path=$(XDG_CACHE_HOME=$work sh "$work/repack.sh" "$installer") || return 1
	[ -n "$path" ] || return 0
	[ "${path%/*}" = $cache ] || { sync -d "$path" && mv "$path" $cache/; } || return 1
	echo "$cache/${path##*/}"
}

# Prints who holds the lock of dpkg; fails if it is free.
dpkg_lock_holder() {
	refusal=$(apt-get check -o DPkg::Lock::Timeout=0 2>&1 | grep 'Could not get lock') || return 1
	echo "$refusal" | sed -n '1{s/.*held by //p;t;s/.*/another program/p;}'
}

# The last message also ends this script if the command was interrupted while it waited.
await_dpkg_lock() {
	holder=$(dpkg_lock_holder) || return 0
	echo "waiting up to $lock_wait s for $holder to release the dpkg lock"
	waited=0
	while holder=$(dpkg_lock_holder); do
		[ $waited -lt $lock_wait ] || die "nothing was changed: after $lock_wait s, $holder still holds the dpkg lock
Hint: when it has finished, run the same command again"
		sleep 2
		waited=$((waited + 2))
	done
	echo "the dpkg lock is free"
}

write_unit() {
	cat >/etc/systemd/system/$unit <<-END
		[Unit]
		Description=JACO upgrade, which is undone if it fails
		Documentation=man:jaco-servers(7)
		After=network.target jaco.target

		[Service]
		ExecStart=/bin/sh $work/upgrade.sh run
		Restart=on-abnormal

		[Install]
		WantedBy=multi-user.target
	END
}

start() { # PACKAGE VERSION INSTALLED
	previous=$(save_previous "$1") || die "nothing was changed: cannot save the installed version"
	[ -n "$previous" ] || echo "note: JACO was not installed from a package here, so this upgrade cannot be undone"
	case $1 in *.deb) await_dpkg_lock ;; esac
	{
		running_daemons >"$work/daemons" && passed_checks >"$work/checks" && installed_daemons >"$work/known" &&
			{ [ ! -d /var/lib/jaco ] || ls /var/lib/jaco; } >"$work/state" &&
			printf '%s\n' "$1" "$2" "${3:-none}" "$previous" >"$work/plan" &&
			sync -f "$cache/$1" "$work" && write_unit && systemctl enable --quiet $unit &&
			sync -f /etc/systemd/system/$unit && systemctl start $unit
	} || { remove_unit; die "nothing was changed: cannot start $unit"; }
	echo "if you interrupt this command, the server still completes or undoes its upgrade"
	until property ActiveState $unit | grep -qxE 'inactive|failed'; do sleep 0.5; done
	[ -e "$work/result" ] || die "$unit ended without a result"
	[ ! -e "$work/advice" ] || cat "$work/advice"
	[ "$(cat "$work/result")" = ok ] || die "$(cat "$work/result")"
}

case ${1:-} in
start) start "$2" "$3" "$4" ;;
run) run ;;
*) die "usage: upgrade.sh start PACKAGE VERSION INSTALLED | upgrade.sh run" ;;
esac
