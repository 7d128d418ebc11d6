package outboxrelay

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	applybatchv1 "k8s.io/client-go/applyconfigurations/batch/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

const (
	// A failed Job stays for a quarter of the time since the first failure, within these bounds.
	shortestProvisionDelay, longestProvisionDelay = 10 * time.Second, 90 * time.Second
	// podPatience is the usual time to schedule a pod and pull its image.
	podPatience = 30 * time.Second
	// repairDelay gives the relays time to notice what a Job has made.
	repairDelay = time.Minute
)

// runProvisionJob takes the Job one step further, and sets s.provisioning.
func (r *reconciler) runProvisionJob(ctx context.Context, s *relayScope, inputs string, isRepair bool) error {
	s.provisioning = s.unfinishedProvisioning()
	wanted, err := r.wantedProvisionJob(s, isRepair)
	if err != nil {
		return err
	}
	var job batchv1.Job
	exists, err := r.applier.Find(ctx, provisionKey(s), &job)
	if err != nil {
		return err
	}
	if !exists {
		return r.applier.Apply(ctx, s.relay, wanted, &job)
	}
	if err := r.applier.EnsureOwner(ctx, s.relay, &job); err != nil {
		return err
	}
	if job.Annotations[resources.AnnotationTemplate] != wanted.Annotations[resources.AnnotationTemplate] {
		return r.applier.DeleteJob(ctx, &job) // `schema apply` resumes where it was interrupted.
	}
	return r.followProvisionJob(ctx, s, &job, inputs, isRepair)
}

// wantedProvisionJob leaves Skip out of a repair. The record of that choice may be what is missing, and the Job would then
// give up a backlog.
func (r *reconciler) wantedProvisionJob(s *relayScope, isRepair bool) (*applybatchv1.JobApplyConfiguration, error) {
	relay := s.relay.DeepCopy()
	if table := relay.Spec.Provision.Table; isRepair && table != nil && table.ExistingRows == "Skip" {
		table.ExistingRows = ""
	}
	job := resources.ProvisionJob(relay, r.image.Fleet(relay, s.settings))
	template, err := children.HashOf(job.Spec.Template)
	return job.WithAnnotations(map[string]string{resources.AnnotationTemplate: template}), err
}

func (r *reconciler) followProvisionJob(ctx context.Context, s *relayScope, job *batchv1.Job, inputs string, isRepair bool) error {
	pods, err := r.applier.PodsOf(ctx, job, resources.ProvisionLabels(s.relay))
	if err != nil {
		return err
	}
	exit := provisionExit(job, pods)
	switch {
	case exit == nil && len(pods) == 0:
		return r.findProvisionRefusal(ctx, s, job)
	case exit == nil:
		s.followProvisionPod(&pods[0])
		return nil
	case exit.ExitCode == 0:
		s.provisioning, s.state.provisionFailure = provisioned(inputs), nil
		if !isRepair {
			return nil
		}
		return r.repeatAfter(ctx, s, job, exit.FinishedAt.Add(repairDelay))
	}
	var failure report.ProvisionFailure
	_ = json.Unmarshal([]byte(exit.Message), &failure) // A pod that was killed has no message, and gets the general remedy.
	failure.Details = backlog.ClampDetails(failure.Details)
	remedy := remedies.Provision(&s.relay.Spec, failure)
	message := fmt.Sprintf("Job %q has failed and will be repeated: %s", job.Name, remedy.Message)
	s.recordProvisionFailure(remedy.Reason, message, remedy.Recovery)
	s.provisioning = s.unfinishedProvisioning()
	delay := min(max(s.now.Sub(s.state.provisionFailure.since)/4, shortestProvisionDelay), longestProvisionDelay)
	return r.repeatAfter(ctx, s, job, exit.FinishedAt.Add(delay))
}

// provisionExit is nil while the Job runs. It falls back on the Job's conditions, because a pod can be deleted.
func provisionExit(job *batchv1.Job, pods []corev1.Pod) *corev1.ContainerStateTerminated {
	if len(pods) > 0 {
		if exit := children.ExitOf(&pods[0], resources.ProvisionContainer); exit != nil {
			return exit
		}
	}
	if c := children.JobCondition(job, batchv1.JobComplete); c != nil {
		return &corev1.ContainerStateTerminated{FinishedAt: c.LastTransitionTime}
	}
	if c := children.JobCondition(job, batchv1.JobFailed); c != nil {
		return &corev1.ContainerStateTerminated{ExitCode: 1, FinishedAt: c.LastTransitionTime}
	}
	return nil
}

// followProvisionPod reports a pod that does not start, for which a Job waits for ever.
func (s *relayScope) followProvisionPod(pod *corev1.Pod) {
	switch last := valueOf(s.state.provisionFailure).reason; {
	case pod.Status.Phase == corev1.PodPending && s.now.Sub(pod.CreationTimestamp.Time) > podPatience:
		s.recordProvisionFailure(conditions.ReasonPodPending, fmt.Sprintf("pod %q does not start: see its events", pod.Name), problem.Misconfigured)
	case last == conditions.ReasonPodPending || last == conditions.ReasonPodsRefused:
		s.state.provisionFailure = nil
	}
	s.provisioning = s.unfinishedProvisioning()
}

func (r *reconciler) findProvisionRefusal(ctx context.Context, s *relayScope, job *batchv1.Job) error {
	refusal, err := r.applier.JobRefusal(ctx, job, nil)
	if refusal != "" {
		s.recordProvisionFailure(conditions.ReasonPodsRefused, refusal, problem.Misconfigured)
		s.provisioning = s.unfinishedProvisioning()
	}
	return err
}

// repeatAfter deletes the Job when the time has come. The next reconcile creates another.
func (r *reconciler) repeatAfter(ctx context.Context, s *relayScope, job *batchv1.Job, at time.Time) error {
	if s.now.Before(at) {
		return nil
	}
	return r.applier.DeleteJob(ctx, job)
}

// removeProvisionJob can keep a Job that is complete, for its log. One that a sidecar holds never is.
func (r *reconciler) removeProvisionJob(ctx context.Context, s *relayScope, keepSucceeded bool) error {
	var job batchv1.Job
	if err := r.client.Get(ctx, provisionKey(s), &job); err != nil || !resources.Owns(s.relay, &job) {
		return client.IgnoreNotFound(err)
	}
	if keepSucceeded {
		pods, err := r.applier.PodsOf(ctx, &job, resources.ProvisionLabels(s.relay))
		exit := provisionExit(&job, pods)
		if err != nil || exit == nil || children.JobCondition(&job, batchv1.JobComplete) != nil || s.now.Sub(exit.FinishedAt.Time) < repairDelay {
			return err
		}
	}
	return r.applier.DeleteJob(ctx, &job)
}

func provisionKey(s *relayScope) client.ObjectKey {
	return client.ObjectKey{Namespace: s.relay.Namespace, Name: resources.ProvisionName(s.relay)}
}
