apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata:
  name: orders
spec:
  clusterRef:
    name: local
  partitions: 3
