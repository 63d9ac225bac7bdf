# The cluster of the demoted fixtures. Nothing expires, because the files are opened years later.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: demoted
spec:
  replicas: 4
  config:
    log.retention.ms: "-1"
