#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# usage: update.sh plan | download | needs | install | reboot | restart
#
# The part of jaco server update that runs on a server.  "needs", "reboot" and "restart" print one line, or nothing.
set -u
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
log=/var/log/jaco-update.log
[ "$1" = install ] || log=/run/jaco-update.$$.log # dry runs take no lock
lock=/run/jaco-update.lock
own=/usr/lib/jaco # of the archive
# A new kernel is a new package.  Nothing is removed, and a changed configuration file stays.
keep="--force-confdef --force-confold"
get="apt-get -y -q --with-new-pkgs -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0"
for option in $keep; do get="$get -o Dpkg::Options::=$option"; done

fail() {
	grep -E '^(E|dpkg): ' $log | head -n 3 >&2
	echo "Hint: for the output of apt, run on that server: cat $log" >&2
	exit 1
}

# The timers of apt take locks for which apt-get does not wait.
patiently() {
	for _ in $(seq 150); do
		"$@" >$log 2>&1 && return
		grep -q '^E: Could not get lock' $log || break
		sleep 2
	done
	fail
}

# Those that an interrupted run has left unconfigured are among them.
pending() { $get -s upgrade 2>/dev/null | awk '$1 == "Conf" {sub(/:.*/, "", $2); print $2}'; }

has_new_kernel() { pending | grep -qE '^(linux-image|proxmox-kernel|raspberrypi-kernel)'; }

has_new_engine() {
	owners=$(dpkg-query -S '*bin/dockerd' '*bin/containerd' '*bin/runc' '*bin/podman' '*bin/crun' '*bin/conmon' \
		2>/dev/null | cut -d : -f 1)
	[ -n "$owners" ] && pending | grep -qxF -e "$owners"
}

# Prints the units that run a program which was replaced.  Debian's docker.io does not restart itself.
outdated_engine() {
	for unit in containerd docker; do
		case $(readlink "/proc/$(systemctl show --value -p MainPID $unit)/exe") in *' (deleted)') echo $unit ;; esac
	done
}

libraries() { [ ! -e $own/libraries ] || sh $own/libraries "$@"; }

# Prints patterns for the libraries that were replaced, by a new version or by that of the system.
outdated_libraries() {
	printf '%s\n' '\.so[^/]* (deleted)$'
	[ ! -e $own/libraries ] || find $own/system -xtype f -printf "$own/%f\$\n" 2>/dev/null
}

# Prints the daemons that use such a library.  Its package restarts none of them.
outdated_daemons() {
	systemctl list-units --plain --no-legend --state=running 'jaco-*.service' | while read -r unit _; do
		! outdated_libraries | grep -qsf - "/proc/$(systemctl show --value -p MainPID "$unit")/maps" ||
			echo "${unit%.service}"
	done
}

# Without unattended-upgrades, Debian does not announce a new kernel.
needs_reboot() {
	booted=$(TZ=UTC systemctl show --value -p UserspaceTimestamp)
	[ -e /run/reboot-required ] || find /boot -maxdepth 1 -name 'vmlinuz-*' -newerct "$booted" 2>/dev/null | grep -q .
}

case $1 in
plan)
	command -v apt-get >/dev/null || {
		echo "it has no apt-get" >&2
		echo "Hint: name its command instead: jaco server reboot --run 'dnf -y upgrade' --if-needed" >&2
		exit 1
	}
	flock -n $lock true || { echo "waiting for the installation that an earlier run began"; flock $lock true; }
	patiently apt-get -q -o APT::Update::Error-Mode=any -o Acquire::Retries=0 -o Acquire::http::Timeout=20 update
	$get -s upgrade >$log 2>&1 || fail
	pending | xargs -r echo "will install:" | fold -sw 100
	awk '!/^ / {is_listed = /kept back/; next} is_listed' $log | xargs -r echo "apt keeps back:" | fold -sw 100
	outdated_daemons | xargs -r echo "will restart for new libraries:" | fold -sw 100
	libraries list | xargs -r echo "only jaco server upgrade renews these bundled libraries:" | fold -sw 100
	;;
download)
	# shellcheck disable=SC2086
	dpkg --audit | grep -q . || patiently $get --download-only upgrade
	;;
needs)
	if has_new_kernel || has_new_engine || [ -n "$(outdated_engine)" ]; then
		echo handover
	elif [ -n "$(pending)" ]; then
		echo install
	fi
	;;
install)
	# It has no terminal and writes to a file, so it continues if the connection breaks.
	patiently setsid -w flock -o $lock sh -c "dpkg $keep --configure -a; $get upgrade"
	sed -n "s/^Configuration file '\(.*\)'$/kept your \1; the new one is \1.dpkg-dist/p" $log
	libraries link || exit
	needs_reboot || outdated_engine | xargs -r systemctl restart
	;;
reboot)
	if needs_reboot; then echo yes; elif has_new_kernel; then echo kernel; fi
	;;
restart)
	libraries link || exit
	daemons=$(outdated_daemons)
	for daemon in $daemons; do systemctl try-restart "$daemon" || exit; done
	echo "$daemons" | xargs -r
	;;
esac || exit
[ "$1" = install ] || rm -f $log
