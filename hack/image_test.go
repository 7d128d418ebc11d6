package hack

import "testing"

func TestImageOfPrebuiltProgramsIsPackedWithoutDocker(t *testing.T) {
	c := newCheckout(t)
	c.fake("bin/docker", `[ "$1" = info ]`)
	c.write("programs/relayfleet", "")
	c.write("programs/relayfleet-manager", "")
	c.succeeds("hack/image/build --programs programs --archive image.tar && tar -xOf image.tar layer.tar | tar -t", "./relayfleet-manager")
}

// Docker as a snap cannot use the script's files.
func TestImageReachesDockerOnlyThroughPipes(t *testing.T) {
	c := newCheckout(t)
	c.fake("bin/go", "exit 0")
	c.fake("bin/docker", `case $1 in build) [ "${!#}" = - ] && cat >context.tar ;; save) [ -p /dev/stdout ] && cat context.tar ;; esac`)
	c.succeeds("make image && tar -tf dist/relayfleet.tar", "./Dockerfile")
}
