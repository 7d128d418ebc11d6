# shellcheck shell=bash

# write_image_archive FOLDER NAME CONFIG ARCHIVE packs a folder as an image of one layer, in the format of `docker save`.
# It needs no engine, and the same files give the same image.
write_image_archive() (
	parts=$(mktemp -d)
	trap 'rm -rf "$parts"' EXIT
	pack=(tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=a+rX)
	"${pack[@]}" -C "$1" -cf "$parts/layer.tar" .
	digest=$(sha256sum <"$parts/layer.tar")
	printf '{"os": "linux", "architecture": "%s", "config": %s, "rootfs": {"type": "layers", "diff_ids": ["sha256:%s"]}}' \
		"$ARCH" "$3" "${digest%% *}" >"$parts/config.json"
	printf '[{"RepoTags": ["%s"], "Config": "config.json", "Layers": ["layer.tar"]}]' "$2" >"$parts/manifest.json"
	"${pack[@]}" -C "$parts" -cf "$4" manifest.json config.json layer.tar
)
