// Package controllers is the operator. It runs a Deployment of relays for each OutboxRelay and a Job for each
// OutboxReplay. It reads no Secret, connects to no database or broker, and never writes a spec.
//
// Start at Reconcile in outboxrelay_controller.go, which lists the steps. Files are grouped by prefix:
//
//	manager       startup, options, cache, probes
//	outboxrelay   the OutboxRelay reconciler; a method setX in it sets condition X
//	outboxreplay  the OutboxReplay reconciler
//	reconcile     parts of both reconcilers: errors, state, events, when to write a status
//	children      applying and adopting the objects that a resource owns
//	conditions    all conditions and their reasons
//	remedies      messages for the problems that relays report
//
// All tests share one API server. Their helpers have the prefix suite; crd and install test the manifests in config.
package controllers
