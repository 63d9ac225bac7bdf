# Nine brokers on three nodes of four cores, in three zones: one broker uses about one core.
# Needs `rbac.nodes: true` and `rbac.lostVolumes: true` in the chart's values, and a StorageClass `fast`.
# Sized for 100 MB/s in large batches, two consumer groups and one day of retention: docs/how-to/sizing.md.
# That estimate omits the cost of syncing, which is on by default: confirm it with a load test.
# Clients must use TLS and authenticate: see docs/how-to/security.md.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: production
spec:
  replicas: 9
  brokersPerNode: 3
  security: Secure
  # Each replica of a partition is in a different zone, so losing a node or zone loses at most one replica.
  # If all nodes are in one zone, omit rack and topologySpreadConstraints.
  rack:
    topologyKey: topology.kubernetes.io/zone
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      # Number of brokers per node.
      maxSkew: 3
      whenUnsatisfiable: DoNotSchedule
  storage:
    size: 3400Gi
    storageClass: fast
    # Ten minutes after a Node with local volumes is deleted, its brokers restart empty on a new node, one at a time.
    replaceLostVolumes: true
  # No CPU limit: a broker serves no requests while it is throttled.
  resources:
    requests:
      cpu: "1"
      memory: 2Gi
    limits:
      memory: 2Gi
  # The topic of a deleted Topic keeps working for this delay, the default. Apply the Topic again to keep its records.
  topicDeletionDelay: 24h
  # Namespace billing may create Topics and Users, within these limits: docs/how-to/tenants.md.
  allowedNamespaces:
    from: Names
    names: [billing]
    access:
      - groups: ["{namespace}.*"]
        transactionalIds: ["{namespace}.*"]
    limits:
      - topicPrefixes: ["{namespace}.", "dlq.{namespace}."]
        maxPartitions: 500
        maxStorage: 1Ti
        replicationFactor: { min: 3, max: 3 }
        # Retention has no limit, because Kafka Streams creates repartition topics with retention.ms=-1.
        topicConfig:
          - { key: min.insync.replicas, min: 2 }
          - { key: flush.messages, max: 1 }
          - { key: unclean.leader.election.enable, values: ["false"] }
        maxQuotas:
          producerByteRate: 20000000
          consumerByteRate: 50000000
        totalQuotas:
          producerByteRate: 40000000
          consumerByteRate: 100000000
  config:
    auto.create.topics.enable: false
    # Consumers that set client.rack read from a replica in their zone.
    replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector
    # Throttle replication to new or recovering replicas to 50 MB/s per broker.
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
    # One day; the default is seven. At 100 MB/s in total, the volumes hold no more, so set it for every busy topic.
    retention.ms: 86400000
