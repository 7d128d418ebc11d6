# The image around a prebuilt binary. The context is a folder with that binary and its licences.
ARG BASE=scratch

FROM ${BASE}
COPY relayfleet /relayfleet
COPY licences /licences
LABEL org.opencontainers.image.title="relayfleet" \
      org.opencontainers.image.description="Kubernetes operator for fleets of outbox relays" \
      org.opencontainers.image.licenses="Apache-2.0"
# A number, so that runAsNonRoot can be checked.
USER 65532:65532
ENTRYPOINT ["/relayfleet"]
