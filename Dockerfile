# One image for manager and relay: `relayfleet manager`, `relayfleet relay`. It builds with and without BuildKit.
# hack/image/Dockerfile makes the same image of programs that are already compiled.
#
# BASE is what the image stands on. The programs are static and need nothing.
ARG BASE=scratch

# Go cross-compiles, so `docker buildx build --platform linux/amd64,linux/arm64` needs no emulator.
FROM --platform=${BUILDPLATFORM:-linux} golang:1.26 AS build
ARG VERSION=v0.0.0-dev
ARG TARGETOS=linux
ARG TARGETARCH
# The golang image uses its own Go by default, which may be older than the one in go.mod and lack its security fixes.
ENV GOTOOLCHAIN=auto
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN build() { CGO_ENABLED=0 GOOS=${TARGETOS} GOARCH=${TARGETARCH} go build -trimpath -buildvcs=false \
      -ldflags "-s -w -X github.com/relayfleet/relayfleet/cmd.version=${VERSION}" "$@" . ; } && \
    build -tags nomanager -o /out/relayfleet && \
    build -o /out/relayfleet-manager && \
    go -C hack/licences run . --texts /out/licences

FROM ${BASE} AS image
COPY --from=build /out/relayfleet /out/relayfleet-manager /
COPY --from=build /out/licences /licences
LABEL org.opencontainers.image.title="relayfleet" \
      org.opencontainers.image.description="Kubernetes operator for fleets of outbox relays" \
      org.opencontainers.image.licenses="Apache-2.0"
# A number, so that runAsNonRoot can be checked.
USER 65532:65532
ENTRYPOINT ["/relayfleet"]
