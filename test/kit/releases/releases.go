// Package releases names the version from which the checks upgrade, and to which they go back.
//
// Before you move Previous on, record its public names by running TestPublicNamesAreKept of package
// cmd with -pin-names on its code. If it stores a format that the next version no longer writes,
// add that format to test/tables/testdata/formats.
package releases

// Previous is a commit, because that version has no tag.
const Previous = "abe7f961"
