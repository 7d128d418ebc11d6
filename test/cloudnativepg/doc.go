// Package cloudnativepg tests docs/guides/cloudnativepg-strimzi.md and the files that it applies.
// The slow test needs the cluster that the script run in this folder starts.
package cloudnativepg
