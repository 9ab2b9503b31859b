# SPDX-License-Identifier: Apache-2.0
# The part of script.sh that saves images.
# shellcheck disable=SC2154,SC2094

# Record that the deployment $1 lacks an image, for the reason $2.  The backup of the data counts nonetheless.
note_unsaved() {
	[ ! -e /jaco/cut ] || { echo "$2" >&2 && exit 1; } # the run starts again
	echo "$1 $2" >>/tmp/unsaved
	echo "warning: the backups of $1 lack an image: $2" >&2
}

# Save each image of /tmp/images for the deployment $1, once.  Keep the last 10, and those in use.
save_images_of() {
	owner=$1 added=
	shift
	grep -F -e "\"$owner:images\"" -e "\"$owner:images$trial\"" /tmp/all-images >/tmp/saved || true
	while read -r image pipe; do
		set -- "$@" --keep-tag "$image"
		! grep -qF "\"$image\"" /tmp/saved || continue
		same=$(grep -F "=${image#*=} " /tmp/images | cut -d ' ' -f 1) # of services built from one Dockerfile
		echo "$same" | sed 's/.*/"&"/' >>/tmp/saved
		if save_pipe "$pipe" "$pipe.end" --tag "$owner:images$trial" --tag "$(printf %s "$same" | tr '\n' ,)" \
			</dev/null 2>/tmp/image-errors; then
			added=1
		else
			note_unsaved "$owner" "${image%=*}: $(tail -n 1 /tmp/image-errors)"
		fi
	done </tmp/images
	[ -z "$added" ] || (
		all_names=$(add_trials "$owner:images")
		tagged '' expire --host jaco --group-by host --keep-last 10 "$@"
	)
}

# Write the snapshots of the images of the deployments $@ to /tmp/all-images, one on each line.
list_images() {
	for name; do
		shift
		set -- "$@" --tag "$name:images" --tag "$name:images$trial"
	done
	list_lines /tmp/all-images "$@"
}

# Save the images that a restored cluster could not pull, and tell runtimed which of them have failed.
save_images() {
	: >/tmp/unsaved
	cat /jaco/images >/tmp/offered
	if [ -s /jaco/images.end ]; then
		note_unsaved "${part%%/*}" "they cannot be listed: $(cat /jaco/images.end)"
		: >/tmp/offered
	fi
	owners=$(cut -d ' ' -f 1 /tmp/offered | uniq)
	# shellcheck disable=SC2086
	[ -z "$owners" ] || list_images $owners
	for name in $owners; do
		sed -n "s/^$name //p" /tmp/offered >/tmp/images
		save_images_of "$name"
	done
	(body=/tmp/unsaved ask unsaved) || true
}
