package problem

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The values of Problem.Details that name a credential.
const (
	DetailURI           = "uri"
	DetailUsername      = "username"
	DetailPassword      = "password"
	DetailCA            = "ca"
	DetailCertificate   = "certificate"
	DetailKey           = "key"
	DetailClientSecret  = "clientSecret"
	DetailToken         = "token"
	DetailTokenCA       = "tokenCA"
	DetailTokenEndpoint = "tokenEndpoint"
	// DetailIdentity: the problem is with getting the credentials of a cloud identity.
	DetailIdentity = "identity"
)

// The values of Problem.Details that name a cause. The operator chooses its message by them.
const (
	// DetailNoSubjectAltName marks a TLSFailed whose certificate names no host at all.
	DetailNoSubjectAltName = "noSubjectAltName"
	// DetailParameterPrefix begins a detail about a refused URI parameter. The parameter's name or
	// position follows it.
	DetailParameterPrefix = "parameter_"
	// DetailCrashes: the problem is with the table relayfleet_crashes.
	DetailCrashes = "crashes"
	// DetailJournal: the problem is with the table relayfleet_journal.
	DetailJournal = "journal"
	// DetailMoved marks a TableMissing whose table exists under another name or in another schema.
	DetailMoved = "moved"
	// DetailMarkLost marks a ColumnsMissing of a served table that has lost its column sentAt.
	DetailMarkLost = "markLost"
	// DetailMarkUnfinished marks a ColumnsMissing whose sentAt still exists under its interim name.
	DetailMarkUnfinished = "markUnfinished"
	// DetailRetention marks a ColumnsMissing, StatusUnmapped or MarkChanged of a table that must not
	// be changed until retention.policy is set.
	DetailRetention = "retention"
	// DetailServed marks a mapping mismatch of a table that relays have served.
	DetailServed = "served"
	// These prefixes begin the details of MarkChanged. A setting and its value follow them, as in
	// "old_sentAt_processed_at".
	DetailOldMarkPrefix, DetailNewMarkPrefix = "old_", "new_"
	// DetailRecordUnmapped marks a ColumnsMissing whose columns are not added, because existing ones
	// may hold their part of the record. DetailCandidatePrefix precedes the name of each of those,
	// and with StatusUnmapped, of each column that may mark published rows.
	DetailRecordUnmapped  = "recordUnmapped"
	DetailCandidatePrefix = "candidate_"
	// DetailDelete: the missing grant is DELETE.
	DetailDelete = "delete"
	// DetailConstraint: a CHECK or a rule refuses a write.
	DetailConstraint = "constraint"
	// DetailClock: the broker refuses the timestamps of records.
	DetailClock = "clock"
	// DetailTwoClusters marks a BrokerFailed whose addresses lead to two Kafka clusters.
	DetailTwoClusters = "twoClusters"
	// DetailDiskFull marks a DatabaseFailed whose cause is a full disk or a used-up quota.
	DetailDiskFull = "diskFull"
	// DetailOpenTransaction marks a PoolingMismatch whose session was left in a transaction.
	DetailOpenTransaction = "openTransaction"
	// DetailUnpinned marks a SubjectUnavailable whose events are binary Avro, and wait for a pinned
	// version.
	DetailUnpinned = "unpinned"
)

// The values of Problem.Details that name the step at which a connection to the database has
// failed, and what was seen there. database_steps.go has their messages.
const (
	DetailDNS             = "dns"
	DetailTCPRefused      = "tcpRefused"
	DetailTCPUnanswered   = "tcpUnanswered"
	DetailHandshake       = "handshake"
	DetailNotPostgreSQL   = "notPostgreSQL"
	DetailNoTLS           = "noTLS"
	DetailUnknownCA       = "unknownCA"
	DetailOtherHost       = "otherHost"
	DetailServerExpired   = "serverExpired"
	DetailNotAccepting    = "notAccepting"
	DetailTurnedAway      = "turnedAway"
	DetailHBA             = "hba"
	DetailHBAWithoutTLS   = "hbaWithoutTLS"
	DetailNoLogin         = "noLogin"
	DetailConnectionLimit = "connectionLimit"
	DetailTooOld          = "tooOld"
)

// RefusedTimestamp explains DetailClock in logs, rows and conditions.
const RefusedTimestamp = "the timestamps of records come from the relay's clock, and are too far from the broker's: " +
	"correct the clock that is wrong, or raise the topic's message.timestamp.before.max.ms or message.timestamp.after.max.ms"

// RetentionChoices follows each request to set retention.policy.
const RetentionChoices = "Keep leaves published rows in the table, and Delete removes them, including columns that are not sent"

// RetentionOfShards says why a fleet that moves to claims by shard must set retention.policy.
const RetentionOfShards = "because claims in rows keep published rows by default, and claims by shard delete them: " + RetentionChoices

// SentSecondsDetail returns the detail of a RetentionMissing whose table keeps its rows for a time.
func SentSecondsDetail(seconds int) string { return fmt.Sprint("sentSeconds_", seconds) }

var sentSecondsDetail = regexp.MustCompile(`^sentSeconds_(\d+)$`)

// RetentionAdvice names the line that the settings have lost, from the details of RetentionMissing.
func RetentionAdvice(details []string) string {
	retention := "{policy: Keep}"
	if at := slices.IndexFunc(details, sentSecondsDetail.MatchString); at >= 0 {
		retention = sentSecondsDetail.ReplaceAllString(details[at], "{policy: Delete, sentSeconds: $1}")
	}
	return "write `retention: " + retention + "` to go on keeping them, " +
		"or `retention: {policy: Delete}` to delete each row as it is published"
}

// HeaderDetail returns the detail that identifies a custom HTTP header's value file, such as
// "header_0" for the first header.
func HeaderDetail(index int) string { return fmt.Sprint("header_", index) }

// MarkChange turns the details of MarkChanged into text such as `, from sentAt "a" to sentAt "b"`.
// It leaves out the settings that stay the same.
func MarkChange(details []string) string {
	describe := func(prefix, otherPrefix string) string {
		var settings []string
		for _, detail := range details {
			if rest, isOwn := strings.CutPrefix(detail, prefix); isOwn && !slices.Contains(details, otherPrefix+rest) {
				setting, value, _ := strings.Cut(rest, "_")
				settings = append(settings, setting+" "+strconv.Quote(value))
			}
		}
		return cmp.Or(strings.Join(settings, ", "), "another mark")
	}
	return ", from " + describe(DetailOldMarkPrefix, DetailNewMarkPrefix) + " to " + describe(DetailNewMarkPrefix, DetailOldMarkPrefix)
}

const schemaPrefix, tablePrefix = "schema_", "table_"

// MovedTableDetails returns the details of a TableMissing whose table has got the given name.
func MovedTableDetails(schema, table string) []string {
	return []string{DetailMoved, schemaPrefix + schema, tablePrefix + table}
}

// MovedTo turns those details into text such as ` to "public.events"`. It is empty if the operator
// has left a name out, as it does for one with special characters.
func MovedTo(details []string) string {
	var names []string
	for _, prefix := range []string{schemaPrefix, tablePrefix} {
		at := slices.IndexFunc(details, func(detail string) bool { return strings.HasPrefix(detail, prefix) })
		if at < 0 {
			return ""
		}
		names = append(names, strings.TrimPrefix(details[at], prefix))
	}
	return " to " + strconv.Quote(strings.Join(names, "."))
}

// A detail is an identifier of at most 63 characters, so a subject's name is escaped and split into
// numbered parts. Four of them keep the report small.
const subjectPartBytes, maxSubjectParts = 54, 4

var (
	escapeSubject   = strings.NewReplacer("_", "_u", "-", "_h", ".", "_p", "$", "_d")
	unescapeSubject = strings.NewReplacer("_u", "_", "_h", "-", "_p", ".", "_d", "$")
)

func subjectPrefix(part int) string { return fmt.Sprint("subject", part, "_") }

// UnpinnedDetails returns the details of a SubjectUnavailable whose subject needs a pinned version.
// It leaves out a name that is too long.
func UnpinnedDetails(subject string) []string {
	details, escaped := []string{DetailUnpinned}, []byte(escapeSubject.Replace(subject))
	if len(escaped) > subjectPartBytes*maxSubjectParts {
		return details
	}
	for i, part := range slices.Collect(slices.Chunk(escaped, subjectPartBytes)) {
		details = append(details, subjectPrefix(i)+string(part))
	}
	return details
}

// UnpinnedSubject returns the subject that those details name, or "".
func UnpinnedSubject(details []string) string {
	var parts []string
	for i := range maxSubjectParts {
		prefix := subjectPrefix(i)
		if at := slices.IndexFunc(details, func(detail string) bool { return strings.HasPrefix(detail, prefix) }); at >= 0 {
			parts = append(parts, strings.TrimPrefix(details[at], prefix))
		}
	}
	return unescapeSubject.Replace(strings.Join(parts, ""))
}

// PinAdvice names the pin to write at path. It suggests no number, because only the user knows it.
func PinAdvice(path, subject string) string {
	return fmt.Sprintf("add {%s: N} to %s, where N is the version that the application writes", subject, path)
}

// MaxSessions bounds the database sessions that one list of details names.
const MaxSessions = 3

// plainRole matches the role names that fit into a detail such as pid_4711_role_admin. A detail is
// an identifier of at most 63 characters.
const plainRole = `[A-Za-z0-9_]{1,37}`

var (
	roleInDetail  = regexp.MustCompile(`^` + plainRole + `$`)
	sessionDetail = regexp.MustCompile(`^(pid|prepared)_(\d{1,10})(?:_role_(` + plainRole + `))?$`)
)

// SessionDetail returns the detail that identifies a database session, such as
// "pid_4711_role_admin". It omits a role name that is too long or has special characters.
func SessionDetail(pid int32, role string) string { return withRole(fmt.Sprint("pid_", pid), role) }

// PreparedDetail is SessionDetail for a prepared transaction, which has a transaction id and no
// session.
func PreparedDetail(id int64, role string) string { return withRole(fmt.Sprint("prepared_", id), role) }

func withRole(detail, role string) string {
	if !roleInDetail.MatchString(role) {
		return detail
	}
	return detail + "_role_" + role
}

// Sessions turns the details that identify database sessions into text, such as "pid 4711 (role
// admin)". It skips all others, so it is safe for untrusted input.
func Sessions(details []string) (sessions []string) {
	for _, detail := range details {
		parts := sessionDetail.FindStringSubmatch(detail)
		if parts == nil || len(sessions) == MaxSessions {
			continue
		}
		text := "pid " + parts[2]
		if parts[1] == "prepared" {
			text = "prepared transaction " + parts[2]
		}
		if parts[3] != "" {
			text += " (role " + parts[3] + ")"
		}
		sessions = append(sessions, text)
	}
	return sessions
}
