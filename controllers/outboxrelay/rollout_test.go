package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

func TestRolloutIsJudgedByTheGenerationsOfTheSameDeployment(t *testing.T) {
	var state relayState
	isDone := func(uid types.UID, generation, observed int64) bool {
		d := &appsv1.Deployment{
			ObjectMeta: metav1.ObjectMeta{UID: uid, Generation: generation},
			Status:     appsv1.DeploymentStatus{ObservedGeneration: observed, Replicas: 2, UpdatedReplicas: 2},
		}
		state.follow(d)
		return isRolledOut(d, state.templateGeneration)
	}
	require.False(t, isDone("first", 7, 6), "the unobserved change may be one of the template")
	require.True(t, isDone("first", 7, 7))
	require.True(t, isDone("first", 8, 7), "scaling is not a rollout")
	require.True(t, isDone("replacement", 1, 1), "a new Deployment counts its generations from 1")
}
