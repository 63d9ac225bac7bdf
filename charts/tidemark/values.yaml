image:
  # Image of the operator, consoles and mirrors, and the default image of brokers.
  repository: docker.io/local/tidemark
  # Image tag. Defaults to the chart's appVersion.
  tag: ""
  # Image digest, such as sha256:…; takes precedence over the tag.
  digest: ""
  # IfNotPresent, Always or Never.
  pullPolicy: IfNotPresent
  # Secrets for pulling the image of the operator and of `helm test`: [{name: …}].
  pullSecrets: []

# Broker image of Clusters without spec.image. Defaults to the operator's image. Changing it rolls those Clusters, one
# after another.
brokerImage: ""

# Default spec.security of new Clusters. Secure turns on TLS, client authentication and ACL authorization; Open does not.
# An existing Cluster keeps the value that it was created with.
clusterSecurity: Secure

# Number of operator pods. One is active; a standby takes over within seconds.
replicas: 2

lease:
  # Seconds without a renewal after which a standby takes over from an operator that is alive but stalled.
  durationSeconds: 15
  # Seconds until a standby takes over if the operator's port accepts no connections, after a crash or the loss of its
  # node. At most durationSeconds.
  failoverSeconds: 5

# How long clients may cache the IP address of a broker's pod. For this time after a broker has restarted, it does not
# regain leadership, and no other broker is restarted or evicted. 0 makes rolls faster, but stalls
# Java clients for up to 30 s.
clientDnsCacheSeconds: 35

# Namespaces that the operator watches, with a Role in each. If empty, all namespaces, with a ClusterRole.
watchNamespaces: []

# User id of the operator's pods and of new brokers. fixed: 65532. platform: chosen by the platform, as OpenShift's
# default policy requires. auto: platform on OpenShift, fixed elsewhere.
podUser: auto

# debug, info, warn or error.
logLevel: info

crds:
  # Install the CRDs and upgrade them with the chart. `helm uninstall` keeps them.
  install: true

rbac:
  # Create roles and bindings. If false, grant the ServiceAccount the same permissions yourself.
  create: true
  # Allow the operator to read nodes (get). Required by spec.rack, unless pods carry their node's label.
  nodes: false
  # Allow the operator to read nodes (get, list) and PersistentVolumes (get). Required by
  # spec.storage.replaceLostVolumes and the annotation tidemark.dev/retire-nodes.
  lostVolumes: false
  # Allow the operator to read namespaces (get, list, watch). Required by spec.allowedNamespaces.selector.
  namespaces: false
  # Allow the operator to read the public keys of service account tokens. Required by a listener with serviceAccounts,
  # but only if Kubernetes' default binding system:service-account-issuer-discovery was removed.
  serviceAccountKeys: false
  # Aggregate permissions on Clusters, Topics, Users and Schemas into the ClusterRoles view, edit and admin.
  aggregate: false
  # Aggregate permissions on only Topics, Users and Schemas, so that teams use a shared Cluster but create none.
  aggregateWithoutClusters: false

serviceAccount:
  # Create the operator's ServiceAccount.
  create: true
  # Name of the ServiceAccount.
  name: tidemark-operator
  # Annotations of the ServiceAccount.
  annotations: {}

# Resources of each operator pod. The memory is enough for 10,000 partitions and 1,000 Topics; for more, set capacity.
resources:
  requests:
    cpu: 250m
    memory: 160Mi
  limits:
    memory: 320Mi

capacity:
  # Expected number of Clusters. If capacity needs more memory than resources sets, the chart raises the memory.
  clusters: 0
  # Expected number of partitions in all Clusters.
  partitions: 0
  # Expected number of Topic and User resources in all Clusters.
  topics: 0

flowSchema:
  # Create a FlowSchema, so that a busy API server does not delay the Lease and the Clusters' metadata. Installing it
  # requires cluster-wide permissions.
  enabled: false
  # API server concurrency shares reserved for metadata. Kubernetes' own priority levels have 245 in total.
  shares: 20

podDisruptionBudget:
  # Prevent a node drain from stopping all operator pods at once.
  enabled: true

# Labels for all objects of the chart.
commonLabels: {}

# Labels for operator pods.
podLabels: {}

# Annotations for operator pods.
podAnnotations: {}

# Node selector of operator pods.
nodeSelector: {}

# Taints that operator pods tolerate.
tolerations: []

# Affinity of operator pods. If empty, they run on different nodes where possible.
affinity: {}

# Topology spread constraints of operator pods.
topologySpreadConstraints: []

# Priority class of operator pods.
priorityClassName: ""

monitoring:
  podMonitor:
    # Create a PodMonitor for the operator and one for all brokers. Requires the Prometheus operator's CRDs.
    enabled: false
    # Scrape interval.
    interval: 15s
    # Labels by which your Prometheus selects the PodMonitors.
    labels: {}
  prometheusRule:
    # Create a PrometheusRule with the alert rules. Requires the Prometheus operator's CRDs.
    enabled: false
    # Labels by which your Prometheus selects the PrometheusRule.
    labels: {}
    # URL at which you publish docs/runbooks; alerts link to it in runbook_url. If empty, they name the file in runbook.
    runbooks: ""
  dashboards:
    # Create the Grafana dashboards as ConfigMaps, for Grafana's sidecar.
    enabled: false
    # Label by which the sidecar finds the ConfigMaps.
    label: grafana_dashboard
    # Value of that label.
    labelValue: "1"
    # Annotations of the ConfigMaps, for example to choose a Grafana folder.
    annotations: {}

test:
  # How long `helm test` waits for its cluster, in seconds.
  timeoutSeconds: 180
