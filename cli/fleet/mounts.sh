#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Decides which directory of a `jaco server git` repository each bind mount gets.  Runs as root.
#
#   mounts place ARG...   for jaco apply; prints "PATH<tab>SOURCE" for the mounted paths and those below them.
#                         +PATH is mounted, @PATH is the device of a volume, =SOURCE is mounted by the deployed
#                         revision, and -SOURCE by another stored one.  A PATH is . or ./NAME in the commit.
#   mounts finish         after the rollout has succeeded
#
# Each path lives in one version: tree/, or files/ID/root/ of the push that last changed its committed files.  The Git
# index of a version (index, files/ID/index) tells committed files from data.  A push never changes the committed files
# of an existing version, and data is never moved: a directory with data is mounted into the next version, and other
# files get a hard link there.  files/new is the version of the current push.
set -eu -o pipefail
umask 022
export LC_ALL=C GIT_LITERAL_PATHSPECS=1
cd -P "$(dirname "$0")/.."
repository=$PWD
new=$(readlink files/new)
NESTED_MAX=200
declare -A place=() last=() mounted=() sums=()

die() { echo "$*" >&2; exit 1; }

# Sets $root, the directory of version $1.
find_root() {
	root=$repository/files/$1/root
	[ "$1" != tree ] || root=$tree
}

# ls-files ID OPTION... -- PATH
ls_files() {
	local root index
	find_root "$1"
	index=${root%/*}/index
	[ -d "$root" ] || root=$repository/checkout
	GIT_DIR=$repository GIT_WORK_TREE=$root GIT_INDEX_FILE=$index \
		git -c core.fileMode=false -C "$root" ls-files -z "${@:2}"
}

# Sets $sum, a hash of the files that version $1 has committed at path $2; empty if they are only placeholders.
find_sum() {
	if [ -z "${sums[$1$2]+set}" ]; then
		sum=$(ls_files "$1" -s -- "$2" | { grep -zvE '[/	]\.(gitkeep|keep|gitignore)$' || true; } | sha256sum)
		[ "$sum" != "$nothing" ] || sum=
		sums[$1$2]=$sum
	fi
	sum=${sums[$1$2]}
}

is_unchanged() {
	local sum before
	find_sum "$1" "$2"
	before=$sum
	find_sum "$new" "$2"
	[ "$before" = "$sum" ]
}

is_below() { [[ $1/ == "$2"/* ]]; }

# Sets $at, the innermost place that contains path $1, and $id, its version.
find_place() {
	at=$1
	while [ -z "${place[$at]:-}" ] && [ "$at" != . ]; do at=${at%/*}; done
	id=${place[$at]:-tree}
}

# Containers write to these directories, and a symbolic link would lead root or a mount to any file of the server.
is_real() { [ "$(realpath -m -- "$1")" = "$(realpath -ms -- "$1")" ]; }

# The administrator may link a directory of tree/ to another disk, if no container mounts its parent.
is_own_link() { [[ $1 == "$tree" && -n ${mounted[$2]:-} ]] && { [ "$2" = . ] || ! is_in_use "${2%/*}"; }; }

check_path() {
	is_own_link "$1" "$2" || is_real "$1/$2" ||
		die "$1${2#.} is behind a symbolic link. Remove the link, or mount its target, and push again."
}

# A container may also swap in a link after a check.  So root changes only a directory that it holds open, and whose path
# the kernel confirms: the effect of RESOLVE_NO_SYMLINKS.  Sets the variable $1 to a path that stays with directory $2.
# The caller is a subshell, whose end closes it.
hold() {
	local fd
	{ exec {fd}<"$2/."; } 2>/dev/null && [ "$(readlink "/proc/self/fd/$fd"; echo .)" = "$(realpath -ms -- "$2"; echo .)" ] &&
		printf -v "$1" /proc/self/fd/%d/. "$fd"
}

# Creates the directory $2 in the root $1, with the owners and modes that it and its parents have in the root $3.
make_directory() (
	[ ! -e "$1/$2" ] || return 0
	make_directory "$1" "${2%/*}" "$3" && hold parent "$1/${2%/*}" && mkdir "${parent:?}/${2##*/}" && copy_owner "$3/$2" "$1/$2"
)

copy_owner() (
	hold from "$1" && hold to "$2" || return 0
	chown --reference="$from" "$to" && chmod --reference="$from" "$to"
)

# Gives the root $1 what it lacks of the committed path $2.  Each part is copied where no container sees it, then moved.
add_committed() (
	if [ ! -e "$1/$2" ] && [ ! -L "$1/$2" ]; then
		hold parent "$1/${2%/*}" && rm -rf "files/$new/part" && cp -aT "checkout/$2" "files/$new/part" &&
			mv -T "files/$new/part" "${parent:?}/${2##*/}"
	elif [ -d "checkout/$2" ] && [ ! -L "checkout/$2" ] && [ -d "$1/$2" ] && [ ! -L "$1/$2" ]; then
		shopt -s dotglob nullglob
		for part in "checkout/$2"/*; do add_committed "$1" "${part#checkout/}" || return; done
	fi
)

# Copies the committed files at path $2 into version $1.  Existing files stay.
copy_committed() {
	local root
	find_root "$1"
	[ -e "checkout/$2" ] || [ -L "checkout/$2" ] || return 0
	check_path "$root" "$2"
	mkdir -p "$root"
	if [ "$1" = "$new" ] || { is_own_link "$root" "$2" && ! is_real "$root/$2"; }; then # no container writes there
		make_directory "$root" "${2%/*}" "$repository/checkout" || mkdir -p "$root/${2%/*}"
		# newer versions of cp fail if they skip a file
		cp -anT "checkout/$2" "$root/$2" || [ -e "$root/$2" ]
	elif ! make_directory "$root" "${2%/*}" "$repository/checkout" || ! add_committed "$root" "$2"; then
		die "Cannot copy the committed files to $root${2#.}."
	fi
}

# The pushed commit has none of the stored env file, but containers that mount it get it.
copy_env() {
	local file
	[ -e env.push ] || return 0
	for file in ./.env "$(cat "files/$new/project")/.env"; do
		! is_below "$file" "$1" || { mkdir -p "files/$new/root/${file%/*}"; cp -p --remove-destination env.push "files/$new/root/$file"; }
	done
}

# If the data at path $2 of version $1 is in a directory that the push does not change, that directory becomes a place.
keep_directory() {
	local root dir=$at rest=${2#"$at"/} live
	find_root "${was[$at]:-$id}"
	live=$root
	find_root "$1"
	while [[ $rest == */* ]] && [ ${#place[@]} -lt $NESTED_MAX ]; do
		dir=$dir/${rest%%/*} rest=${rest#*/}
		[[ $dir != *[!-+@.,_\ /[:alnum:]]* ]] || break
		[ "$live" = "$root" ] || [ ! -e "$live/$dir" ] || continue
		if [ -f "checkout/$dir" ] || ! is_unchanged "$1" "$dir"; then continue; fi
		place[$dir]=$1
		return 0
	done
	return 1
}

# The database at path $2 of the root $1 cannot be moved by a push: the push that changes its path is refused too.
refuse_database() {
	local file=${2##*/} service=${repository##*/}/SERVICE move
	printf -v move 'cd %q && mkdir -p sqlite-data && chown --reference=./%q sqlite-data && ' "$1/${2%/*}" "$file"
	# shellcheck disable=SC2016
	printf -v move '%sfor f in ./%q{,-wal,-shm}; do [ ! -e "$f" ] || mv "$f" sqlite-data; done' "$move" "$file"
	die "The database $2 is open, and the push changes the directory that contains it.
Move it to a directory of its own; later pushes then leave it alone:
1. Stop each service that uses it: jaco scale $service 0 --wait
2. In a root bash on this server, run: $move
3. Change the application to use ${2%/*}/sqlite-data/$file, commit, and push.
4. Start each service again: jaco scale $service --reset"
}

# Links the file at path $2 of version $1 into version $id, unless the push changes that file.  With $3, only a file
# that is newer than $3, and it replaces an older one.
link_file() {
	local root from to
	find_root "$1"
	from=$root
	find_root "$id"
	to=$root/$2
	[ -f "$from/$2" ] || [ -L "$from/$2" ] || return 0
	[ ! "$from/$2" -ef "$to" ] || return 0
	if [ -n "${3:-}" ]; then
		[ "$from/$2" -nt "$3" ] && [ "$from/$2" -nt "$to" ] || return 0
	elif [ -e "$to" ] && { [ "$id" != "$new" ] || [ -n "${linked[$2]:-}" ]; }; then
		return 0
	fi
	if ! is_unchanged "$1" "$2" && [ -n "${sums[$new$2]}" ]; then
		echo "${2#./}: the commit replaces the file that the application saved, which remains in $from/${2#./}" >&2
		return 0
	fi
	# Two names for a write-ahead log would let SQLite replay an outdated one.
	[[ $2 != *-wal ]] || [ -n "${3:-}" ] || refuse_database "$from" "${2%-wal}"
	is_real "${to%/*}" && is_real "$from/${2%/*}" && make_directory "$root" "${2%/*}" "$from" && [ ! -d "$to" ] || return 0
	(hold from "$from/${2%/*}" && hold to "${to%/*}" && ln -PfT -- "$from/${2##*/}" "$to/${2##*/}") ||
		die "Cannot keep $from/${2#./}. Push again."
	linked[$2]=yes
}

# Makes the data at path $2 of version $1 visible in the versions that are mounted now.  $3: as in link_file.
carry_data() {
	local root file at id others=()
	find_root "$1"
	[ -e "$root/$2" ] || return 0
	# First whole directories, so that their files need not be listed.
	[ -n "${3:-}" ] || while IFS= read -rd '' file; do
		find_place "./${file%/}"
		[ "$id" = "$1" ] || [ "$at" = "./${file%/}" ] || keep_directory "$1" "./$file" || true
	done < <(ls_files "$1" -o --directory -x __pycache__ -- "$2"; ls_files "$1" -m -- "$2")
	for at in "${!place[@]}"; do
		[ "${place[$at]}" != "$1" ] || [ "$at" = "$2" ] || ! is_below "$at" "$2" || has_places_below "$at" ||
			others+=(":(exclude,literal)$at")
	done
	while IFS= read -rd '' file; do
		find_place "./$file"
		[ "$id" = "$1" ] || link_file "$1" "./$file" "${3:-}"
	done < <(GIT_LITERAL_PATHSPECS=0 ls_files "$1" -o -m -x __pycache__ -- ":(literal)$2" "${others[@]}")
}

has_places_below() {
	local path
	for path in "${!place[@]}"; do
		[ "$path" = "$1" ] || ! is_below "$path" "$1" || return 0
	done
	return 1
}

is_in_use() {
	local path
	for path in "${!mounted[@]}"; do ! is_below "$1" "$path" || return 0; done
	return 1
}

# Path $1 gets a place of its own: where it is now, or else in tree/.
add_place() {
	local at id root
	find_place "$1"
	find_root "$id"
	[ -e "$root/$1" ] || id=tree
	place[$1]=$id
}

# A directory that is committed with only placeholders, such as uploads/.gitkeep, is meant for data.
add_placeholders() {
	local file dir sum top
	while IFS= read -rd '' file; do
		dir=./$file top=
		while dir=${dir%/*} && [ "$dir" != "$1" ] && [ "$dir" != . ] && find_sum "$new" "$dir" && [ -z "$sum" ]; do
			top=$dir
		done
		[ -z "$top" ] || [[ $top == *[!-+@.,_\ /[:alnum:]]* ]] || [ ${#place[@]} -ge $NESTED_MAX ] || add_place "$top"
	done < <(ls_files "$new" -- "$1" | grep -zE '/\.(gitkeep|keep|gitignore)$')
}

read_places() {
	local id path
	[ ! -e "$1" ] || while IFS=$'\t' read -r id path; do place[$path]=$id; done <"$1"
}

# Sets $id and $path for the source $1; fails if it is outside the repository.
parse_source() {
	case $1/ in
	"$tree"/*) id=tree path=.${1#"$tree"} ;;
	"$repository"/files/*/root/*) id=${1#"$repository"/files/} id=${id%%/*} path=.${1#"$repository/files/$id/root"} ;;
	*) return 1 ;;
	esac
}

# Earlier versions of JACO let a repository with another name deploy this deployment.  Its data stays in use.
adopt_tree() {
	local arg other
	for arg; do
		[[ ! -e tree && $arg/ == "=${repository%/*}"/*/tree/* ]] || continue
		other=${arg#"=${repository%/*}"/}
		ln -s "../${other%%/*}/tree" tree
	done
	[ -e tree ] || mkdir tree
}

read_arguments() {
	local arg id path
	read_places files/places
	for path in "${!place[@]}"; do last[$path]=${place[$path]}; done
	for arg; do
		case $arg in
		+*) mounted[${arg#?}]=yes ;;
		=*) ! parse_source "${arg#?}" || { place[$path]=$id; echo "$id"; } ;;
		-*) ! parse_source "${arg#?}" || echo "$id" ;;
		esac
	done >"files/$new/referenced"
}

# Path $1 moves to the new version if the push changes its committed files.
update_place() {
	local id=${place[$1]} root sum
	find_root "$id"
	find_sum "$new" "$1"
	if [ -z "$sum" ] && { [ -n "${mounted[$1]:-}" ] || is_unchanged "$id" "$1"; }; then
		[ -e "$root/$1" ] || copy_committed "$id" "$1"
	elif [ ! -e "$root/$1" ] || ! is_unchanged "$id" "$1"; then
		place[$1]=$new
		mkdir -p "files/$new/root"
		copy_committed "$new" "$1"
		copy_env "$1"
		[ -e "files/$new/root/$1" ] || make_directory "$repository/files/$new/root" "$1" "$root"
		copy_owner "$root/$1" "$repository/files/$new/root/$1"
	fi
}

print_place() {
	local root source at id
	find_root "${place[$1]}"
	source=$root${1#.}
	check_path "$root" "$1"
	[ -e "$source" ] || [ -n "${mounted[$1]:-}" ] || return 0
	printf '%s\t%s\n' "$1" "$source"
	# An engine cannot create the mount point in a read-only mount.
	[ "$1" != . ] && [ ! -f "$source" ] && is_in_use "${1%/*}" || return 0
	find_place "${1%/*}"
	find_root "$id"
	! is_real "$root/$1" || make_directory "$root" "$1" "$root"
}

place_all() {
	local path paths arg
	read_arguments "$@"
	for path in "${!mounted[@]}"; do add_place "$path"; done
	for path in "${!mounted[@]}"; do add_placeholders "$path"; done
	mapfile -t paths < <(for path in "${!place[@]}"; do ! is_in_use "$path" || echo "$path"; done | sort)
	for path in "${paths[@]}"; do
		was[$path]=${place[$path]}
		update_place "$path"
	done
	: >"files/$new/carried"
	for path in "${paths[@]}"; do
		[ "${was[$path]}" != "${place[$path]}" ] || continue
		printf '%s\t%s\n' "${was[$path]}" "$path" >>"files/$new/carried"
	done
	touch "files/$new/started"
	for path in "${paths[@]}"; do
		[ "${was[$path]}" = "${place[$path]}" ] || carry_data "${was[$path]}" "$path"
	done
	for path in "${paths[@]}"; do # after a rollback, the last push has data too
		[ "${last[$path]:-${was[$path]}}" = "${was[$path]}" ] || carry_data "${last[$path]}" "$path"
	done
	for path in "${!place[@]}"; do
		printf '%s\t%s\n' "${place[$path]}" "$path" >>"files/$new/places"
		! is_in_use "$path" || print_place "$path"
	done
	for arg; do
		[[ $arg == @* ]] || continue
		copy_committed tree "${arg#@}"
		printf '%s\t%s\n' "$arg" "$tree${arg#@.}"
	done
	sync -f files # before a revision mounts them
}

# Removes the committed files of version $1, and data that has another link.  The only copy of a file is never removed.
prune_version() {
	local root=$repository/files/$1/root
	if [ -d "$root" ]; then
		comm -z -23 <(ls_files "$1" | sort -z) <(ls_files "$1" -m | sort -z) |
			while IFS= read -rd '' file; do ! is_real "$root/$file" || printf '%s\0' "$file"; done |
			(cd "$root" && xargs -0r rm -f --)
		find "$root" \( -type f -links +1 -o -path '*/__pycache__/*' -o -type d -empty \) -delete
	fi
	if [ -d "$root" ]; then rm -f "files/$1/index"; else rm -rf "files/$1"; fi
}

finish() {
	local id path dir
	[ -e "files/$new/places" ] || return 0
	read_places "files/$new/places"
	cp "files/$new/places" files/places.new
	sync files/places.new
	mv files/places.new files/places
	while IFS=$'\t' read -r id path; do # what the old containers saved until they stopped
		carry_data "$id" "$path" "files/$new/started"
	done <"files/$new/carried"
	sync -f files # before the older copies are removed
	for dir in files/*/index; do
		id=${dir#files/} id=${id%/index}
		[ "$id" = new ] || [ "$id" = "$new" ] || grep -q "^$id\b" files/places "files/$new/referenced" || prune_version "$id"
	done
}

declare -A was=() linked=()
nothing=$(sha256sum </dev/null)
[ "$1" != place ] || adopt_tree "${@:2}"
tree=$(realpath -m tree)
case $1 in
place) place_all "${@:2}" ;;
finish) finish ;;
esac
