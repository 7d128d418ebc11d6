//go:build verify

//verify:check publishing/edits

package tables

import "testing"

func TestMigrationsOfEveryColumn(t *testing.T) { runMigrations(t, allMigrations(t)) }
