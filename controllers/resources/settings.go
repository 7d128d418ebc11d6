package resources

import (
	"encoding/json"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// SettingsKey is the file in the ConfigMap.
	SettingsKey = "settings.yaml"

	mountRoot         = "/etc/relayfleet/"
	settingsDirectory = mountRoot + settingsVolume
	databaseDirectory = mountRoot + databaseVolume
	kafkaDirectory    = mountRoot + kafkaVolume
	uriFile           = "uri"
	caFile            = "ca.crt"
	certificateFile   = "tls.crt"
	privateKeyFile    = "tls.key"
	usernameFile      = "username"
	passwordFile      = "password"
	tokenFile         = "token"
	clientSecretFile  = "client-secret"
	tokenCAFile       = "token-ca.crt" //nolint:gosec // A name of a file.
)

// Settings is the relays' configuration file: name and content of a ConfigMap.
type Settings struct {
	// Name ends in Hash, the hash of Content.
	Name    string
	Hash    string
	Content []byte
}

// RenderSettings renders and validates the relays' settings file. It contains only values that the
// user set, because the relay applies the defaults.
func RenderSettings(relay *v1beta1.OutboxRelay) (Settings, error) {
	s, err := settingsOf(relay)
	if err != nil {
		return Settings{}, err
	}
	content, err := settings.Render(s)
	if err != nil {
		return Settings{}, err
	}
	if _, err := settings.Parse(content); err != nil {
		return Settings{}, err
	}
	hash := settings.Hash(content)
	return Settings{Name: Name(relay) + "-" + hash, Hash: hash, Content: content}, nil
}

// SettingsOf returns the name and hash of a Deployment's settings, without the content.
func SettingsOf(deployment *appsv1.Deployment) Settings {
	for _, volume := range deployment.Spec.Template.Spec.Volumes {
		if volume.Name == settingsVolume && volume.ConfigMap != nil {
			name := volume.ConfigMap.Name
			return Settings{Name: name, Hash: name[strings.LastIndexByte(name, '-')+1:]}
		}
	}
	return Settings{}
}

// ConfigMap holds the settings. It is immutable and named by content hash, so a pod that starts
// late still gets the settings of its template.
func ConfigMap(relay *v1beta1.OutboxRelay, s Settings) *applycorev1.ConfigMapApplyConfiguration {
	return applycorev1.ConfigMap(s.Name, relay.Namespace).
		WithLabels(withCommonLabels(relay, childLabels(relay))).
		WithAnnotations(commonAnnotations(relay)).
		WithOwnerReferences(ownerReference(relay)).
		WithImmutable(true).
		WithData(map[string]string{SettingsKey: string(s.Content)})
}

// settingsOf converts the spec into relay settings. It copies every field whose JSON path is the
// same in the spec and in the settings file. Only the table's name and the references to Secrets
// and ConfigMaps differ.
func settingsOf(relay *v1beta1.OutboxRelay) (s settings.Settings, err error) {
	spec := relay.Spec
	spec.Table = ""                   // It is a string in the spec, but an object in the settings.
	spec.Pod = v1beta1.PodOverrides{} // It is large and holds no settings.
	data, err := json.Marshal(spec)
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	if err != nil {
		return s, fmt.Errorf("convert the spec: %w", err)
	}
	s.Fleet = settings.Fleet{Namespace: relay.Namespace, Name: relay.Name, UID: string(relay.UID)}
	s.Table = settings.Table(relay.Spec.EffectiveTable())
	// These defaults are left out, so that writing one into the spec does not replace the relays.
	if s.WakeUp.Mode == settings.WakeUpAuto {
		s.WakeUp.Mode = ""
	}
	if s.Delivery == settings.AtLeastOnce {
		s.Delivery = ""
	}
	if s.Kafka.Partitioner == settings.Murmur2 {
		s.Kafka.Partitioner = ""
	}
	setDatabaseFiles(&s.Database, spec.Database)
	setKafkaFiles(&s.Kafka, spec.Kafka)
	if from, to := spec.SchemaRegistry, s.SchemaRegistry; from != nil {
		setHTTPFiles(mountRoot+registryVolume, to.TLS, to.Authentication, from.TLS, from.Authentication)
		setHeaderFiles(mountRoot+registryVolume, to.Headers, from.Headers)
	}
	if spec.Tracing != nil && spec.Tracing.Collector != nil {
		from, to := spec.Tracing.Collector, s.Tracing.Collector
		setHTTPFiles(mountRoot+collectorVolume, to.TLS, to.Authentication, from.TLS, from.Authentication)
		setHeaderFiles(mountRoot+collectorVolume, to.Headers, from.Headers)
	}
	return s, nil
}

// RequiredSubjects returns the schema registry subjects without which the relays do not start.
func RequiredSubjects(spec *v1beta1.OutboxRelaySpec) []string {
	s, err := settingsOf(&v1beta1.OutboxRelay{Spec: *spec})
	if err != nil || s.SchemaRegistry == nil {
		return nil
	}
	return s.SchemaRegistry.RequiredSubjects(spec.EffectiveTopic(), s.Encoding)
}

// LacksPin reports whether already encoded Avro payloads would wait once their subject has a second
// version, because the spec pins none for it.
func LacksPin(spec *v1beta1.OutboxRelaySpec) bool {
	s, err := settingsOf(&v1beta1.OutboxRelay{Spec: *spec})
	return err == nil && s.SchemaRegistry != nil && s.SchemaRegistry.LacksPin(spec.EffectiveTopic())
}

func headerFile(h v1beta1.HTTPHeader) string { return "header-" + h.Name }

func setHeaderFiles(directory string, to []settings.HTTPHeader, from []v1beta1.HTTPHeader) {
	for i, h := range from {
		to[i].ValueFile = pathIf(h.ValueFrom != nil, directory, headerFile(h))
	}
}

func setHTTPFiles(
	directory string, t *settings.HTTPTLS, a *settings.HTTPAuthentication, tls *v1beta1.HTTPTLS, login *v1beta1.HTTPAuthentication,
) {
	if tls != nil {
		var files settings.TLS
		setTLSFiles(&files, directory, tls.CAFrom, tls.ClientCertificateFrom)
		t.CAFile, t.CertificateFile, t.PrivateKeyFile = files.CAFile, files.CertificateFile, files.PrivateKeyFile
	}
	if login != nil {
		a.UsernameFile = pathIf(login.UsernameFrom != nil, directory, usernameFile)
		a.PasswordFile = pathIf(login.PasswordFrom != nil, directory, passwordFile)
		a.TokenFile = pathIf(login.TokenFrom != nil, directory, tokenFile)
	}
}

func setDatabaseFiles(d *settings.Database, spec v1beta1.Database) {
	d.URIFile = pathIf(spec.Host == "", databaseDirectory, uriFile)
	d.UsernameFile = pathIf(spec.UsernameFrom != nil, databaseDirectory, usernameFile)
	d.PasswordFile = pathIf(spec.PasswordFrom != nil, databaseDirectory, passwordFile)
	setIdentityFiles(d.Identity, databaseDirectory, spec.Identity)
	setTLSFiles(&d.TLS, databaseDirectory, spec.TLS.CAFrom, spec.TLS.ClientCertificateFrom)
}

func setKafkaFiles(k *settings.Kafka, spec v1beta1.Kafka) {
	if spec.TLS != nil {
		setTLSFiles(k.TLS, kafkaDirectory, spec.TLS.CAFrom, spec.TLS.ClientCertificateFrom)
	}
	from, to := spec.Authentication, k.Authentication
	if from == nil {
		return
	}
	to.UsernameFile = pathIf(from.UsernameFrom != nil, kafkaDirectory, usernameFile)
	to.PasswordFile = pathIf(from.PasswordFrom != nil, kafkaDirectory, passwordFile)
	to.TokenFile = pathIf(from.TokenFrom != nil, kafkaDirectory, tokenFile)
	setIdentityFiles(to.Identity, kafkaDirectory, from.Identity)
	if from.OAuth != nil {
		to.OAuth.ClientSecretFile = kafkaDirectory + "/" + clientSecretFile
		to.OAuth.CAFile = pathIf(from.OAuth.CAFrom != nil, kafkaDirectory, tokenCAFile)
	}
}

func setTLSFiles(t *settings.TLS, directory string, ca *v1beta1.CertificateSource, client *v1beta1.ClientCertificateSource) {
	t.CAFile = pathIf(ca != nil, directory, caFile)
	t.CertificateFile = pathIf(client != nil, directory, certificateFile)
	t.PrivateKeyFile = pathIf(client != nil, directory, privateKeyFile)
}

func pathIf(mounted bool, directory, file string) string {
	if !mounted {
		return ""
	}
	return directory + "/" + file
}
