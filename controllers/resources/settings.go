package resources

import (
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// SettingsKey is the file in the ConfigMap.
	SettingsKey = "settings.yaml"

	settingsDirectory = "/etc/relayfleet/settings"
	databaseDirectory = "/etc/relayfleet/database"
	kafkaDirectory    = "/etc/relayfleet/kafka"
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

// RenderSettings renders and validates the relays' settings file. It contains only values that the user set,
// because the relay applies the defaults.
func RenderSettings(relay *v1alpha1.OutboxRelay) (Settings, error) {
	content, err := settings.Render(settingsOf(relay))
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

// ConfigMap holds the settings. It is immutable and named by content hash, so a pod that starts late still gets
// the settings of its template.
func ConfigMap(relay *v1alpha1.OutboxRelay, s Settings) *applycorev1.ConfigMapApplyConfiguration {
	return applycorev1.ConfigMap(s.Name, relay.Namespace).
		WithLabels(childLabels(relay)).
		WithOwnerReferences(ownerReference(relay)).
		WithImmutable(true).
		WithData(map[string]string{SettingsKey: string(s.Content)})
}

func settingsOf(relay *v1alpha1.OutboxRelay) settings.Settings {
	spec := &relay.Spec
	table := spec.EffectiveTable()
	s := settings.Settings{
		Fleet:                settings.Fleet{Namespace: relay.Namespace, Name: relay.Name, UID: string(relay.UID)},
		Table:                settings.Table{Schema: table.Schema, Name: table.Name},
		Topic:                spec.Topic,
		LeaseDurationSeconds: int(spec.LeaseDurationSeconds),
		BatchSize:            int(spec.BatchSize),
		MaxClaimSeconds:      int(spec.MaxClaimSeconds),
		MaxBytesInFlight:     spec.MaxBytesInFlight,
		Database:             databaseOf(spec.Database),
		Kafka:                kafkaOf(spec.Kafka),
		Mapping:              mappingOf(spec.Mapping),
		Ordering: settings.Ordering{
			Mode: settings.OrderingMode(spec.Ordering.Mode), OnFailed: settings.OnFailed(spec.Ordering.OnFailed),
		},
		Priority: settings.Priority{Enabled: spec.Priority.Enabled, OldestPercent: int(spec.Priority.OldestPercent)},
		Retry:    retryOf(spec.Retry),
		Retention: settings.Retention{
			Policy: settings.RetentionPolicy(spec.Retention.Policy), SentSeconds: int(spec.Retention.SentSeconds),
			Statuses: spec.Retention.Statuses,
		},
		WakeUp: settings.WakeUp{Mode: settings.WakeUpMode(spec.WakeUp.Mode), Channel: spec.WakeUp.Channel},
	}
	if from := spec.TopicFrom; from != nil {
		s.TopicFrom = settings.TopicFrom{Column: from.Column, Template: from.Template}
	}
	return s
}

func databaseOf(database v1alpha1.Database) settings.Database {
	d := settings.Database{
		TLS: tlsOf(databaseDirectory, settings.TLSMode(database.TLS.Mode), database.TLS.CAFrom,
			database.TLS.ClientCertificateFrom),
		Pooling: settings.Pooling(database.Pooling),
	}
	if database.Host == "" {
		d.URIFile = databaseDirectory + "/" + uriFile
		return d
	}
	d.Host, d.Port, d.Name = database.Host, int(database.Port), database.Name
	d.UsernameFile, d.PasswordFile = databaseDirectory+"/"+usernameFile, databaseDirectory+"/"+passwordFile
	return d
}

func tlsOf(
	directory string, mode settings.TLSMode, ca *v1alpha1.CertificateSource, client *v1alpha1.ClientCertificateSource,
) settings.TLS {
	t := settings.TLS{Mode: mode}
	if ca != nil {
		t.CAFile = directory + "/" + caFile
	}
	if client != nil {
		t.CertificateFile, t.PrivateKeyFile = directory+"/"+certificateFile, directory+"/"+privateKeyFile
	}
	return t
}

func kafkaOf(kafka v1alpha1.Kafka) settings.Kafka {
	k := settings.Kafka{BootstrapServers: kafka.BootstrapServers, Compression: settings.Compression(kafka.Compression)}
	if t := kafka.TLS; t != nil {
		k.TLS = new(tlsOf(kafkaDirectory, settings.TLSMode(t.Mode), t.CAFrom, t.ClientCertificateFrom))
	}
	if a := kafka.Authentication; a != nil {
		k.Authentication = authenticationOf(a)
	}
	return k
}

func authenticationOf(a *v1alpha1.KafkaAuthentication) *settings.Authentication {
	auth := &settings.Authentication{Type: settings.Mechanism(a.Type), Username: a.Username}
	if a.Extensions != nil {
		auth.Extensions = stringMap(*a.Extensions)
	}
	if a.TokenFrom != nil {
		auth.TokenFile = kafkaDirectory + "/" + tokenFile
	}
	if a.UsernameFrom != nil {
		auth.UsernameFile = kafkaDirectory + "/" + usernameFile
	}
	if a.PasswordFrom != nil {
		auth.PasswordFile = kafkaDirectory + "/" + passwordFile
	}
	if o := a.OAuth; o != nil {
		auth.OAuth = &settings.OAuth{
			TokenEndpoint: o.TokenEndpoint, ClientID: o.ClientID, ClientSecretFile: kafkaDirectory + "/" + clientSecretFile,
			Scope: o.Scope, Audience: o.Audience,
		}
		if o.CAFrom != nil {
			auth.OAuth.CAFile = kafkaDirectory + "/" + tokenCAFile
		}
	}
	return auth
}

func mappingOf(m v1alpha1.Mapping) settings.Mapping {
	mapping := settings.Mapping{
		Preset: settings.Preset(m.Preset), Columns: settings.Columns(m.Columns), Statuses: settings.Statuses(m.Statuses),
	}
	for _, h := range m.Headers {
		mapping.Headers = append(mapping.Headers, settings.HeaderColumn{Name: h.Name, Column: h.Column})
	}
	return mapping
}

func retryOf(retry v1alpha1.Retry) settings.Retry {
	r := settings.Retry{
		MaxAttempts:       int(retry.MaxAttempts),
		BackoffSeconds:    int(retry.BackoffSeconds),
		MaxBackoffSeconds: int(retry.MaxBackoffSeconds),
	}
	if retry.MaxAgeSeconds != nil {
		r.MaxAgeSeconds = new(int(*retry.MaxAgeSeconds))
	}
	return r
}
