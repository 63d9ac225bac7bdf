# A cluster with as few files as share groups need.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: sharing
spec:
  replicas: 1
  config:
    offsets.topic.num.partitions: 1
    share.coordinator.state.topic.num.partitions: 1
