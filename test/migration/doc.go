// Package migration follows the migration guides under load, with the pages' own code blocks.
package migration
