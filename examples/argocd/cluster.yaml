# A Cluster and a Topic for the repository that application.yaml names.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: shop
spec:
  replicas: 3
  storage:
    size: 10Gi
  # If a commit removes a Topic by mistake, revert it within this delay to keep the records. This is the default.
  topicDeletionDelay: 24h
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata:
  name: orders
spec:
  clusterRef:
    name: shop
  # Keep this name when you rename the resource.
  topicName: orders
  partitions: 6
