package resources

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Azure and Google exchange a token of the fleet's service account for their own. The operator has
// the kubelet project that token, so the pods need no webhook and no metadata server. The token's
// audience is always the cloud provider, so the token cannot be used against the Kubernetes API.

const (
	identityTokenFile = "identity-token"
	identityCAFile    = "identity-ca.crt"
	azureAudience     = "api://AzureADTokenExchange"
	// identityTokenSeconds is the lifetime of a projected token, and the API server's default. The
	// kubelet replaces the token after 80% of that time.
	identityTokenSeconds = 3600
)

// BindsCloudRole reports whether the spec requests an AWS, Azure or Google identity for its pods. A
// role that an administrator binds outside the spec does not count.
func BindsCloudRole(spec *v1beta1.OutboxRelaySpec) bool {
	login := spec.Kafka.Authentication
	mountsDatabaseToken := identityFiles(spec.Database.Identity) != nil
	mountsKafkaToken := login != nil && identityFiles(login.Identity) != nil
	return spec.ServiceAccount != nil || mountsDatabaseToken || mountsKafkaToken
}

// RemoveIdentityTokens takes the projected tokens out of a pod, and reports whether there were any.
func RemoveIdentityTokens(pod *corev1.PodSpec) (removed bool) {
	for _, volume := range pod.Volumes {
		if files := volume.Projected; files != nil {
			before := len(files.Sources)
			files.Sources = slices.DeleteFunc(files.Sources, func(s corev1.VolumeProjection) bool {
				return s.ServiceAccountToken != nil && s.ServiceAccountToken.Path == identityTokenFile
			})
			removed = removed || len(files.Sources) < before
		}
	}
	return removed
}

// identityFiles returns the token and CA files to mount for Azure or Google. The result is nil for
// AWS, whose webhook mounts the token.
func identityFiles(identity *v1beta1.Identity) []*applycorev1.VolumeProjectionApplyConfiguration {
	files := func(audience string) []*applycorev1.VolumeProjectionApplyConfiguration {
		token := applycorev1.ServiceAccountTokenProjection().
			WithAudience(audience).
			WithExpirationSeconds(identityTokenSeconds).
			WithPath(identityTokenFile)
		return []*applycorev1.VolumeProjectionApplyConfiguration{
			applycorev1.VolumeProjection().WithServiceAccountToken(token),
			certificates(identity.CAFrom, identityCAFile),
		}
	}
	switch {
	case identity == nil:
		return nil
	case identity.Azure != nil:
		return files(azureAudience)
	case identity.Google != nil:
		return files(googleAudience(identity.Google.Provider))
	}
	return nil
}

// googleAudience returns the audience of the token for Google. It is the pool's name for GKE, and
// otherwise the audience that a provider accepts by default.
func googleAudience(provider string) string {
	if poolAndCluster, isGKE := strings.CutPrefix(provider, "identitynamespace:"); isGKE {
		pool, _, _ := strings.Cut(poolAndCluster, ":")
		return pool
	}
	return "https:" + provider
}

func setIdentityFiles(to *settings.Identity, directory string, from *v1beta1.Identity) {
	if from == nil {
		return
	}
	to.CAFile = pathIf(from.CAFrom != nil, directory, identityCAFile)
	if from.Azure != nil {
		to.Azure.TokenFile = directory + "/" + identityTokenFile
	}
	if from.Google != nil {
		to.Google.TokenFile = directory + "/" + identityTokenFile
	}
}
