package wire

import "regexp"

// NoTopic is a name that no topic can have.
const NoTopic = "."

// legalName is Kafka's rule for topic names. Other names can have any length and are never sent to
// a broker.
var legalName = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

// maxNameBytes is Kafka's limit for a topic name. legalName does not check it, because Go compiles
// a repetition such as {1,249} into that many copies of the pattern.
const maxNameBytes = 249

// IsLegalName reports whether Kafka allows a topic of that name.
func IsLegalName(topic string) bool {
	isReserved := topic == "." || topic == ".."
	return len(topic) <= maxNameBytes && legalName.MatchString(topic) && !isReserved
}
