# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that saves images.
# shellcheck disable=SC2154

# Save each image of /tmp/images under the tag $1, once.  Keep the last 10, and those in use.
save_images_of() {
	images=$1
	shift
	restic snapshots "$wait" --json --tag "$images" >/tmp/saved
	added=
	while read -r image pipe; do
		set -- "$@" --keep-tag "$image"
		! grep -qF "\"$image\"" /tmp/saved || continue
		names=$(grep -F "=${image#*=} " /tmp/images | cut -d ' ' -f 1) # of services built from one Dockerfile
		save_pipe "$pipe" "$pipe.end" --tag "$images" --tag "$(printf %s "$names" | tr '\n' ,)" </dev/null
		echo "$names" | sed 's/.*/"&"/' >>/tmp/saved
		added=1
	done </tmp/images
	[ -z "$added" ] || expire --host jaco --tag "$images" --group-by host --keep-last 10 "$@"
}

# Save the images that no registry has.
save_images() {
	cat /jaco/images >/tmp/offered
	if [ -s /jaco/images.end ]; then
		cat /jaco/images.end >&2
		return 1
	fi
	owners=$(cut -d ' ' -f 1 /tmp/offered | uniq)
	for owner in $owners; do
		sed -n "s/^$owner //p" /tmp/offered >/tmp/images
		save_images_of "$owner:images"
	done
}
