#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# usage: replace.sh FILE NODE
#
# The end of jaco server replace, on the new server NODE.  FILE sets $old, the old node; $was, its addresses, unless they
# are also the new ones; and its labels, as the arguments.
set -fu
export JACO_CONTEXT=local
file=$1 node=$2 old='' was=''
# shellcheck source=/dev/null
. "$file"

for label; do jaco node label -q -- "$node" "$label" || exit; done
[ $# = 0 ] || echo "$node has the labels of $old: $*"
jaco node handover --end || exit

echo
zone=$(jaco cluster domain -o json 2>/dev/null | sed -n 's/^  "name": "\(.*\)",*$/\1/p')
[ -z "$zone" ] || jaco cluster domain "$zone" 2>&1
if [ -n "$was" ]; then
	addresses=$(for name in $was; do timeout 5 getent ahosts "$name"; done | cut -d ' ' -f 1 | sort -u)
	echo "DNS records and firewall rules that have the address of $old need that of $node:" "$(echo "$addresses" | xargs)"
	for domain in $(jaco get routes -o json | sed -n 's/^ *"domain": "\(.*\)",*$/\1/p' | sort -u | head -n 200); do
		timeout 5 getent ahosts "$(echo "$domain" | tr '*' x)" | cut -d ' ' -f 1 | grep -xF -m 1 -e "$addresses" |
			sed "s/^/  $domain still points to /" &
	done
	wait
fi

echo
jaco status
rm "$file"
