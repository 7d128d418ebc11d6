# CloudNativePG's release manifest, with the images that are built here. The script run copies this
# file beside the manifest.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [release.yaml]
patches:
- patch: |-
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: cnpg-controller-manager, namespace: cnpg-system}
    spec:
      template:
        spec:
          containers:
          - name: manager
            image: localhost/cloudnativepg:1
            imagePullPolicy: Never
            env:
            - {name: OPERATOR_IMAGE_NAME, value: "localhost/cloudnativepg:1"}
            - {name: POSTGRES_IMAGE_NAME, value: "localhost/postgresql:18"}
            # An unoptimised build on a busy machine needs more than the release allows.
            resources: {limits: null}
            startupProbe: {failureThreshold: 60, timeoutSeconds: 10}
            livenessProbe: {timeoutSeconds: 10}
            readinessProbe: {timeoutSeconds: 10}
