# Both clusters of the cutover fixtures. Nothing expires, because the files are opened years later.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: cutover
spec:
  replicas: 1
  config:
    log.retention.ms: "-1"
    offsets.retention.minutes: "2147483647"
    offsets.topic.num.partitions: "1"
    share.coordinator.state.topic.num.partitions: "1"
