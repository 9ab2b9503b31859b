#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Rebuilds the package that JACO was installed from out of the installed files, and prints its path.  Prints nothing if
# JACO was installed in another way.  The result is cached.  An argument replaces the installer of an archive.
set -eu
umask 022
cache=${XDG_CACHE_HOME:-$HOME/.cache}/jaco/packages
own=/usr/lib/jaco
installer=${1:-$own/install}

# Copies the files named on standard input.  A minimal system may have left out documentation.
copy_files() {
	mkdir "$1"
	while IFS= read -r file; do
		[ -d "/$file" ] || [ ! -e "/$file" ] || echo "${file#/}"
	done | tar -C / -cf "$work/files.tar" -T -
	tar -C "$1" -xpf "$work/files.tar" --no-same-owner
}

pack_deb() {
	# /etc has the configuration of this machine, which may contain secrets
	dpkg-query -L jaco | grep '^/usr/' | copy_files "$work/jaco"
	install -D -m 644 /usr/share/jaco/jacod.yaml "$work/jaco/etc/jaco/jacod.yaml"
	mkdir "$work/jaco/DEBIAN"
	dpkg-query -s jaco | awk '/^[^ ]/ { skip = /^(Status|Conffiles|Config-Version):/ } !skip' >"$work/jaco/DEBIAN/control"
	for file in conffiles md5sums preinst postinst prerm postrm; do
		[ ! -e "/var/lib/dpkg/info/jaco.$file" ] || cp -p "/var/lib/dpkg/info/jaco.$file" "$work/jaco/DEBIAN/$file"
	done
	dpkg-deb --root-owner-group -Zgzip --build "$work/jaco" "$work/package" >/dev/null
}

pack_archive() {
	copy_files "$work/jaco" <$own/files
	(cd "$work/jaco" && find usr ! -type d | LC_ALL=C sort >../files && mv ../files ".$own/files")
	cp "$installer" $own/remove "$work/jaco/"
	tar -C "$work" --owner=0 --group=0 --numeric-owner -czf "$work/package" jaco
}

if [ -e "$installer" ]; then
	kind=archive name=jaco_$(cat $own/version)_linux-$(cat $own/machine).tar.gz
elif dpkg-query -W -f '${db:Status-Abbrev}' jaco 2>/dev/null | grep -q '^.i'; then
	kind=deb name=$(dpkg-query -W -f 'jaco_${Version}_${Architecture}.deb' jaco)
else
	exit 0
fi
[ ! -r "/var/cache/jaco-packages/$name" ] || cache=/var/cache/jaco-packages
if [ ! -e "$cache/$name" ]; then
	mkdir -p "$cache"
	work=$(mktemp -d "$cache/new.XXXXXX")
	trap 'rm -rf "$work"' EXIT
	case $kind in
	deb) pack_deb ;;
	archive) pack_archive ;;
	esac
	rm -f "$cache"/jaco_*
	mv "$work/package" "$cache/$name"
fi
echo "$cache/$name"
