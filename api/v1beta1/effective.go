package v1beta1

import (
	"cmp"
	"strings"

	"k8s.io/utils/ptr"
)

const (
	defaultSchema               = "public"
	defaultLeaseDurationSeconds = 30
	defaultMinReplicas          = 1
	defaultMaxReplicas          = 10
	defaultTargetAgeSeconds     = 30
	defaultCatchUpSeconds       = 300
	defaultUtilizationPercent   = 80
	defaultUpWindowSeconds      = 30
	defaultDownWindowSeconds    = 300
	defaultCooldownSeconds      = 60
)

// EffectiveTable is the table that spec.table or spec.tableRef names.
func (s *OutboxRelaySpec) EffectiveTable() TableReference {
	if s.TableRef != nil {
		return *s.TableRef
	}
	if schema, name, found := strings.Cut(s.Table, "."); found {
		return TableReference{Schema: schema, Name: name}
	}
	return TableReference{Schema: defaultSchema, Name: s.Table}
}

// EffectiveTopic is Topic, or else a template without a column. It is empty if only rows name
// topics.
func (s *OutboxRelaySpec) EffectiveTopic() string {
	if s.Topic == "" && s.TopicFrom != nil && !strings.Contains(s.TopicFrom.Template, "{") {
		return s.TopicFrom.Template
	}
	return s.Topic
}

// EffectiveLeaseDurationSeconds is LeaseDurationSeconds, or its default.
func (s *OutboxRelaySpec) EffectiveLeaseDurationSeconds() int32 {
	return cmp.Or(s.LeaseDurationSeconds, defaultLeaseDurationSeconds)
}

// ByShard says whether relays claim shards instead of rows: the table has no status column.
func (s *OutboxRelaySpec) ByShard() bool {
	return s.Mapping.Preset == PresetQueue || isUnmapped(s.Mapping.Columns.Status)
}

// EffectiveDelivery is Delivery, or its default.
func (s *OutboxRelaySpec) EffectiveDelivery() string { return cmp.Or(s.Delivery, DeliveryAtLeastOnce) }

// EffectiveOrderingMode is Ordering.Mode, or its default.
func (s *OutboxRelaySpec) EffectiveOrderingMode() string {
	if s.ByShard() && !isUnmapped(s.Mapping.Columns.Key) {
		return cmp.Or(s.Ordering.Mode, OrderingKey)
	}
	return cmp.Or(s.Ordering.Mode, OrderingNone)
}

// OrdersTable says whether one relay publishes all events, and one event can block them all.
func (s *OutboxRelaySpec) OrdersTable() bool { return s.Ordering.Mode == OrderingTable }

func isUnmapped(column *Name) bool { return column != nil && *column == "" }

// Effective returns the policy with defaults applied. The maximum is never below the
// minimum.
func (s Scaling) Effective() EffectiveScaling {
	e := EffectiveScaling{
		Mode:                    cmp.Or(s.Mode, ScalingAuto),
		MinReplicas:             cmp.Or(s.MinReplicas, defaultMinReplicas),
		MaxReplicas:             cmp.Or(s.MaxReplicas, defaultMaxReplicas),
		TargetBacklogAgeSeconds: cmp.Or(s.TargetBacklogAgeSeconds, defaultTargetAgeSeconds),
		CatchUpSeconds:          cmp.Or(s.CatchUpSeconds, defaultCatchUpSeconds),
		UtilizationPercent:      cmp.Or(s.UtilizationPercent, defaultUtilizationPercent),
		ScaleUpWindowSeconds:    ptr.Deref(s.ScaleUpWindowSeconds, defaultUpWindowSeconds),
		ScaleDownWindowSeconds:  cmp.Or(s.ScaleDownWindowSeconds, defaultDownWindowSeconds),
		CooldownSeconds:         ptr.Deref(s.CooldownSeconds, defaultCooldownSeconds),
		OnIneffectiveScaleUp:    cmp.Or(s.OnIneffectiveScaleUp, IneffectiveRevert),
	}
	e.MaxReplicas = max(e.MaxReplicas, e.MinReplicas)
	return e
}
