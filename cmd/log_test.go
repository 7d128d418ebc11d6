package cmd

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLogOmitsMissingPartsOfFleetName(t *testing.T) {
	logged := func(namespace, name string) string {
		var text strings.Builder
		slog.New(slog.NewJSONHandler(&text, nil)).With(resourceAttr("fleet", namespace, name)).Info("started")
		return text.String()
	}
	require.Contains(t, logged("shop", "orders"), `"fleet":"shop/orders"`)
	require.Contains(t, logged("", "orders"), `"fleet":"orders"`)
	require.Contains(t, logged("", ""), `"msg":"started"}`)
}
