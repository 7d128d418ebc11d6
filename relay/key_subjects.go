package relay

import (
	"context"
	"fmt"
	"strings"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
)

// watchKeySubjects warns if keys are sent without a schema although the schema registry has a
// subject for the keys of their topic. The warning joins the findings of the schema check, which
// reach the log and the resource's status.
func (r *Relay) watchKeySubjects(ctx context.Context) {
	// There is nothing to warn of without a registry, if keys have an encoding, or if there are no
	// keys.
	if r.registry == nil || r.settings.Encoding.Key != "" || r.settings.TableMapping().Key == "" {
		return
	}
	if r.settings.Topic != "" {
		r.registry.NoteBareKeys(r.settings.Topic) // The encoders note the topics that rows name.
	}
	for previous := ""; r.WaitForRegistry(ctx) == nil; {
		if subjects := strings.Join(r.registry.FindKeySubjects(ctx), ", "); subjects != previous {
			previous = subjects
			r.keySubjects.Store(&subjects)
			r.requestSchemaCheck()
		}
		if job.Sleep(ctx, checkRegistryEvery) != nil {
			return
		}
	}
}

func (r *Relay) keySubjectFindings() []schema.Finding {
	subjects := r.keySubjects.Load()
	if subjects == nil || *subjects == "" {
		return nil
	}
	return []schema.Finding{{
		Code: problem.KeySubjectUnused, Severity: schema.Warning,
		Message: fmt.Sprintf("keys are sent without a schema, although the schema registry has a subject for them: %.500s", *subjects),
		Advice:  "if consumers expect Avro keys, set encoding.key to Avro, which moves keys to other partitions; otherwise set it to Plain",
	}}
}
