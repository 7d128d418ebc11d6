version: "2"

run:
  timeout: 20m
  build-tags: [verify, record]

linters:
  default: none
  enable:
    # base
    - errcheck
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
    # import rules
    - depguard
    - forbidigo
    - importas
    # correctness
    - bodyclose
    - containedctx
    - contextcheck
    - copyloopvar
    - durationcheck
    - errorlint
    - exhaustive
    - fatcontext
    - gosec
    - intrange
    - makezero
    - modernize
    - nilerr
    - noctx
    - promlinter
    - rowserrcheck
    - sqlclosecheck
    # tests and text
    - lll
    - sloglint
    - testifylint
    - thelper
    - usetesting
  settings:
    depguard:
      rules:
        # cmd -> all; controllers -> api, relay/settings, relay/report, relay/problem;
        # relay -> its subpackages; observe -> pipeline; schema -> outbox -> postgres; pipeline, outbox, publish -> event, problem, report, settings.
        pgx:
          list-mode: lax
          files: ["**/*.go", "!**/relay/postgres/**", "!**/relay/outbox/**", "!**/relay/schema/**", "!**/test/**", "!**/hack/**", "!$test"]
          deny:
            - pkg: github.com/jackc/pgx
              desc: PostgreSQL is used only in relay/postgres, relay/outbox and relay/schema
        sarama:
          list-mode: lax
          files: ["**/*.go", "!**/relay/publish/**", "!**/test/**", "!**/hack/**", "!$test"]
          deny:
            - pkg: github.com/IBM/sarama
              desc: Kafka is used only in relay/publish
        aws:
          list-mode: lax
          files: ["**/*.go"]
          deny:
            - pkg: github.com/aws/aws-sdk-go-v2/config
              desc: the default chain falls back to the node's role at the metadata address
            - pkg: github.com/aws/aws-sdk-go-v2/feature/ec2/imds
              desc: relays never use the node's role
        relay:
          list-mode: lax
          files: ["**/relay/**/*.go"]
          deny:
            - pkg: k8s.io
              desc: the data plane knows nothing of Kubernetes
            - pkg: sigs.k8s.io/controller-runtime
              desc: the data plane knows nothing of Kubernetes
            - pkg: github.com/relayfleet/relayfleet/api
              desc: the data plane knows nothing of Kubernetes
            - pkg: github.com/relayfleet/relayfleet/controllers
              desc: the data plane must not import its callers
            - pkg: github.com/relayfleet/relayfleet/cmd
              desc: the data plane must not import its callers
            - pkg: github.com/relayfleet/relayfleet/hack
              desc: hack has development commands; what tests share is under test
        event:
          list-mode: strict
          files: ["**/relay/address/*.go", "**/relay/event/*.go", "**/relay/job/*.go", "**/relay/limit/*.go", "!$test"]
          allow: ["$gostd"]
        reports:
          list-mode: strict
          files: ["**/relay/report/*.go", "**/relay/problem/*.go", "!$test"]
          allow: ["$gostd", "github.com/relayfleet/relayfleet/relay/problem"]
        settings:
          list-mode: strict
          files: ["**/relay/settings/*.go", "!$test"]
          allow: ["$gostd", "sigs.k8s.io/yaml", "go.yaml.in/yaml/v2"]
        pipeline:
          list-mode: strict
          files: ["**/relay/pipeline/**", "!$test"]
          allow:
            - $gostd
            - github.com/relayfleet/relayfleet/relay/event
            - github.com/relayfleet/relayfleet/relay/job
            - github.com/relayfleet/relayfleet/relay/problem
            - github.com/relayfleet/relayfleet/relay/report
            - github.com/relayfleet/relayfleet/relay/settings
        observe:
          list-mode: strict
          files: ["**/relay/observe/**", "!$test"]
          allow:
            - $gostd
            - github.com/prometheus/client_golang
            - github.com/relayfleet/relayfleet/relay/event
            - github.com/relayfleet/relayfleet/relay/schema
            - github.com/relayfleet/relayfleet/relay/pipeline
            - github.com/relayfleet/relayfleet/relay/problem
            - github.com/relayfleet/relayfleet/relay/report
        postgres: # connections know no outbox table
          list-mode: strict
          files: ["**/relay/postgres/**", "!$test"]
          allow:
            - $gostd
            - github.com/jackc/pgservicefile
            - github.com/jackc/pgx
            - github.com/relayfleet/relayfleet/relay/address
            - github.com/relayfleet/relayfleet/relay/job
            - github.com/relayfleet/relayfleet/relay/problem
            - github.com/relayfleet/relayfleet/relay/secret
            - github.com/relayfleet/relayfleet/relay/settings
        outbox: # the stores know no schema check, broker, pipeline or operator
          list-mode: strict
          files: ["**/relay/outbox/**", "!$test"]
          allow:
            - $gostd
            - github.com/google/uuid
            - github.com/jackc/pgx
            - github.com/relayfleet/relayfleet/relay/event
            - github.com/relayfleet/relayfleet/relay/job
            - github.com/relayfleet/relayfleet/relay/journal
            - github.com/relayfleet/relayfleet/relay/limit
            - github.com/relayfleet/relayfleet/relay/outbox
            - github.com/relayfleet/relayfleet/relay/postgres
            - github.com/relayfleet/relayfleet/relay/problem
            - github.com/relayfleet/relayfleet/relay/report
            - github.com/relayfleet/relayfleet/relay/settings
        schema: # the check knows the stores, and no broker, pipeline or operator
          list-mode: strict
          files: ["**/relay/schema/**", "!$test"]
          allow:
            - $gostd
            - github.com/google/uuid
            - github.com/jackc/pgx
            - github.com/relayfleet/relayfleet/relay/event
            - github.com/relayfleet/relayfleet/relay/job
            - github.com/relayfleet/relayfleet/relay/outbox
            - github.com/relayfleet/relayfleet/relay/postgres
            - github.com/relayfleet/relayfleet/relay/problem
            - github.com/relayfleet/relayfleet/relay/report
            - github.com/relayfleet/relayfleet/relay/schema
            - github.com/relayfleet/relayfleet/relay/settings
        shard-logic: # reviewed and tested without PostgreSQL
          list-mode: strict
          files: ["**/relay/outbox/shards/cursor/*.go", "**/relay/outbox/shards/poison/*.go", "!$test"]
          allow: ["$gostd", "github.com/relayfleet/relayfleet/relay/settings"]
        outboxtest:
          list-mode: lax
          files: ["**/test/kit/outboxtest/**", "!$test"]
          deny:
            - pkg: github.com/relayfleet/relayfleet/relay/publish
              desc: the store knows no broker
            - pkg: github.com/relayfleet/relayfleet/relay$
              desc: the store must not import its callers
            - pkg: github.com/relayfleet/relayfleet/relay/observe
              desc: the store must not import its callers
        publish: # the publisher knows no table, pipeline or operator
          list-mode: strict
          files: ["**/relay/publish/**", "!$test"]
          allow:
            - $gostd
            - github.com/IBM/sarama
            - github.com/rcrowley/go-metrics
            - github.com/xdg-go/scram
            - golang.org/x/sys/unix
            - github.com/relayfleet/relayfleet/relay/address
            - github.com/relayfleet/relayfleet/relay/event
            - github.com/relayfleet/relayfleet/relay/job
            - github.com/relayfleet/relayfleet/relay/publish/wire
            - github.com/relayfleet/relayfleet/relay/problem
            - github.com/relayfleet/relayfleet/relay/report
            - github.com/relayfleet/relayfleet/relay/secret
            - github.com/relayfleet/relayfleet/relay/settings
        controllers:
          list-mode: lax
          files: ["**/controllers/**/*.go"]
          deny:
            - pkg: github.com/relayfleet/relayfleet/relay/event
              desc: the operator knows reports and settings, not the data plane
            - pkg: github.com/relayfleet/relayfleet/relay/postgres
              desc: the operator connects to no database
            - pkg: github.com/relayfleet/relayfleet/relay/outbox
              desc: the operator connects to no database
            - pkg: github.com/relayfleet/relayfleet/relay/schema
              desc: the operator connects to no database
            - pkg: github.com/relayfleet/relayfleet/relay/publish
              desc: the operator connects to no broker
            - pkg: github.com/relayfleet/relayfleet/relay$
              desc: the operator knows reports and settings, not the data plane
            - pkg: github.com/relayfleet/relayfleet/relay/pipeline
              desc: the operator knows reports and settings, not the data plane
            - pkg: github.com/relayfleet/relayfleet/relay/observe
              desc: the operator knows reports and settings, not the data plane
            - pkg: github.com/relayfleet/relayfleet/cmd
              desc: the operator must not import its callers
        scaling:
          list-mode: strict
          files: ["**/controllers/scaling/*.go", "!$test"]
          allow: ["$gostd"]
        api:
          list-mode: strict
          files: ["**/api/**/*.go", "!$test"]
          allow:
            - $gostd
            - k8s.io/apimachinery
            - k8s.io/api/core/v1
            - k8s.io/client-go/applyconfigurations
            - k8s.io/utils/ptr
            - sigs.k8s.io/structured-merge-diff
            - github.com/relayfleet/relayfleet/api
    errcheck:
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
    forbidigo:
      forbid:
        - pattern: ^fmt\.Print.*$
          msg: write to a given writer
    importas:
      alias:
        - {pkg: k8s.io/api/core/v1, alias: corev1}
        - {pkg: k8s.io/api/apps/v1, alias: appsv1}
        - {pkg: k8s.io/apimachinery/pkg/apis/meta/v1, alias: metav1}
        - {pkg: k8s.io/apimachinery/pkg/api/errors, alias: apierrors}
    exhaustive:
      default-signifies-exhaustive: true
    gosec:
      excludes:
        - G104 # errcheck's
        - G602 # wrong about slices of the same length
    lll:
      line-length: 140
      tab-width: 4
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
          arguments: [disableChecksOnConstants]
        - name: package-comments
        - name: var-naming
          arguments: [[], [], [{skipPackageNameChecks: true}]]
        - name: error-naming
        - name: error-strings
        - name: receiver-naming
        - name: indent-error-flow
        - name: superfluous-else
        - name: unreachable-code
        - name: unused-parameter
    thelper:
      tb: {name: false}
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1005"]
  exclusions:
    generated: strict
    warn-unused: true
    rules:
      - path: (_test\.go|test/|hack/)
        linters: [gosec, noctx, containedctx, forbidigo]
      - path: (_test\.go$|^test/|^hack/|^config/)
        linters: [lll]
      - source: ^\s*// \+ # a marker for controller-gen cannot be wrapped
        linters: [lll]
      - path: (relay/(outbox|postgres|schema)|test/kit/outboxtest)/ # its suites are made of tests that look like helpers
        linters: [thelper]
      - path: (_test\.go|test/|hack/)
        linters: [errcheck]
        text: \.Close. is not checked

formatters:
  enable: [gofumpt, gci]
  settings:
    gci:
      sections: [standard, default, localmodule]
      custom-order: true
  exclusions:
    generated: strict
