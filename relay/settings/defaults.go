package settings

const (
	defaultLeaseSeconds      = 30
	defaultBatchSize         = 500
	defaultMaxAttempts       = 10
	defaultBackoffSeconds    = 5
	defaultMaxBackoffSeconds = 300
	defaultMaxAgeSeconds     = 86400
	defaultClaimLeases       = 4
	defaultMaxBytesInFlight  = 32 << 20
	defaultOldestPercent     = 10
	defaultSentSeconds       = 7 * 86400
	// defaultShardBatchSize is the default batch size with claims by shard. It gives about 17 %
	// more throughput than 500, and 2000 gains nothing further.
	defaultShardBatchSize = 1000
)

// withDefaults fills in unset values. It keeps invalid ones for validate to report.
func (s Settings) withDefaults() Settings {
	setDefault(&s.Mapping.Preset, PresetQueue)
	setDefault(&s.Destination.Protect, new(true))
	if topic, columns, _ := splitTemplate(s.TopicFrom.Template); len(columns) == 0 {
		// A template without columns names one topic, so make that the fleet's topic. Relays then
		// check and create it, and wait for it without using up attempts.
		setDefault(&s.Topic, topic)
	}
	setDefault(&s.LeaseDurationSeconds, defaultLeaseSeconds)
	setDefault(&s.MaxClaimSeconds, min(defaultClaimLeases*max(s.LeaseDurationSeconds, 0), maxClaimSeconds))
	setDefault(&s.MaxBytesInFlight, defaultMaxBytesInFlight)
	s.Database, s.Kafka = s.Database.WithDefaults(), s.Kafka.WithDefaults()
	if s.Mapping.ByShard() {
		setDefault(&s.BatchSize, defaultShardBatchSize)
		if s.Retention.Policy == "" {
			s.Retention.Policy, s.Retention.deletesByDefault = RetentionDelete, true
		}
	}
	setDefault(&s.BatchSize, defaultBatchSize)
	setDefault(&s.Delivery, AtLeastOnce)
	setDefault(&s.Ordering.Mode, s.defaultOrder())
	if s.Ordering.IsOn() {
		setDefault(&s.Ordering.OnFailed, Halt)
	}
	if s.Priority.Enabled {
		setDefault(&s.Priority.OldestPercent, defaultOldestPercent)
	}
	setDefault(&s.Retention.Policy, RetentionKeep)
	if s.Retention.Policy == RetentionDelete && !s.Mapping.ByShard() {
		setDefault(&s.Retention.SentSeconds, defaultSentSeconds)
	}
	if s.SchemaRegistry != nil {
		s.SchemaRegistry = new(*s.SchemaRegistry)
		setDefault(&s.SchemaRegistry.SubjectStrategy, SubjectByTopic)
		setDefault(&s.SchemaRegistry.AvroInput, AvroFromJSON)
	}
	setDefault(&s.WakeUp.Mode, WakeUpAuto)
	setDefault(&s.Retry.MaxAttempts, defaultMaxAttempts)
	setDefault(&s.Retry.BackoffSeconds, defaultBackoffSeconds)
	setDefault(&s.Retry.MaxBackoffSeconds, max(defaultMaxBackoffSeconds, s.Retry.BackoffSeconds))
	if s.Retry.MaxAgeSeconds == nil {
		s.Retry.MaxAgeSeconds = new(defaultMaxAgeSeconds)
	}
	return s
}

// defaultOrder is empty where the user has to choose. With claims in rows, None would reorder a
// key's events, and Key would let a scheduled event hold up its key.
func (s Settings) defaultOrder() OrderingMode {
	switch {
	case s.TableMapping().Key == "" || s.Priority.Enabled:
		return OrderNone
	case s.Mapping.ByShard():
		return OrderKey
	default:
		return ""
	}
}

// WithDefaults fills in unset values.
func (d Database) WithDefaults() Database {
	if !d.URLDecidesTLS() {
		setDefault(&d.TLS.Mode, TLSVerifyFull)
	}
	setDefault(&d.Pooling, PoolingSession)
	return d
}

// WithDefaults fills in unset values.
func (k Kafka) WithDefaults() Kafka {
	if k.TLS != nil {
		k.TLS = new(*k.TLS)
		setDefault(&k.TLS.Mode, TLSVerifyFull)
	}
	setDefault(&k.Compression, CompressionNone)
	setDefault(&k.Partitioner, Murmur2)
	return k
}

func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}
