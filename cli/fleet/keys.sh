#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Reads and edits the named keys in the files that sshd reads for all users.  $1: the action; $2: the name.
# A record is "NAME FINGERPRINT LINE", where LINE is that of authorized_keys without the option that names the key.
#   check   on the user's machine: prints the records for the public key file on standard input
#   list    prints the records of this server; without LINE for a user without sudo, who may write any name
#   add     adds the records on standard input for the user who logged in
#   remove  removes the keys with that name, and those of the records on standard input
set -ef
export LC_ALL=C
action=$1 name=$2
types='(ssh-(ed25519|rsa)|ecdsa-sha2-nistp[0-9]+|sk-(ssh-ed25519|ecdsa-sha2-nistp256)@openssh[.]com)'

die() { echo "$*" >&2; exit 1; }

if [ "$action" = check ]; then
	command -v ssh-keygen >/dev/null || die "ssh-keygen is not installed"
	text=$(tr '\t' ' ' | tr -cd '\n -~')
	case $text in
	*'PRIVATE KEY'* | PuTTY-User-Key-File*) die "this is a private key. Use the public key, whose file ends in .pub" ;;
	'---- BEGIN SSH2 PUBLIC KEY'*)
		text=$(printf '%s\n' "$text" | ssh-keygen -i -f /dev/stdin 2>/dev/null) || die "the key is damaged" ;;
	esac
	text=$(printf '%s\n' "$text" | sed 's/^ *//; /^#/d; /^$/d')
	[ -n "$text" ] || die "the file has no key"
	printf '%s\n' "$text" | while read -r type key comment; do
		if ! printf '%s\n' "$type" | grep -Eqx "$types"; then
			! printf '%s\n' " $key $comment" | grep -Eq " $types AAAA" ||
				die "remove the options in front of the key. You can add them in authorized_keys afterwards"
			die "expected a public key on each line, such as: ssh-ed25519 AAAA..."
		fi
		print=$(printf '%s\n' "$type $key" | ssh-keygen -l -E sha256 -f - 2>/dev/null | cut -d ' ' -f 2)
		[ -n "$print" ] || die "the key is damaged, or broken into several lines"
		printf '%s %s %s %s%.200s\n' "$name" "$print" "$type" "$key" "${comment:+ $comment}"
	done
	exit
fi

# What sshd would do without the option, in words that every login shell passes to sh unchanged.  It needs nothing of
# JACO.  Each step is an exec, because deploy.sh expects sshd as the parent.  Only sshd can run internal-sftp.
# shellcheck disable=SC2016
export RUN='c=$SSH_ORIGINAL_COMMAND; unset SSH_ORIGINAL_COMMAND; case ${c:+x}$c in xinternal-sftp*) '\
'for s in /usr/lib/openssh /usr/libexec/openssh /usr/lib/ssh /usr/libexec/ssh /usr/libexec; do '\
'test -x $s/sftp-server && exec $s/sftp-server ${c#internal-sftp}; done;; '\
'x*) exec $SHELL -c \"$c\";; *) exec $SHELL -l;; esac; echo sftp-server is not installed >&2; exit 127'

# The program works on copies in the current directory.  "files" has a line for each: its number, its rank, its user and path.  The rank
# is 2 for the user who logged in, 1 for another one with the rights of root, else 0.  It writes NUMBER.new if that changes.
# parse() splits a line into key, named, rest (the line without the name), and is_forced (it gives no shell).
# shellcheck disable=SC2016
program='
function parse(line,    i, c, quoted, option, others, word) {
	key = named = others = option = ""; is_forced = quoted = 0
	sub(/^[ \t]+/, "", line)
	if (line ~ /^#/)
		return
	if (line !~ "^" types "[ \t]") {
		for (i = 1; i <= length(line); i++) {
			c = substr(line, i, 1)
			if (substr(line, i, 2) == "\\\"")
				c = substr(line, i++, 2)
			else if (c == "\"")
				quoted = !quoted
			if (quoted || c !~ /[, \t]/) {
				option = option c
				continue
			}
			if (option ~ /^command="exec env JACO_LOGIN=[A-Za-z0-9._-]+ sh -c /) {
				split(option, word, /[= ]/)
				named = word[5]
			} else {
				others = others (others == "" ? "" : ",") option
				is_forced += tolower(option) ~ /^(command=|cert-authority)/
			}
			option = ""
			if (c != ",")
				break
		}
		line = substr(line, i)
		sub(/^[ \t]+/, "", line)
	}
	split(line, word, /[ \t\r]+/)
	if (word[1] ~ "^" types "$" && word[2] ~ /^AAAA/)
		key = word[1] " " word[2]
	rest = (others == "" ? "" : others " ") line
}
function with_name(who, line) {
	return "command=\"exec env JACO_LOGIN=" who " sh -c \047" ENVIRON["RUN"] "\047\"" \
		(line ~ "^" types "[ \t]" ? " " : ",") line
}
function fail(why) { print why >"/dev/stderr"; exit 1 }
function split_record(record, word) {
	split(record, word, " ")
	parse(substr(record, length(word[1] word[2]) + 3))
	if (key == "")
		fail("a key of " word[1] " is damaged")
}
# The file is the only one, and at[] has the lines of each key.
function add(record,    word, wanted, line, found, n_found, i, k, said) {
	split_record(record, word)
	wanted = key; line = rest
	n_found = split(at[wanted], found, " ")
	for (k = 1; k <= n_found; k++) {
		parse(lines[i = found[k]])
		if (is_forced)
			fail("cannot name " word[2] ": line " i " of " path[1] " gives it command= or cert-authority")
		if (named == word[1] "") {
			said = said == "" ? "already has" : said
			continue
		}
		said = named == "" ? "named" : "renamed a key of " named " to"
		lines[i] = with_name(word[1], rest)
		changed[1] = 1
	}
	if (said == "") {
		lines[at[wanted] = ++n] = with_name(word[1], line)
		changed[file[n] = 1] = 1
	}
	print (said == "" ? "added" : said), (said ~ /named/ ? word[1] ":" : "a key of " word[1] ":"), word[2]
}
# The keys that remain may all belong to other people, so nobody removes the name of this session.
function remove(    i, word, text, hers, gone, n_keys, n_own, n_left, others) {
	while ((getline text) > 0) {
		split_record(text, word)
		hers[key] = 1
	}
	for (i = 1; i <= n; i++)
		if (names[i] == name "" && keys[i] != "")
			hers[rank[file[i]] ? keys[i] : file[i] SUBSEP keys[i]] = 1
	for (i = 1; i <= n; i++) {
		if (!(keys[i] in hers) && !((file[i], keys[i]) in hers)) {
			n_left += rank[file[i]] == 2 && keys[i] != "" && !forced[i]
			continue
		}
		if (names[i] == "")
			others = others "\ndeleted from " path[file[i]] ": " lines[i]
		n_keys += !gone[keys[i]]++
		n_own += rank[file[i]] == 2
		changed[file[i]] = 1
		delete lines[i]
	}
	if (n_own && !n_left)
		fail(name " has the last key that can log in here. First add another: jaco server key add NAME FILE")
	if (n_keys && ENVIRON["JACO_LOGIN"] == name "")
		fail("you are logged in as " name ", and would lock yourself out. Log in with a key of another name")
	print (n_keys ? "removed " n_keys : "has no"), (n_keys > 1 ? "keys of" : "key of"), name others
}
# One ssh-keygen for all keys.  It skips a damaged one, so each has the number of its line as its comment.
function list(    i, text, word, command) {
	printf "" >"public"
	for (i = 1; i <= n; i++)
		if (keys[i] != "" && names[i] != "")
			print keys[i], i >"public"
	close("public")
	command = "ssh-keygen -l -E sha256 -f public 2>/dev/null"
	while ((command | getline text) > 0)
		if (split(text, word, " ") >= 4 && word[3] in lines) {
			parse(lines[word[3]])
			print named, word[2] (rank[file[word[3]]] ? " " rest : "")
		}
}
BEGIN {
	while ((getline text <"files") > 0) {
		split(text, field, "\t")
		rank[id = field[1]] = field[2] + 0; path[id] = field[4]
		while ((getline text <id) > 0) {
			parse(lines[++n] = text)
			file[n] = id; keys[n] = key; names[n] = named; forced[n] = is_forced
			at[key] = key == "" ? "" : at[key] " " n
		}
		close(id)
	}
	if (action == "list")
		list()
	while (action == "add" && (getline text) > 0)
		add(text)
	if (action == "remove")
		remove()
	for (id in changed)
		printf "" >(id ".new")
	for (i = 1; i <= n; i++)
		if (i in lines && file[i] in changed)
			print lines[i] >(file[i] ".new")
}'

# Both get the file as $1.  sshd ignores a file that its user cannot read.
# shellcheck disable=SC2016
read_file='[ ! -f "$1" ] || [ ! -r "$1" ] || exec head -c 16777217 -- "$1"'
# Replaces the file with standard input.  $2: the checksum that it had; $3, $4: the owner and group of a new one.
# shellcheck disable=SC2016
write_file='set -e
[ -e "${1%/*}" ] || install -d -m 700 -o "$3" -g "$4" -- "${1%/*}"
file=$(readlink -f -- "$1")
[ -e "$file" ] || install -m 600 -o "$3" -g "$4" -- /dev/null "$file"
new=$(mktemp -- "$file.XXXXXX")
trap "rm -f -- \"\$new\"" EXIT
cp -a -- "$file" "$new" # with its owner, mode and SELinux label
cat >"$new"
[ "$(cksum <"$file")" != "$(cksum <"$new")" ] || exit 0
[ "$(cksum <"$file")" = "$2" ] || { echo "another program is changing $file" >&2; exit 1; }
sync -- "$new"
mv -- "$new" "$file"
sync -- "${file%/*}"'

# Runs the script $3 on the file $2 of the user $1, a line of passwd.  A user could lead root anywhere with a link, so
# root acts only in a directory that it owns, and that it has entered before it checks that.
on_file() (
	IFS=: read -r user _ uid gid _ <<-END
		$1
	END
	file=$2 script=$3
	if [ "$uid" = 0 ]; then
		set --
	elif cd -P "${file%/*}" 2>/dev/null && [ "$PWD" = "${file%/*}" ] && [ "$(find . -prune -user 0 ! -perm /022)" ]; then
		file=./${file##*/}
		set --
	else
		cd /
		set -- setpriv --reuid "$uid" --regid "$gid" --groups "$({ id -G "$user" || echo "$gid"; } 2>/dev/null | tr ' ' ,)"
	fi
	exec timeout 60 "$@" sh -c "$script" sh "$file" "${sum:-}" "$uid" "$gid" 9<&-
)

# On NFS, root may be unable to tell.
is_missing() {
	at=$1
	while [ ! -e "$at" ] && [ "$at" != "${at%/*}" ]; do at=${at%/*}; done
	[ "$at" != "$1" ] && [ -x "${at:-/}" ]
}

read_sshd() { PATH=$PATH:/usr/sbin sshd -T -C "user=$1" 2>/dev/null </dev/null || true; }

# Prints the paths that the words of AuthorizedKeysFile, $2, mean for the user $1; see TOKENS in sshd_config(5).
expand_files() {
	ENTRY=$1 WORDS=$2 awk 'BEGIN {
		split(ENVIRON["ENTRY"], user, ":")
		token["%%"] = "%"; token["%h"] = user[6]; token["%u"] = user[1]; token["%U"] = user[3]
		for (n = split(ENVIRON["WORDS"], words, " "); ++i <= n;) {
			for (path = ""; match(words[i], /%[%huU]/); words[i] = substr(words[i], RSTART + 2))
				path = path substr(words[i], 1, RSTART - 1) token[substr(words[i], RSTART, 2)]
			path = path words[i]
			if (path != "none" && !seen[path = (path ~ /^\// ? "" : user[6] "/") path]++)
				print path
		}
	}'
}

# Copies the file $2 of the user $1.
copy_file() {
	n=$((n + 1)) rank=0
	if [ "${2#*[[:cntrl:]]}" != "$2" ] || ! on_file "$1" "$2" "$read_file" >"$n" </dev/null ||
		[ "$(wc -c <"$n")" -gt 16777216 ]; then
		failed="$failed${failed:+; }cannot read $2"
		return
	fi
	if [ "${1%%:*}" = "$login" ]; then
		rank=2
	elif [ "${1%%:*}" = root ] || { grep -q JACO_LOGIN= "$n" && sudo -n -l -U "${1%%:*}" /bin/sh; } >/dev/null 2>&1 </dev/null; then
		rank=1
	fi
	printf '%s\t%s\t%s\t%s\n' "$n" "$rank" "$(echo "$1" | cut -d : -f 1-4)" "$2" >>files
}

# A Match block may name other files for a user.  The default ones may still apply to some addresses.
copy_all() {
	{ echo "$own"; getent passwd; } | awk -F : '!seen[$1]++' >users
	while IFS= read -r entry; do
		case $entry in
		*/nologin | */false | "$own") words=$used ;;
		*) words=$(read_sshd "${entry%%:*}" | sed -n 's/^authorizedkeysfile //p') ;;
		esac
		patterns=$(expand_files "$entry" "$words .ssh/authorized_keys .ssh/authorized_keys2")
		set +f
		IFS='
'
		# shellcheck disable=SC2086 # sshd accepts wildcards
		set -- $patterns
		unset IFS
		set -f
		for path; do
			is_missing "$path" || copy_file "$entry" "$path"
		done
	done <users
}

login=${SUDO_USER:-root} n=0 failed=''
own=$(getent passwd "$login") || die "$login is no user"
home=$(echo "$own" | cut -d : -f 6)
[ -d "$home" ] || die "$login has no home directory"
settings=$(read_sshd "$login")
used=$(echo "$settings" | sed -n 's/^authorizedkeysfile //p')
exec 9<"$(getent passwd root | cut -d : -f 6)"
[ "$action" = list ] || flock -w 30 9 || die "another command is changing the keys"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
: >files
if [ "$action" != add ]; then
	copy_all
elif [ -z "$used" ] || expand_files "$own" "$used" | grep -qxF "$home/.ssh/authorized_keys"; then
	copy_file "$own" "$home/.ssh/authorized_keys"
	[ -z "$failed" ] || die "$failed"
else
	die "sshd does not read $home/.ssh/authorized_keys: its AuthorizedKeysFile is $used"
fi
said=$(timeout 120 awk -v action="$action" -v name="$name" -v types="$types" "$program")
while IFS='	' read -r n _ entry path; do
	[ -e "$n.new" ] || continue
	sum=$(cksum <"$n")
	on_file "$entry" "$path" "$write_file" <"$n.new" || failed="$failed${failed:+; }cannot change $path"
done <files
[ -z "$failed" ] || die "$failed"
[ -z "$said" ] || printf '%s\n' "$said"
[ "$action" != remove ] || echo "$settings" | sed -n '/ none$/d
	s/^authorizedkeyscommand \(.*\)/sshd also accepts the keys that \1 prints/p
	s/^trustedusercakeys \(.*\)/sshd also accepts the certificates of \1/p'
