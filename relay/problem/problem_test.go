package problem

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryRowIsComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range table {
		key := fmt.Sprint(r.Dependency, " ", r.Code, " ", r.isAdvice())
		require.False(t, seen[key], "%s has two rows", key)
		seen[key] = true
		require.NotEmpty(t, r.Dependency, key)
		require.NotEmpty(t, r.Meaning+r.InRows, key)
		if r.Dependency == Schema {
			require.NotEmpty(t, r.Severity, key)
		}
		if r.Severity == Warning {
			require.NotEmpty(t, r.Message, key)
		}
		makesUnusable := !r.isAdvice() && r.Dependency != Publishing && r.Dependency != Notifications && r.Dependency != Collector
		require.Equal(t, makesUnusable, r.Recovery != "", "%s: exactly the problems that make a dependency unusable have a Recovery", key)
		if makesUnusable {
			require.NotEmpty(t, r.Meaning, key)
			require.NotEmpty(t, r.Action, key)
		}
	}
}

func TestRowDependsOnTheDependency(t *testing.T) {
	require.Equal(t, "BrokerUnreachable", Broker.Row(Unreachable).Reason)
	require.Equal(t, "DatabaseUnreachable", Database.Row(Unreachable).Reason)
	require.Equal(t, Blocking, Schema.Row(Unlogged).Severity)
	require.False(t, Schema.Has(StandbyMissing), "as a finding about the table it is only a warning")
	require.False(t, Schema.Has(""))
	require.Equal(t, Unknown, Broker.Row(TableMissing))
}

func TestMayEndByItself(t *testing.T) {
	for _, code := range []Code{
		Unreachable, ReadOnly, DatabaseMissing, DatabaseFailed, BrokerFailed, CredentialsMissing, TableOwnedBy, RelaysOfBefore, TableNotOwned, StandbyMissing,
	} {
		require.True(t, code.MayEndByItself(), code)
	}
	for _, code := range []Code{
		OK, CredentialsInvalid, TLSTooWeak, TLSFailed, AuthenticationFailed, PoolingMismatch, TopicMissing, TopicForbidden, NotARegistry, SubjectMissing,
		SchemaUnusable, TableMissing, PermissionDenied, StatementRefused, IndexMissing,
	} {
		require.False(t, code.MayEndByItself(), code)
	}
}

func TestWithCode(t *testing.T) {
	cause := errors.New("no topic")
	require.EqualError(t, WithCode(TopicMissing, cause), "TopicMissing: no topic")
	require.ErrorIs(t, WithCode(TopicMissing, cause), cause)
	require.EqualError(t, &Problem{Code: TopicMissing, Err: cause}, "no topic")
}
