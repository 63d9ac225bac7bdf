# Nine brokers on three nodes of four cores, in three zones: one broker uses about one core.
# Needs `rbac.nodes: true` in the chart's values, and a StorageClass `fast`. docs/sizing.md explains the numbers.
# Clients use TLS and log in: docs/security.md says how they get in.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: production
spec:
  replicas: 9
  brokersPerNode: 3
  security: Secure
  # Each replica of a partition is in another zone, so that a lost node or zone takes one replica at most.
  # Where all nodes are in one zone, leave out rack and topologySpreadConstraints.
  rack:
    topologyKey: topology.kubernetes.io/zone
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      # The brokers of one node.
      maxSkew: 3
      whenUnsatisfiable: DoNotSchedule
  storage:
    size: 500Gi
    storageClass: fast
  # No CPU limit: a throttled broker answers nobody meanwhile.
  resources:
    requests:
      cpu: "1"
      memory: 2Gi
    limits:
      memory: 2Gi
  # Namespace billing may create Topics and Users, within these limits: docs/tenants.md.
  allowedNamespaces:
    from: Names
    names: [billing]
    access:
      - groups: ["{namespace}.*"]
        transactionalIds: ["{namespace}.*"]
    limits:
      - topicPrefixes: ["{namespace}."]
        maxPartitions: 500
        maxQuotas:
          producerByteRate: 20000000
          consumerByteRate: 50000000
  config:
    auto.create.topics.enable: false
    # Consumers that set client.rack read from a replica in their zone.
    replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector
    # Copies for new or returning replicas take at most 50 MB/s of each broker.
    leader.replication.throttled.rate: 50000000
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata:
  name: orders
spec:
  clusterRef:
    name: production
  partitions: 36
  replicationFactor: 3
  deletionPolicy: Retain
  config:
    min.insync.replicas: 2
    retention.ms: 259200000
