# Every value with its default. docs/kubernetes.md has the steps of an installation.

image:
  repository: janua # the name in your registry
  tag: "" # empty: the chart's appVersion
imagePullSecrets: []

replicas: 3

# An existing Secret with the keys cluster-secret, key-secret and operator-token; empty: the name of the release.
existingSecret: ""

# Sections and keys of cluster.toml. They are visible in the pod's definition, so pass secrets with envFrom.
nodeSettings:
  http:
    public_url: https://id.example.com
    admin_url: http://localhost:3001 # with kubectl port-forward
    # The IP ranges of your ingress; required unless acme.enabled is true.
    # trusted_proxies: [10.0.8.0/24]

# The keys of [acme] in cluster.toml. If it is enabled, the service is a load balancer for the ports 443 and 80.
acme:
  enabled: false
  # email: you@example.com

# The configuration document of a tenant. Each pod applies it at its start.
configuration: {}

# Variables for {env: NAME} and for secret node settings, such as [{secretRef: {name: janua-variables}}].
envFrom: []
# Files in /config, for {file: NAME} and for node settings, such as [{secret: {name: janua-files}}].
filesFrom: []

# The keys of [backup] in cluster.toml, and existingClaim. Without an interval, no backups are scheduled.
backup: {}
#  interval: 1h
#  bucket: janua-backups # its credentials come from envFrom or serviceAccountName
#  existingClaim: janua-backups # instead of a bucket: a volume claim with ReadWriteMany

zones:
  spread: true # false for machines without the label topology.kubernetes.io/zone
  onePodPerMachine: true # false for tests on one machine

disruptionBudget:
  maxUnavailable: 1 # three replicas of a shard keep their quorum while one is down

networkPolicy:
  # Further peers of the admin port, such as Prometheus:
  # [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  adminFrom: []

# It needs the Prometheus Operator, and Prometheus in networkPolicy.adminFrom.
podMonitor:
  enabled: false
  labels: {} # those that your Prometheus selects, such as {release: prometheus}

persistence:
  size: 10Gi # a change needs the steps of "Enlarge the volumes" in docs/kubernetes.md
  storageClass: "" # empty: the default class

# The cache takes up to a quarter of the memory limit. A CPU limit would delay heartbeats.
resources:
  requests: { cpu: "1", memory: 2Gi }
  limits: { memory: 2Gi }

serviceAccountName: ""
serviceAnnotations: {} # of the service for clients, such as the options of a load balancer
podAnnotations: {}
nodeSelector: {}
tolerations: []
