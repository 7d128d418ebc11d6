package relay

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

const reloadCredentialsEvery = 5 * time.Second

// reloadCredentials picks up rotated credentials. If new credentials fail, the old ones stay in
// use, and the report warns that the relay would not survive a restart. Each server has its own
// job, so a slow server does not delay the rotation for the others.
func (r *Relay) reloadCredentials(ctx context.Context) {
	jobs := []job.Job{
		r.followCredentials(report.OfDatabase, pipeline.Database, r.logged("database", r.db.Refresh)),
		r.followCredentials(report.OfBroker, pipeline.Broker, r.logged("broker", r.producers[0].Credentials().Refresh)),
	}
	// The clients of the schema registry and the trace collector log their own failures. Both
	// return the same type of error, so the collector's are also classified as
	// pipeline.SchemaRegistry.
	if r.registry != nil {
		jobs = append(jobs, r.followCredentials(report.OfRegistry, pipeline.SchemaRegistry, r.registry.CheckCredentials))
	}
	if r.exporter != nil {
		jobs = append(jobs, r.followCredentials(report.OfCollector, pipeline.SchemaRegistry, r.exporter.CheckCredentials))
	}
	defer job.Start(ctx, jobs...)()
	<-ctx.Done()
}

func (r *Relay) logged(server string, refresh pipeline.Check) pipeline.Check {
	return func(ctx context.Context) error {
		err := refresh(ctx)
		if err != nil && ctx.Err() == nil {
			job.LogFailure(r.log, "reload credentials of the "+server, err)
		}
		return err
	}
}

func (r *Relay) followCredentials(of report.Credentials, diagnoseAs pipeline.Dependency, refresh pipeline.Check) job.Job {
	return func(ctx context.Context) {
		for last := (problem.Problem{Code: problem.OK}); job.Sleep(ctx, reloadCredentialsEvery) == nil; {
			cause := problem.Problem{Code: problem.OK}
			if err := refresh(ctx); err != nil {
				cause = Diagnose(diagnoseAs, err)
			}
			// Only a changed result is reported. A shutdown or an outage of the token service says
			// nothing about the credentials.
			if ctx.Err() == nil && !isTokenServiceDown(cause) && !cause.Same(last) {
				last = cause
				r.observe(pipeline.CredentialsChecked{Of: of, Cause: cause})
			}
		}
	}
}

// isTokenServiceDown reports whether a token service did not respond. The credentials themselves
// may still be valid.
func isTokenServiceDown(p problem.Problem) bool {
	isAboutTokenService := slices.Contains(p.Details, problem.DetailIdentity) || slices.Contains(p.Details, problem.DetailTokenEndpoint)
	return p.Code == problem.Unreachable && isAboutTokenService
}
