image:
  # Image of the operator, and of brokers whose Cluster names none.
  repository: docker.io/local/tidemark
  # Empty: the chart's appVersion.
  tag: ""
  # A digest such as sha256:… wins over the tag.
  digest: ""
  # IfNotPresent, Always or Never.
  pullPolicy: IfNotPresent
  # Names of Secrets with which the operator's image is pulled: [{name: …}].
  pullSecrets: []

# Image of brokers whose Cluster names none. Empty: the operator's. Changing it rolls those Clusters, one after another.
brokerImage: ""

# What new Clusters are that do not say spec.security. Secure: clients use TLS and log in, and ACLs count. Open: they do
# not have to. A Cluster keeps what it got when it was made.
clusterSecurity: Open

# Operator pods: one is active, the others take over within seconds.
replicas: 2

lease:
  # Seconds without a renewal after which a standby takes over from an operator that is alive but stalled.
  durationSeconds: 15
  # The same if the operator's port accepts no connections: it has crashed, or its node is lost. At most durationSeconds.
  failoverSeconds: 5

# How long clients may cache the IP address of a broker's pod. For this time after a broker has restarted, it is not made
# leader again, and no other broker is restarted or evicted. 0 makes rolls faster, but stalls Java clients for up to 30 s.
clientDnsCacheSeconds: 35

# Namespaces whose Clusters, Topics and Users are served. Empty: all, with a ClusterRole; otherwise Roles in these alone.
watchNamespaces: []

# Who the operator's pods and new brokers run as. fixed: user 65532. platform: whoever the platform chooses, as
# OpenShift's default policy demands. auto: platform on OpenShift, fixed elsewhere.
podUser: auto

# debug, info, warn or error.
logLevel: info

crds:
  # Install the custom resource definitions and upgrade them with the chart. They outlive `helm uninstall`.
  install: true

rbac:
  # Create roles and bindings. If not, the ServiceAccount needs the same rights from elsewhere.
  create: true
  # Let the operator read nodes (get): needed by a Cluster with spec.rack.
  nodes: false
  # Let the operator read the public keys of service accounts' tokens: needed by a listener with serviceAccounts, and
  # only where Kubernetes' own binding system:service-account-issuer-discovery was removed.
  serviceAccountKeys: false
  # Let whoever has the cluster roles view, edit or admin see and change Clusters, Topics and Users too.
  aggregate: false

serviceAccount:
  # Create the operator's ServiceAccount.
  create: true
  # Its name.
  name: tidemark-operator
  # Its annotations.
  annotations: {}

# Of each operator pod. The memory is enough for 10,000 partitions and 1,000 Topics; for more, set capacity.
resources:
  requests:
    cpu: 250m
    memory: 160Mi
  limits:
    memory: 320Mi

capacity:
  # Clusters that the operator is to serve. Where capacity needs more memory than resources gives, it gets that.
  clusters: 0
  # Partitions of all Clusters together.
  partitions: 0
  # Topic and User resources of all Clusters together.
  topics: 0

flowSchema:
  # Keep a busy API server from holding up the Lease and the Clusters' metadata. Installing it needs cluster-wide rights.
  enabled: false
  # Share of the API server's concurrency that metadata can count on; Kubernetes' own levels have 245 together.
  shares: 20

podDisruptionBudget:
  # Keep a drain from stopping all operator pods at once.
  enabled: true

# Labels for all objects of the chart.
commonLabels: {}

# Labels for operator pods.
podLabels: {}

# Annotations for operator pods.
podAnnotations: {}

# Nodes that operator pods may run on.
nodeSelector: {}

# Taints that operator pods tolerate.
tolerations: []

# Empty: on different nodes where that is possible.
affinity: {}

# How operator pods spread over zones.
topologySpreadConstraints: []

# Priority class of operator pods.
priorityClassName: ""

monitoring:
  podMonitor:
    # A PodMonitor for the operator and one for all brokers (needs the Prometheus operator's custom resources).
    enabled: false
    # How often Prometheus scrapes.
    interval: 15s
    # Labels by which your Prometheus picks them.
    labels: {}
  prometheusRule:
    # Alert rules as a PrometheusRule (needs the same).
    enabled: false
    # Labels by which your Prometheus picks them.
    labels: {}
    # Address at which you publish docs/runbooks: alerts then link there (runbook_url). Empty: they name the file (runbook).
    runbooks: ""
  dashboards:
    # Grafana dashboards as ConfigMaps, for Grafana's sidecar.
    enabled: false
    # Label by which the sidecar finds them.
    label: grafana_dashboard
    # Its value.
    labelValue: "1"
    # Annotations, for a folder say.
    annotations: {}

test:
  # How long `helm test` waits for its cluster, in seconds.
  timeoutSeconds: 180
