// Package prometheus has the tests of what config/addons gives to Prometheus and
// Grafana, with Prometheus' own parser and promtool. It is a module of its own,
// because of what those bring along.
package prometheus
