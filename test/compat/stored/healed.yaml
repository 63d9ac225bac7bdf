# The cluster of healed.tar.gz. Nothing expires, because the files are opened years later.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: healed
spec:
  replicas: 4
  config:
    log.retention.ms: "-1"
