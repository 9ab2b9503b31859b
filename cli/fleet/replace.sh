#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# usage: replace.sh FILE NODE
#
# The end of jaco server replace, on the new server NODE.  FILE sets the labels of the old node as the arguments, and
# $was to its addresses, unless they are also the new ones.  $pending is the label that marks this replacement.
set -fu
export JACO_CONTEXT=local
file=$1 node=$2 was='' pending=''
# shellcheck source=/dev/null
. "$file"

for label; do jaco node label -q -- "$node" "$label" || exit; done
[ $# = 0 ] || echo "$node has the labels $*"
jaco node handover --end || exit
for member in ${pending:+$(jaco get nodes -o name)}; do
	! jaco get node "$member" -o json | grep -qF "\"$pending\"" || jaco node label -q -- "$member" "$pending-" || exit
done

echo
zone=$(jaco cluster domain -o json 2>/dev/null | sed -n 's/^  "name": "\(.*\)",*$/\1/p')
[ -z "$zone" ] || jaco cluster domain "$zone" 2>&1
if [ -n "$was" ]; then
	addresses=$(for name in $was; do timeout 5 getent ahosts "$name"; done | cut -d ' ' -f 1 | sort -u)
	echo "In DNS records and firewall rules, replace $(echo "$addresses" | xargs) with the address of $node."
	for domain in $(jaco get routes -o json | sed -n 's/^ *"domain": "\(.*\)",*$/\1/p' | sort -u | head -n 200); do
		timeout 5 getent ahosts "$(echo "$domain" | tr '*' x)" | cut -d ' ' -f 1 | grep -xF -m 1 -e "$addresses" |
			sed "s/^/  $domain still points to /" &
	done
	wait
fi

echo
jaco status
rm "$file"
