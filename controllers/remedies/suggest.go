package remedies

import "strings"

const suggestionIntro = "; this prints the fields that schema suggest proposes for your manifest: "

// SuggestionNote ends a message about a mapping that does not fit, with the command that prints one
// that does. The command is in backticks.
func SuggestionNote(command string) string { return suggestionIntro + command }

// copyFirst is also part of the message of problem.StatusUnmapped.
const copyFirst = "copy the suggested fields first"

// AsksToCopyFirst reports whether a message wants the suggested fields copied before the user
// decides about the existing rows. That is so only for a table that is new to relays.
func AsksToCopyFirst(message string) bool { return strings.Contains(message, copyFirst) }

// OffersSuggestion reports whether a message has a SuggestionNote. The reason does not tell,
// because ColumnsMissing also stands for a lost mark.
func OffersSuggestion(message string) bool { return strings.Contains(message, suggestionIntro) }
