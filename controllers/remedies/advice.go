package remedies

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// adviceBySpec has the messages whose advice depends on the spec, for example on the kind of login.
// A function returns "" to fall back on the problem's standard message.
var adviceBySpec = map[problem.Dependency]map[problem.Code]func(spec *v1beta1.OutboxRelaySpec, details []string) string{
	problem.Database: {
		problem.CredentialsMissing:   databaseCredentialsMissing,
		problem.CredentialsInvalid:   databaseCredentialsInvalid,
		problem.TLSTooWeak:           cleartextPasswordWithoutTLS,
		problem.TLSFailed:            databaseTLSFailed,
		problem.AuthenticationFailed: databaseRefusesLogin,
		problem.PoolingMismatch:      shardsNeedSession,
	},
	problem.Schema: {
		problem.ColumnsMissing:   missingColumns,
		problem.ColumnsMistyped:  mistypedSequenceOrFilter,
		problem.PermissionDenied: unreadableSequence,
	},
	problem.Broker: {
		problem.CredentialsMissing:   brokerCredentialsMissing,
		problem.CredentialsInvalid:   brokerCredentialsInvalid,
		problem.AuthenticationFailed: brokerRefusesLogin,
	},
	problem.Registry: {
		problem.SubjectUnavailable: missingPin,
	},
}

func databaseCredentialsMissing(spec *v1beta1.OutboxRelaySpec, details []string) string {
	all := databaseSources(spec)
	if len(all) == 1 && spec.Database.Host == "" {
		details = []string{problem.DetailURI}
	}
	objects, fields := lookupSources(all, details)
	if len(objects) == 0 {
		return uriOrCASource(spec) + " is missing: create it, or correct spec.database"
	}
	return fmt.Sprintf("%s is missing: create it, or correct %s", strings.Join(objects, " and "), strings.Join(fields, " and "))
}

func databaseCredentialsInvalid(spec *v1beta1.OutboxRelaySpec, details []string) string {
	for _, detail := range details {
		if name, ok := strings.CutPrefix(detail, problem.DetailParameterPrefix); ok {
			return "parameter " + name + " of the URI in " + uriSource(spec) + " cannot be used: " + parameterRemedy(spec, name)
		}
	}
	if spec.Database.Host == "" {
		return uriOrCASource(spec) + " cannot be read: " +
			"write a URI as postgresql://user:password@host:port/database, with %40 for an @ in the password, and certificates as PEM"
	}
	objects, _ := lookupSources(databaseSources(spec), details)
	return cmp.Or(strings.Join(objects, " and "), uriOrCASource(spec)) +
		" cannot be read: write username and password as text, and certificates as PEM"
}

// parameterRemedies says what to write instead of a refused URI parameter.
var parameterRemedies = map[string]string{
	"sslrootcert": "provide the certificates in spec.database.tls.caFrom, with mode VerifyCA or VerifyFull",
	"sslcert":     "provide the pair in spec.database.tls.clientCertificateFrom",
	"sslkey":      "provide the pair in spec.database.tls.clientCertificateFrom",
	"gssencmode":  "write gssencmode=disable",
	"pgbouncer":   "set spec.database.pooling to Transaction, or remove the parameter if the pooler is in session mode",
	"password":    "move it to postgresql://user:password@host",
}

// sessionRemedy is the advice for a fleet that claims by shard behind a pooler in transaction mode.
// The usual advice, to set pooling to Transaction, is invalid for such a fleet.
const sessionRemedy = "claims by shard need a session: " +
	"connect directly or through a pooler in session mode, or use a preset with a status column"

func parameterRemedy(spec *v1beta1.OutboxRelaySpec, name string) string {
	if name == "pgbouncer" && spec.ByShard() {
		return "remove it; " + sessionRemedy
	}
	return cmp.Or(parameterRemedies[name], "correct or remove it")
}

func cleartextPasswordWithoutTLS(spec *v1beta1.OutboxRelaySpec, _ []string) string {
	if spec.Database.TLS.Mode != v1beta1.TLSDisable {
		return ""
	}
	return "the database asks for a cleartext password: set spec.database.tls.mode to VerifyFull, or let the database ask for scram-sha-256"
}

func databaseTLSFailed(spec *v1beta1.OutboxRelaySpec, _ []string) string {
	text := "the database's certificate is not accepted, or the server does not offer TLS: check spec.database.tls and " +
		cmp.Or(certificateObject(spec.Database.TLS.CAFrom), "name its CA in spec.database.tls.caFrom")
	mode := spec.Database.TLS.Mode
	usesURI := spec.Database.Host == ""
	isWeakerMode := mode != "" && mode != v1beta1.TLSVerifyFull
	if usesURI && isWeakerMode {
		text += "; a stricter sslmode in the URI overrides mode " + string(mode)
	}
	return text
}

func databaseRefusesLogin(spec *v1beta1.OutboxRelaySpec, _ []string) string {
	switch identity := spec.Database.Identity; {
	case identity == nil:
	case identity.Azure != nil:
		return "the database refuses the Entra token: check that the server allows Entra logins, " +
			"and that the user is the role that was created for the identity in spec.database.identity.azure"
	case identity.Google != nil:
		return "the database refuses the IAM token: check the flag cloudsql.iam_authentication, " +
			"that the user is the service account's address without .gserviceaccount.com, " +
			"and that the service account has roles/cloudsql.instanceUser"
	default:
		return "the database refuses the IAM token: " +
			"check the region in spec.database.identity, that the host is the server's own endpoint, " +
			"that the user has rds_iam, and that the role may rds-db:connect as that user"
	}
	objects, _ := lookupSources(databaseSources(spec), []string{problem.DetailURI, problem.DetailUsername, problem.DetailPassword})
	return "the database refuses user or password: correct them in " + strings.Join(objects, " and ") +
		", or extend the role's VALID UNTIL if the password has expired"
}

func shardsNeedSession(spec *v1beta1.OutboxRelaySpec, _ []string) string {
	if !spec.ByShard() {
		return ""
	}
	return uriSource(spec) + " points to a pooler in transaction mode, but " + sessionRemedy + "; " + problem.PoolingStays
}

// missingColumns has the advice for a fleet whose table a provisioning Job prepares.
func missingColumns(spec *v1beta1.OutboxRelaySpec, details []string) string {
	switch {
	case slices.Contains(details, problem.DetailRecordUnmapped):
		return unmappedRecord(spec, details)
	case spec.Provision.Table != nil:
		return fill("table {table} lacks columns{columns}: "+problem.DroppedColumnAdvice+
			"; otherwise correct spec.mapping for any that your application must fill, because the Job adds only the others", spec, details)
	}
	return ""
}

// unmappedRecord explains why nothing adds a column that the application may fill under another
// name.
func unmappedRecord(spec *v1beta1.OutboxRelaySpec, details []string) string {
	var roles, fields, candidates []string
	camelCase := strings.NewReplacer("_at", "At", "_type", "Type", "_until", "Until")
	for _, detail := range details {
		if name, isCandidate := strings.CutPrefix(detail, problem.DetailCandidatePrefix); isCandidate {
			candidates = append(candidates, name)
		} else if detail != problem.DetailRecordUnmapped {
			roles, fields = append(roles, detail), append(fields, camelCase.Replace(detail))
		}
	}
	return fmt.Sprintf("table %s lacks columns%s, which are not added, because its columns%s may hold their values: "+
		problem.DroppedColumnAdvice+`; otherwise, in spec.mapping.columns, `+
		`set%s to the right column, or to "" if it is optional and there is none. `+
		"You can also add a missing column by hand",
		TableName(spec), columnList(columnNames(spec, roles)), columnList(candidates), columnList(fields))
}

func mistypedSequenceOrFilter(spec *v1beta1.OutboxRelaySpec, details []string) string {
	switch {
	case IsAboutSequence(spec, details) && spec.EffectiveOrderingMode() == v1beta1.OrderingNone:
		return "claims by shard need a NOT NULL integer column in table " + TableName(spec) +
			" that increases with every insert: relayfleet schema check says what to change"
	case IsAboutSequence(spec, details):
		return "ordering by " + strings.ToLower(spec.EffectiveOrderingMode()) +
			" needs a NOT NULL integer column in table " + TableName(spec) +
			" that is filled by one ascending sequence with CACHE 1 and NO CYCLE: relayfleet schema check says what to change"
	case slices.Equal(details, []string{"filter"}):
		return "the column that spec.mapping.filter names in table " + TableName(spec) +
			" has an unsupported type, or cannot hold one of the filter's values: relayfleet schema check says which"
	}
	return ""
}

func unreadableSequence(spec *v1beta1.OutboxRelaySpec, details []string) string {
	if !IsAboutSequence(spec, details) {
		return ""
	}
	return "the database user is not allowed to read the sequence of the ordering column of table " + TableName(spec) +
		": grant SELECT on it"
}

// IsAboutSequence reports whether the details name the column that orders the events of a key or
// shard.
func IsAboutSequence(spec *v1beta1.OutboxRelaySpec, details []string) bool {
	needsSequence := spec.ByShard() || spec.Ordering.Mode == v1beta1.OrderingKey
	return needsSequence && slices.Equal(withoutServed(details), []string{"sequence"})
}

func brokerCredentialsMissing(spec *v1beta1.OutboxRelaySpec, details []string) string {
	objects, fields := lookupSources(brokerSources(spec), details)
	if len(objects) == 0 {
		return "the broker's credentials are missing: create the objects that spec.kafka names"
	}
	return fmt.Sprintf("%s is missing: create it, or correct %s", strings.Join(objects, " and "), strings.Join(fields, " and "))
}

func brokerCredentialsInvalid(spec *v1beta1.OutboxRelaySpec, details []string) string {
	objects, _ := lookupSources(brokerSources(spec), details)
	if len(objects) == 0 {
		return "the broker's credentials cannot be read: correct the objects that spec.kafka names"
	}
	if slices.Contains(details, problem.DetailToken) {
		return objects[0] + ` holds no bearer token: write the token alone, without "Bearer", quotes or JSON`
	}
	return strings.Join(objects, " and ") + " cannot be read: certificates and keys are PEM and belong together, passwords are text"
}

func brokerRefusesLogin(spec *v1beta1.OutboxRelaySpec, details []string) string {
	if objects, _ := lookupSources(brokerSources(spec), details); len(objects) > 0 {
		return "the token endpoint refuses the client: correct " + strings.Join(objects, " and ")
	}
	if slices.Contains(details, problem.DetailTokenEndpoint) {
		return "the token endpoint does not give out a token: check spec.kafka.authentication.oauth"
	}
	if spec.Kafka.Authentication == nil {
		return "the broker refuses the connection's user: let " + brokerList(spec) + " allow it, or write spec.kafka.authentication"
	}
	if identity := spec.Kafka.Authentication.Identity; identity != nil && identity.Google != nil {
		return brokerList(spec) + " refuses the IAM token: " +
			"check that the service account in spec.kafka.authentication.identity.google has roles/managedkafka.client"
	} else if identity != nil {
		return brokerList(spec) + " refuses the IAM token: " +
			"check the region in spec.kafka.authentication.identity, and that the role may kafka-cluster:Connect"
	}
	if token, ok := brokerSources(spec)[problem.DetailToken]; ok {
		return brokerList(spec) + " refuses the token in " + token.object + ": check that it is renewed before it expires, " +
			"and its permissions"
	}
	return brokerList(spec) + " refuses user or password: correct the objects that spec.kafka.authentication names"
}

func missingPin(_ *v1beta1.OutboxRelaySpec, details []string) string {
	if !slices.Contains(details, problem.DetailUnpinned) {
		return ""
	}
	return "some events wait, because their subject has several versions, and binary Avro does not say which one wrote it: " +
		problem.PinAdvice("spec.schemaRegistry.versions", cmp.Or(problem.UnpinnedSubject(details), "SUBJECT")) +
		"; the relays' logs name every such subject"
}
