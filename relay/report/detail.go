package report

// The values of Health.Details that name a credential.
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

// The values of Health.Details that name a cause. The operator chooses its message by them.
const (
	// DetailNoSubjectAltName marks a TLSFailed whose certificate names no host at all.
	DetailNoSubjectAltName = "noSubjectAltName"
	// DetailParameterPrefix and a name or position make up the detail of a refused URI parameter.
	DetailParameterPrefix = "parameter_"
	// DetailCrashes: the problem is with the table relayfleet_crashes.
	DetailCrashes = "crashes"
	// DetailJournal: the problem is with the table relayfleet_journal.
	DetailJournal = "journal"
	// DetailDelete: the missing grant is DELETE.
	DetailDelete = "delete"
	// DetailConstraint: a CHECK or a rule refuses a write.
	DetailConstraint = "constraint"
)
