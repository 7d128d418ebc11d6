package resources

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

var identityCA = &v1beta1.CertificateSource{ConfigMapKeyRef: &v1beta1.KeyReference{Name: "cloud-ca", Key: "ca.crt"}}

// withAzure and withGoogle together set every field of their identities.
func withAzure(r *v1beta1.OutboxRelay) {
	const id = "11111111-2222-3333-4444-555555555555"
	r.Spec.Database.Identity = &v1beta1.Identity{Azure: &v1beta1.AzureIdentity{TenantID: id, ClientID: id, Endpoint: "https://entra.example.com"}}
}

func withGoogle(r *v1beta1.OutboxRelay) {
	r.Spec.Database.Identity = &v1beta1.Identity{Google: &v1beta1.GoogleIdentity{
		ServiceAccount: "relay@shop.iam.gserviceaccount.com", Provider: "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/cluster",
		STSEndpoint: "https://sts.example.com", IAMEndpoint: "https://iam.example.com",
	}, CAFrom: identityCA}
	r.Spec.Kafka.TLS = &v1beta1.KafkaTLS{}
	r.Spec.Kafka.Authentication = &v1beta1.KafkaAuthentication{Type: "OAUTHBEARER", Identity: r.Spec.Database.Identity}
}

func TestGoogleAudienceFollowsFromTheProvider(t *testing.T) {
	t.Parallel()
	require.Equal(t, "shop.svc.id.goog", googleAudience("identitynamespace:shop.svc.id.goog:https://container.googleapis.com/v1/projects/shop/locations/a/clusters/b"))
	const pool = "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/pool/providers/cluster"
	require.Equal(t, "https:"+pool, googleAudience(pool))
}
