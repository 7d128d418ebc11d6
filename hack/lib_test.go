package hack

import "testing"

// A step that went on after a failed command would turn failed tests into a green run.
func TestAStepFailsWithItsFirstFailedCommand(t *testing.T) {
	c := newCheckout(t)
	const script = `. hack/lib.sh; RELAYFLEET_TIMES=times; work() { false; true; }; `
	c.fails(script+"part work 1s work; true", "work: FAILED")
	c.fails(script+"in_background true; in_background part work 1s work; await_background; true", "work: FAILED")
}

func TestTheDemoRefusesAFullDiskBeforeItBegins(t *testing.T) {
	c := newCheckout(t)
	c.fails("make demo", "Go is missing")
	c.fake("bin/go", `echo "$HOME/go"`)
	c.fake("bin/df", "echo 900M")
	c.fails("make demo", "has 900 MB free and needs 4 GB")
}
