package stack

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/hack/service"
)

func (s *Stack) compile(ctx context.Context) error {
	s.Binary = s.files.Path("relayfleet")
	tags, usual := "", 2*time.Minute
	if !s.HasCluster() {
		tags, usual = "nomanager", 20*time.Second
	}
	return s.steps.Do("compile relayfleet", usual, func() error {
		env := append(os.Environ(), "CGO_ENABLED=0", "GOGC=off", "GOMEMLIMIT=1GiB") // As compile in hack/lib.sh.
		return service.Run(ctx, nil, Root(), env, "go", "build", "-buildvcs=false", "-tags="+tags, "-ldflags=-s -w", "-o", s.Binary, ".")
	})
}

// loadOperatorImage names the image by its binary's hash, so that an unchanged source rolls nothing.
func (s *Stack) loadOperatorImage(ctx context.Context) error {
	data, err := os.ReadFile(s.Binary)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(data)
	s.Image = fmt.Sprintf("localhost/relayfleet:%x", sum[:6])
	return s.loadImage(ctx, s.Image, s.files.Path("relayfleet.tar"))
}

// NextVersion loads the operator's image under a second tag, to simulate an upgrade. CLUSTER=existing does not support it.
func (s *Stack) NextVersion(ctx context.Context) (image string, err error) {
	image = s.Image + "-next"
	return image, s.loadImage(ctx, image, s.files.Path("next.tar"))
}

func (s *Stack) loadImage(ctx context.Context, image, archive string) error {
	return s.steps.Do("build and load the image", 3*time.Second, func() error {
		build := filepath.Join(Root(), "hack", "image", "build")
		if err := service.Run(ctx, nil, Root(), nil, build, "--archive", archive, "--image", image, "--binary", s.Binary); err != nil {
			return err
		}
		_, err := Cluster(ctx, s.steps.Out, "load", archive)
		return err
	})
}

// install applies the operator with this image and waits until it is ready.
func (s *Stack) install(ctx context.Context) error {
	return s.steps.Do("install the operator", 8*time.Second, func() error {
		manifests, err := s.Kubectl.Run(ctx, "kustomize", filepath.Join(Root(), "hack", "demo", "operator"))
		if err != nil {
			return err
		}
		if err := s.Kubectl.Apply(ctx, strings.ReplaceAll(manifests, "relayfleet:dev", s.Image)); err != nil {
			return err
		}
		_, err = s.Kubectl.Run(ctx, "rollout", "status", "deployment/relayfleet-manager", "-n", "relayfleet-system", "--timeout=180s")
		return err
	})
}
