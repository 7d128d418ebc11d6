package resources

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// credentialVolume holds the credential files of one dependency. It is mounted in a directory named
// after the volume.
type credentialVolume struct {
	name  string
	files *applycorev1.ProjectedVolumeSourceApplyConfiguration
}

// credentialVolumes returns a volume for each dependency that has credential files.
func credentialVolumes(spec *v1beta1.OutboxRelaySpec) []credentialVolume {
	all := []credentialVolume{{databaseVolume, databaseFiles(spec.Database)}, {kafkaVolume, kafkaFiles(spec.Kafka)}}
	if r := spec.SchemaRegistry; r != nil {
		all = append(all, credentialVolume{registryVolume, httpFiles(r.TLS, r.Authentication, r.Headers)})
	}
	if t := spec.Tracing; t != nil && t.Collector != nil {
		all = append(all, credentialVolume{collectorVolume, httpFiles(t.Collector.TLS, t.Collector.Authentication, t.Collector.Headers)})
	}
	return slices.DeleteFunc(all, func(v credentialVolume) bool { return len(v.files.Sources) == 0 })
}

func volumes(relay *v1beta1.OutboxRelay, fleet Fleet) []*applycorev1.VolumeApplyConfiguration {
	all := []*applycorev1.VolumeApplyConfiguration{
		applycorev1.Volume().WithName(settingsVolume).WithConfigMap(applycorev1.ConfigMapVolumeSource().WithName(fleet.Settings)),
	}
	for _, v := range credentialVolumes(&relay.Spec) {
		all = append(all, applycorev1.Volume().WithName(v.name).WithProjected(v.files))
	}
	return all
}

func mounts(relay *v1beta1.OutboxRelay) []*applycorev1.VolumeMountApplyConfiguration {
	mount := func(name string) *applycorev1.VolumeMountApplyConfiguration {
		return applycorev1.VolumeMount().WithName(name).WithMountPath(mountRoot + name).WithReadOnly(true)
	}
	all := []*applycorev1.VolumeMountApplyConfiguration{mount(settingsVolume)}
	for _, v := range credentialVolumes(&relay.Spec) {
		all = append(all, mount(v.name))
	}
	return all
}

// databaseFiles returns the volume with the database's credentials. It projects only the named
// keys. Sources are optional, so a relay can start and report a missing one. The volume is mounted
// as a directory, because subPath mounts are not updated.
func databaseFiles(database v1beta1.Database) *applycorev1.ProjectedVolumeSourceApplyConfiguration {
	var uri *v1beta1.SecretSource
	if database.Host == "" {
		uri = &database.URIFrom
	}
	return projectedVolume(append(identityFiles(database.Identity),
		secretSourceFile(uri, uriFile),
		secretSourceFile(database.UsernameFrom, usernameFile),
		secretSourceFile(database.PasswordFrom, passwordFile),
		certificates(database.TLS.CAFrom, caFile),
		clientCertificate(database.TLS.ClientCertificateFrom),
	)...)
}

// kafkaFiles returns the volume with the broker's credentials, built as in databaseFiles.
func kafkaFiles(kafka v1beta1.Kafka) *applycorev1.ProjectedVolumeSourceApplyConfiguration {
	var all []*applycorev1.VolumeProjectionApplyConfiguration
	if t := kafka.TLS; t != nil {
		all = append(all, certificates(t.CAFrom, caFile), clientCertificate(t.ClientCertificateFrom))
	}
	if a := kafka.Authentication; a != nil {
		all = append(all,
			secretSourceFile(a.UsernameFrom, usernameFile),
			secretSourceFile(a.PasswordFrom, passwordFile),
			secretSourceFile(a.TokenFrom, tokenFile))
		all = append(all, identityFiles(a.Identity)...)
		if a.OAuth != nil {
			all = append(all, secretSourceFile(&a.OAuth.ClientSecretFrom, clientSecretFile), certificates(a.OAuth.CAFrom, tokenCAFile))
		}
	}
	return projectedVolume(all...)
}

func httpFiles(
	t *v1beta1.HTTPTLS, a *v1beta1.HTTPAuthentication, headers []v1beta1.HTTPHeader,
) *applycorev1.ProjectedVolumeSourceApplyConfiguration {
	var all []*applycorev1.VolumeProjectionApplyConfiguration
	if t != nil {
		all = append(all, certificates(t.CAFrom, caFile), clientCertificate(t.ClientCertificateFrom))
	}
	if a != nil {
		all = append(all,
			secretSourceFile(a.UsernameFrom, usernameFile),
			secretSourceFile(a.PasswordFrom, passwordFile),
			secretSourceFile(a.TokenFrom, tokenFile))
	}
	for _, h := range headers {
		all = append(all, secretSourceFile(h.ValueFrom, headerFile(h)))
	}
	return projectedVolume(all...)
}

func projectedVolume(sources ...*applycorev1.VolumeProjectionApplyConfiguration) *applycorev1.ProjectedVolumeSourceApplyConfiguration {
	volume := applycorev1.ProjectedVolumeSource()
	for _, source := range sources {
		if source != nil {
			volume.WithSources(source)
		}
	}
	return volume
}

func secretSourceFile(source *v1beta1.SecretSource, path string) *applycorev1.VolumeProjectionApplyConfiguration {
	if source == nil {
		return nil
	}
	return secretFile(source.SecretKeyRef, path)
}

func certificates(source *v1beta1.CertificateSource, path string) *applycorev1.VolumeProjectionApplyConfiguration {
	switch {
	case source == nil:
		return nil
	case source.SecretKeyRef != nil:
		return secretFile(*source.SecretKeyRef, path)
	case source.ConfigMapKeyRef != nil:
		return applycorev1.VolumeProjection().WithConfigMap(applycorev1.ConfigMapProjection().
			WithName(source.ConfigMapKeyRef.Name).WithOptional(true).
			WithItems(applycorev1.KeyToPath().WithKey(source.ConfigMapKeyRef.Key).WithPath(path)))
	}
	return nil
}

func clientCertificate(source *v1beta1.ClientCertificateSource) *applycorev1.VolumeProjectionApplyConfiguration {
	if source == nil {
		return nil
	}
	ref := source.SecretRef
	return applycorev1.VolumeProjection().WithSecret(applycorev1.SecretProjection().
		WithName(ref.Name).WithOptional(true).
		WithItems(
			applycorev1.KeyToPath().WithKey(cmp.Or(ref.CertificateKey, corev1.TLSCertKey)).WithPath(certificateFile),
			applycorev1.KeyToPath().WithKey(cmp.Or(ref.PrivateKeyKey, corev1.TLSPrivateKeyKey)).WithPath(privateKeyFile)))
}

func secretFile(ref v1beta1.KeyReference, path string) *applycorev1.VolumeProjectionApplyConfiguration {
	return applycorev1.VolumeProjection().WithSecret(applycorev1.SecretProjection().
		WithName(ref.Name).WithOptional(true).
		WithItems(applycorev1.KeyToPath().WithKey(ref.Key).WithPath(path)))
}
