#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Pre-receive hook of the repositories that `jaco server git` creates: deploys the pushed commit or rejects the push.
# The commit is read and built in checkout/, which no container mounts; see mounts.sh for what they do mount.
set -e
umask 022 # images keep these file modes
unset GIT_SHALLOW_FILE # it makes read-tree of git 2.39 abort, and nothing here reads history

die() { echo "$*"; exit 1; }
deployment_of() { sed -n "s/^\(.*[{,] *\)\{0,1\}deployment: *[\"']\{0,1\}\([a-z0-9-]*\).*/\2/p" "$1" | head -n 1; }

# Prints the directory of the jaco.yaml that names this deployment, or else "shop" for "shop-staging", or else the one at
# the top, or else the only one.  Prints several if they fit equally well.
find_project() {
	(cd checkout && find . -name jaco.yaml ! -type d) | while IFS= read -r file; do
		own=$(deployment_of "checkout/$file")
		case $name- in "$own"-*) rank=$((2 * ${#own})) ;; *) rank=0 ;; esac
		[ "$file" != ./jaco.yaml ] || rank=$((rank + 1))
		echo "$rank ${file%/*}"
	done | sort -rn | awk 'NR == 1 { best = $1 } $1 == best { sub(/^[0-9]* /, ""); print }'
}

find_lfs_pointers() {
	(cd checkout && find . -type f -size -1025c -exec grep -lZx 'version https://git-lfs.github.com/spec/v1' {} + |
		xargs -0r grep -lx 'oid sha256:[0-9a-f]\{64\}' | sed 's/^..//' | head -n 3 | paste -sd ' ')
}

# Earlier versions of JACO deployed under the name in jaco.yaml; they left index and tree/.  Another name would start a
# second copy with empty volumes.  tree/ may hold a rejected push, so the branches come first.  $1: the pushed name.
check_earlier_name() {
	earlier=$(for file in main:jaco.yaml master:jaco.yaml; do git show "$file" 2>/dev/null | deployment_of -; done |
		head -n 1)
	[ -n "$earlier" ] || earlier=$(deployment_of tree/jaco.yaml 2>/dev/null)
	earlier=${earlier:-$1}
	[ -n "$earlier" ] || die "Cannot find the deployment's name in jaco.yaml. Write it on one line: deployment: NAME"
	[ "$earlier" = "$name" ] ||
		die "This repository has deployed $earlier, but a repository now deploys only under its own name, $name." \
			"To keep $earlier and its data, run 'jaco server git $earlier' and push there." \
			"For a copy with empty volumes, run: jaco server git $earlier-copy"
}

# The cluster keeps the env file, which is here as env.push only during a push.  Earlier versions kept it as env, which
# moves to the cluster with the next push.  $@: sudo, if that is needed.
fetch_env() {
	set -- "$@" env JACO_REPOSITORY="$repository" jaco env
	rm -f env.push
	if [ -e env ]; then
		cp -p env env.push
		! "$@" set "$name" --env-file env --no-wait >/dev/null 2>&1 || rm env
	else
		(umask 077; "$@" export "$name" >env.push) || die "Cannot read the variables of $name from the cluster."
		[ -s env.push ] || rm env.push
	fi
}

commit=
while read -r old new ref; do
	case $commit$ref:$new in # a second or a deleted branch matches only the last pattern
	*refs/tags/*) ;;
	refs/heads/main:*[1-9a-f]* | refs/heads/master:*[1-9a-f]*) commit=$new before=$old branch=$ref ;;
	*) die "Only main and master are deployed. To deploy another branch, run: git push jaco BRANCH:main" ;;
	esac
done
[ -n "$commit" ] || exit 0
agreement='' answer=''
for option in "${GIT_PUSH_OPTION_0:-}" "${GIT_PUSH_OPTION_1:-}" "${GIT_PUSH_OPTION_2:+more}"; do
	case $option in
	'') ;;
	yes | upgrade) agreement=1 ;;
	no-adopt) answer=1 ;;
	*) die "The only push options are -o yes, which accepts what jaco apply --yes does, -o upgrade, which is the same," \
		"and -o no-adopt, which lets a service start without its data." ;;
	esac
done
exec 9>>lock
flock -w 5 9 || die "Another push is being deployed. Push again when it has finished."
# git moves the branch only after the hook has released the lock.
for _ in 1 2 3 4 5; do ! grep -qsx git-receive-pac "/proc/$(cat lock)/comm" || sleep 1; done
echo $PPID >lock
[ "$(git rev-parse -q --verify "$branch" || echo "$before")" = "$before" ] ||
	die "Another push was deployed in the meantime. Run: git pull jaco ${branch#refs/heads/}"
! git ls-tree -r "$commit" | grep -q '^160000 ' ||
	die "git push does not send submodules. Run this in your checkout instead: jaco apply --build"

repository=$(pwd -P)
name=${repository##*/}
message=$(git rev-parse --short "$commit")
rm -rf checkout
mkdir -p checkout files
version=$(mktemp -d "files/$message-XXXXXX")
ln -sfn "${version#files/}" files/new
export GIT_INDEX_FILE="$repository/$version/index"
git --work-tree=checkout read-tree --reset -u "$commit"

pointers=$(find_lfs_pointers)
[ -z "$pointers" ] || die "git push does not send files that are stored in Git LFS, such as $pointers." \
	"Run this in your checkout instead: git lfs pull && jaco apply --build --name $name"
project=$(find_project)
[ -n "$project" ] || die "The commit has no jaco.yaml. Create one next to the compose file: echo 'deployment: $name' >jaco.yaml"
[ -d "checkout/$project" ] || die "Cannot choose between the jaco.yaml files in $(echo "$project" | paste -sd ' ')." \
	"Write 'deployment: $name' in exactly one of them."
own=$(deployment_of "checkout/$project/jaco.yaml")
[ ! -e index ] || [ -e files/named ] || [ "$own" = "$name" ] || check_earlier_name "$own"
echo "$project" >"$version/project"
[ "$(id -u)" = 0 ] || set -- sudo -n
trap 'rm -f "$repository/env.push"' EXIT
fetch_env "$@"
env_hash=$([ ! -e env.push ] || git hash-object env.push)
[ ! -e env.push ] || for file in .env "$project/.env"; do
	git update-index --add --replace --cacheinfo "100644,$env_hash,${file#./}"
done

pushed=$(git cat-file commit "$commit" | sed -n '1,/^$/!{p;q;}' | head -c 200)

# shellcheck disable=SC2046
unset $(git rev-parse --local-env-vars)
# git does not notice when Ctrl-C closes the connection, and a hanging build would block all later pushes.
# So stop when sshd exits: it is the parent of the session leader, which may be a shell that runs git.
read -r _ _ _ _ _ session _ <"/proc/$PPID/stat"
read -r _ _ _ connection _ <"/proc/$session/stat"
(while [ -e "/proc/$connection" ]; do sleep 1; done; kill 0) >/dev/null 2>&1 9>&- &
trap 'rm -f "$repository/env.push"; kill $!' EXIT
cd "checkout/$project"
"$@" env JACO_REPOSITORY="$repository" JACO_PUSHED="$commit $pushed" JACO_PUSH_ANSWERS=1 JACO_LOGIN="${JACO_LOGIN:-}" \
	jaco apply --build --wait ${agreement:+--yes} ${answer:+--no-adopt} \
	--name "$name" --set JACO_COMMIT="$commit" -m "$message"
: >"$repository/files/named"
echo "$env_hash" >"$repository/files/env-hash"
"$@" "$repository/hooks/mounts" finish || echo "The commit is deployed, but old files could not be cleaned up."
