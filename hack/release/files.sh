# shellcheck shell=bash
# The files of a release. Nothing here needs a registry.

ARCHITECTURES=(amd64 arm64)

# A heading may go on after the version, with a date for example.
changelog_section() { awk -v title="$1" '/^## / { inside = $2 == title; next } inside' CHANGELOG.md; }

write_notes() {
	local notes source=$REPOSITORY/blob/$VERSION
	notes=$(changelog_section "$VERSION")
	[ -n "$notes" ] || notes=$(changelog_section Unreleased)
	[ -n "$notes" ] || die "CHANGELOG.md has no text under '## $VERSION' or '## Unreleased'."
	sed -E "/./,\$!d; s|\]\(#|](CHANGELOG.md#|g; s|\]\(([^):]+)\)|]($source/\1)|g" <<<"$notes" >"$FILES/notes.md"
}

write_manifests() {
	hack/manifests config/install "$IMAGE:$VERSION" >"$FILES/install.yaml"
	kubectl kustomize config/install/crd >"$FILES/crds.yaml"
}

write_schemas() { go run ./hack/schemas "$FILES"; }

package_chart() {
	cp -RL config/chart "$WORK/chart"
	sed -i -E "s|^(  repository: ).*/relayfleet\$|\1$IMAGE|" "$WORK/chart/values.yaml"
	grep -qxF "  repository: $IMAGE" "$WORK/chart/values.yaml" || die "config/chart/values.yaml has no image.repository that ends in /relayfleet."
	quietly helm package "$WORK/chart" --version "${VERSION#v}" --app-version "$VERSION" --destination "$WORK"
	mv "$WORK/relayfleet-${VERSION#v}.tgz" "$FILES/relayfleet-chart.tgz"
}

# goreleaser only builds, also for a real release: a snapshot then tests the same steps.
build_archives() {
	go -C hack/licences run . --texts "$ROOT/$WORK/licences"
	GOGC=off GOMEMLIMIT=1GiB goreleaser release --snapshot --timeout 1h
	mv "$WORK"/goreleaser/relayfleet_* "$FILES"
	mv "$WORK/goreleaser/krew/relayfleet.yaml" "$FILES/krew.yaml"
}

pack_images() {
	local arch root config
	config=$(image_config "version=$VERSION" "revision=$(git rev-parse HEAD)" "source=$REPOSITORY")
	for arch in "${ARCHITECTURES[@]}"; do
		root=$WORK/image-$arch
		mkdir "$root"
		cp "$WORK/goreleaser/relay_linux_$arch"*/relayfleet "$root/relayfleet"
		cp "$WORK/goreleaser/complete_linux_$arch"*/relayfleet "$root/relayfleet-manager"
		cp -R "$WORK/licences" "$root"
		ARCH=$arch write_image_archive "$root" "$IMAGE:$VERSION-$arch" "$config" "$root.tar"
		quietly syft "docker-archive:$root.tar" --source-name "$IMAGE" --source-version "$VERSION" \
			--output "spdx-json=$FILES/image_linux_$arch.spdx.json"
	done
}

write_checksums() {
	(cd "$FILES" && sha256sum -- *) >"$WORK/checksums.txt"
	mv "$WORK/checksums.txt" "$FILES"
}
