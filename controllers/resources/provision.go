package resources

import (
	"cmp"
	"fmt"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/labels"
	applybatchv1 "k8s.io/client-go/applyconfigurations/batch/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// ProvisionContainer is the name of the provisioning Job's container. It is also its subcommand
	// and the pod's component label.
	ProvisionContainer = "provision"

	ownerVolume    = "owner"
	ownerDirectory = "/etc/relayfleet/owner"
)

// ProvisionName is the name of the Job of spec.provision.
func ProvisionName(relay *v1beta1.OutboxRelay) string { return relay.Name + "-provision" }

// ProvisionLabels are those of the Job's pod, which the Deployment does not select.
func ProvisionLabels(relay *v1beta1.OutboxRelay) labels.Set {
	return labels.Merge(childLabels(relay), labels.Set{labelComponent: ProvisionContainer, LabelResource: string(relay.UID)})
}

// ProvisionInputs returns the spec fields that affect the provisioning Job's work. When one of them
// changes, the Job runs again.
func ProvisionInputs(spec *v1beta1.OutboxRelaySpec) (inputs []any) {
	if spec.Provision.Table != nil {
		inputs = append(inputs, spec.Provision.Table, spec.Database, spec.EffectiveTable(), spec.Mapping, spec.TopicFrom,
			spec.Delivery, spec.Ordering, spec.Priority, spec.Retention, spec.WakeUp)
	}
	if spec.Provision.Table != nil && spec.Destination.IsProtected() {
		inputs = append(inputs, "protected") // The Job may have to create relayfleet_destination.
	}
	if spec.Provision.Topic != nil {
		inputs = append(inputs, spec.Provision.Topic, spec.Kafka.BootstrapServers, spec.Topic)
	}
	if len(inputs) > 0 && spec.ServiceAccount != nil {
		inputs = append(inputs, spec.ServiceAccount)
	}
	return inputs
}

// ProvisionJob returns the Job that creates the table and the topic. It runs once, because the
// operator decides when to try again.
func ProvisionJob(relay *v1beta1.OutboxRelay, fleet Fleet) *applybatchv1.JobApplyConfiguration {
	return applybatchv1.Job(ProvisionName(relay), relay.Namespace).
		WithLabels(withCommonLabels(relay, childLabels(relay))).
		WithAnnotations(commonAnnotations(relay)).
		WithOwnerReferences(ownerReference(relay)).
		WithSpec(applybatchv1.JobSpec().
			WithBackoffLimit(0).
			WithPodReplacementPolicy(batchv1.Failed).
			WithTemplate(podTemplate(relay, ProvisionLabels(relay)).WithSpec(provisionPod(relay, fleet))))
}

func provisionPod(relay *v1beta1.OutboxRelay, fleet Fleet) *applycorev1.PodSpecApplyConfiguration {
	spec := jobPod(relay, fleet, ProvisionContainer)
	spec.Containers[0].Ports = nil
	if table := relay.Spec.Provision.Table; table != nil {
		addTableProvision(spec, table)
	} else if !relay.Spec.Destination.IsProtected() { // With protection, the topic's Job reads the database too.
		removeVolume(spec, databaseVolume)
	}
	if topic := relay.Spec.Provision.Topic; topic != nil {
		spec.Containers[0].WithArgs("--create-topic",
			fmt.Sprint("--partitions=", topic.Partitions),
			fmt.Sprint("--replication-factor=", topic.ReplicationFactor))
	} else {
		removeVolume(spec, kafkaVolume)
	}
	return spec
}

func addTableProvision(spec *applycorev1.PodSpecApplyConfiguration, table *v1beta1.ProvisionTable) {
	// The type is always spelled out, so that it does not depend on the image that spec.image pins.
	c := spec.Containers[0].WithArgs("--create-table", "--payload="+cmp.Or(strings.ToLower(table.Payload), settings.DefaultPayloadType))
	if table.ExistingRows != "" {
		c.WithArgs("--existing-rows=" + strings.ToLower(table.ExistingRows))
	}
	if table.OwnerURIFrom != nil {
		c.WithArgs("--owner-uri-file=" + ownerDirectory + "/" + uriFile)
		c.WithVolumeMounts(applycorev1.VolumeMount().WithName(ownerVolume).WithMountPath(ownerDirectory).WithReadOnly(true))
		files := projectedVolume(secretSourceFile(table.OwnerURIFrom, uriFile))
		spec.WithVolumes(applycorev1.Volume().WithName(ownerVolume).WithProjected(files))
	}
}
