package settings

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strings"
)

// Fleet identifies the fleet that a relay belongs to. Only one fleet may work on a table. Without
// an operator, relays form one fleet if they have the same namespace and name, or if they have
// neither and use the same brokers and topic.
type Fleet struct {
	// Namespace identifies the fleet, together with its name.
	Namespace string `json:"namespace,omitempty"`
	// Name is the fleet's name.
	Name string `json:"name,omitempty"`
	// UID is the UID of the OutboxRelay. Only the operator sets it.
	UID string `json:"uid,omitempty"`
}

// String is namespace/name, or the one of them that is set.
func (f Fleet) String() string { return strings.Trim(f.Namespace+"/"+f.Name, "/") }

// NamespaceVariable is the environment variable in which the operator passes a pod's own namespace.
const NamespaceVariable = "RELAYFLEET_POD_NAMESPACE"

// checkNamespace refuses settings that the operator has written for another namespace than the
// pod's. A pod that is restored there still has the original fleet's UID, so the database would let
// it publish that fleet's events with outdated settings.
func (f Fleet) checkNamespace() error {
	own := os.Getenv(NamespaceVariable)
	if own == "" || f.UID == "" || own == f.Namespace {
		return nil
	}
	return fmt.Errorf("this pod runs in namespace %q with a copy of the settings of fleet %q, and must not work on that fleet's table: "+
		"restore only the OutboxRelay and its Secrets, or wait until the operator replaces the pod", own, f)
}

// Tag identifies the fleet in advisory locks. A recreated resource, or one of the same name in
// another cluster, has a different tag.
func (f Fleet) Tag() uint32 {
	if f.UID != "" {
		return tag("uid", f.UID)
	}
	return tag("name", f.Namespace, f.Name)
}

// FleetTag is the Tag of the fleet that a relay with these settings belongs to.
func (s Settings) FleetTag() uint32 {
	if s.Fleet != (Fleet{}) {
		return s.Fleet.Tag()
	}
	servers := slices.Sorted(slices.Values(s.Kafka.BootstrapServers))
	return tag("destination", append(servers, s.Topic, s.TopicFrom.Column, s.TopicFrom.Template)...)
}

func tag(kind string, parts ...string) uint32 {
	sum := sha256.Sum256([]byte(kind + "\x00" + strings.Join(parts, "\x00")))
	return binary.BigEndian.Uint32(sum[:])
}
