# A bare `make` lists the targets. As root on a Debian-like system, targets announce and install missing packages.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

# The image is static; compiling everything alike compiles it once.
export CGO_ENABLED := 0
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo v0.0.0-dev)

.PHONY: help
help: ## List the targets
	@sed -n 's/^\([a-z0-9-]*\):[^#]*## \(.*\)/\1|\2/p' $(MAKEFILE_LIST) | awk -F'|' '{printf "  make %-14s %s\n", $$1, $$2}'

##@ Try it

.PHONY: demo
demo: ## Run the demo on a real PostgreSQL, Kafka and (with root or Docker) Kubernetes; `make cluster-down` ends it
	@hack/demo/run

.PHONY: cluster
cluster: ## Start a real single-node Kubernetes (CLUSTER=node, kind or existing)
	@hack/cluster/cluster up

.PHONY: cluster-down
cluster-down: ## Stop the cluster, the demo's database and its broker; only the cache stays
	@hack/demo/run down

##@ Build

.PHONY: build
build: ## Build bin/relayfleet
	go build -ldflags "-s -w -X github.com/relayfleet/relayfleet/cmd.version=$(VERSION)" -o bin/relayfleet .

.PHONY: image
image: ## Build the image into dist/relayfleet.tar, without a registry
	hack/image/build --archive dist/relayfleet.tar

.PHONY: docs
docs: ## Build the manual into dist/site; fails on a broken link
	@hack/docs/build

.PHONY: generated
generated: ## Generate deep copies, apply configurations, CRDs, roles, the list of licences and the benchmark's figures again
	hack/generate.sh

.PHONY: install
install: ## Install a development build in the current cluster: IMAGE=registry.example.com/relayfleet:dev
	@manifests=$$(hack/manifests config/install "$$IMAGE") && $${KUBECTL:-kubectl} apply --server-side -f - <<<"$$manifests"

.PHONY: release
release: ## Build, sign and publish a release: VERSION=v0.1.0; see docs/contributing/releasing.md
	@hack/release/run "$(VERSION)"

##@ Check

.PHONY: test
test: ## Run the tests that need no server, and show every invariant on real servers, which it downloads and starts
	@hack/test core

.PHONY: test-rest
test-rest: ## Run the tests that `make test` leaves out; they need root or Docker, unless E2E=0 leaves the cluster out
	@hack/test rest

.PHONY: test-all
test-all: ## Run the tests of `make test` and `make test-rest` together
	@hack/test all

.PHONY: test-unit
test-unit: ## Run the tests that need only Go; the others skip
	RELAYFLEET_TEST_SERVERS=0 go test ./...

.PHONY: lint
lint: ## Vet, lint, and check that generated files are up to date
	@hack/lint

.PHONY: format
format: ## Format the Go files
	@hack/lint fmt

.PHONY: vulnerabilities
vulnerabilities: ## Run govulncheck; not part of CI, because its database changes independently
	@hack/vulnerabilities

.PHONY: verify
verify: ## Run the slow checks; AREAS="faults upgrades" picks some
	@hack/verify $(AREAS)

.PHONY: soak
soak: ## Inject random faults for an hour; SEED=42 repeats a run, FOR=10m shortens it
	@. hack/lib.sh && install_packages pgbouncer libfaketime kcat
	@go run ./test/chaos/soak --for $(or $(FOR),1h) $(if $(SEED),--seed $(SEED))

.PHONY: bench
bench: ## Benchmark one relay; BENCH_PEERS=1 adds Debezium and watermill; BENCH=everyday, batches, pair, scaling, shards, history, xmin, retention or order: see test/bench/doc.go
	@go run ./test/bench
