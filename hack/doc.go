// Package hack has the tests of the scripts in this folder.
package hack
