package job

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestPaceWaitsInProportionWithinItsLimits(t *testing.T) {
	limited := Pace{Factor: 20, Min: time.Second, Max: time.Minute}
	for name, test := range map[string]struct {
		pace       Pace
		took, want time.Duration
	}{
		"between the limits": {limited, 2 * time.Second, 40 * time.Second},
		"no run yet":         {limited, 0, time.Second},
		"a fast run":         {limited, time.Millisecond, time.Second},
		"a slow run":         {limited, time.Hour, time.Minute},
		"no minimum":         {Pace{Factor: 20, Max: time.Minute}, time.Millisecond, 20 * time.Millisecond},
		"no maximum":         {Pace{Factor: 20, Min: time.Second}, time.Hour, 20 * time.Hour},
	} {
		assert.Equal(t, test.want, test.pace.After(test.took), name)
	}
}
