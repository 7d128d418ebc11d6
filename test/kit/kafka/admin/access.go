package admin

import (
	"fmt"

	"github.com/IBM/sarama"
)

// Allow grants a user operations such as "Write" on one resource of a type such as "topic". It
// needs brokers with an authorizer.
func (c Cluster) Allow(user, resourceType, name string, operations []string) error {
	acls := sarama.ResourceAcls{Resource: sarama.Resource{ResourceName: name, ResourcePatternType: sarama.AclPatternLiteral}}
	if err := acls.ResourceType.UnmarshalText([]byte(resourceType)); err != nil {
		return err
	}
	for _, operation := range operations {
		rule := sarama.Acl{Principal: "User:" + user, Host: "*", PermissionType: sarama.AclPermissionAllow}
		if err := rule.Operation.UnmarshalText([]byte(operation)); err != nil {
			return err
		}
		acls.Acls = append(acls.Acls, &rule)
	}
	if err := c.withAdmin(func(admin sarama.ClusterAdmin) error { return admin.CreateACLs([]*sarama.ResourceAcls{&acls}) }); err != nil {
		return fmt.Errorf("allow %s %s to user %s: %w", resourceType, name, user, err)
	}
	return nil
}

// Forbid denies a user one operation on a topic, or all, and allows it the others. It needs brokers
// with an authorizer.
func (c Cluster) Forbid(user, topic string, operation sarama.AclOperation) error {
	resource := sarama.Resource{ResourceType: sarama.AclResourceTopic, ResourceName: topic, ResourcePatternType: sarama.AclPatternLiteral}
	// Once a topic has an ACL, Kafka denies everything that no ACL allows.
	rules := []*sarama.Acl{
		{Principal: "User:" + user, Host: "*", Operation: sarama.AclOperationAll, PermissionType: sarama.AclPermissionAllow},
		{Principal: "User:" + user, Host: "*", Operation: operation, PermissionType: sarama.AclPermissionDeny},
	}
	err := c.withAdmin(func(admin sarama.ClusterAdmin) error {
		return admin.CreateACLs([]*sarama.ResourceAcls{{Resource: resource, Acls: rules}})
	})
	if err != nil {
		return fmt.Errorf("forbid topic %s to user %s: %w", topic, user, err)
	}
	return nil
}

// AllowAgain deletes all ACLs of a topic.
func (c Cluster) AllowAgain(topic string) error {
	filter := sarama.AclFilter{
		ResourceType: sarama.AclResourceTopic, ResourceName: &topic, ResourcePatternTypeFilter: sarama.AclPatternLiteral,
		Operation: sarama.AclOperationAny, PermissionType: sarama.AclPermissionAny,
	}
	err := c.withAdmin(func(admin sarama.ClusterAdmin) error {
		_, err := admin.DeleteACL(filter, false)
		return err
	})
	if err != nil {
		return fmt.Errorf("allow topic %s again: %w", topic, err)
	}
	return nil
}

// Throttle sets a user's produce quota per broker. 0 removes it.
func (c Cluster) Throttle(user string, bytesPerSecond int) error {
	entity := []sarama.QuotaEntityComponent{{EntityType: sarama.QuotaEntityUser, MatchType: sarama.QuotaMatchExact, Name: user}}
	quota := sarama.ClientQuotasOp{Key: "producer_byte_rate", Value: float64(bytesPerSecond), Remove: bytesPerSecond == 0}
	if err := c.withAdmin(func(admin sarama.ClusterAdmin) error { return admin.AlterClientQuotas(entity, quota, false) }); err != nil {
		return fmt.Errorf("throttle user %s: %w", user, err)
	}
	return nil
}
