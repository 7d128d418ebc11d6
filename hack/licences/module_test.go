package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyKnownLicences(t *testing.T) {
	ours, err := os.ReadFile(root + "/LICENSE")
	require.NoError(t, err)
	names, err := identify(ours)
	require.NoError(t, err)
	require.Equal(t, []string{"Apache-2.0"}, names)
	_, err = identify([]byte("This program is free software: you can redistribute it and/or modify it under the terms of the GNU General Public License " +
		"as published by the Free Software Foundation, either version 3 of the License, or (at your option) any later version."))
	require.ErrorContains(t, err, "GPL-3.0")
	_, err = identify([]byte("You may look at it, and no more."))
	require.ErrorContains(t, err, "unknown licence")
	_, err = module{path: "example.com/none"}.licences()
	require.ErrorContains(t, err, "has no licence")
}
