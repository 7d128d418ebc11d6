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

// reloadCredentials follows rotations. If new credentials fail, the old ones stay in use, and the
// report warns that the relay would not survive a restart. A slow server delays no other's rotation.
func (r *Relay) reloadCredentials(ctx context.Context) {
	jobs := []job.Job{
		r.followCredentials(report.OfDatabase, pipeline.Database, r.logged("database", r.db.Refresh)),
		r.followCredentials(report.OfBroker, pipeline.Broker, r.logged("broker", r.producers[0].Credentials().Refresh)),
	}
	// The HTTP clients log their own failures, and word them as the registry's problems are worded.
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
			if ctx.Err() == nil && !isLateRenewal(cause) && !cause.Same(last) {
				last = cause
				r.observe(pipeline.CredentialsChecked{Of: of, Cause: cause})
			}
		}
	}
}

// isLateRenewal is true if a token service has not answered, which says nothing of the credentials.
func isLateRenewal(p problem.Problem) bool {
	return p.Code == problem.Unreachable && (slices.Contains(p.Details, problem.DetailIdentity) || slices.Contains(p.Details, problem.DetailTokenEndpoint))
}
