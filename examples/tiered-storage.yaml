# A Cluster with small volumes, and a topic that keeps its records for ever in an S3 bucket. Create the bucket and the
# Secret, adjust objectStore, then apply this file with `kubectl apply -f`:
#   kubectl create secret generic s3-credentials --from-file=AWS_ACCESS_KEY_ID --from-file=AWS_SECRET_ACCESS_KEY
#   kubectl wait --for=condition=ObjectStoreReady --timeout=5m cluster.tidemark.dev/history
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: history
spec:
  replicas: 3
  storage:
    size: 10Gi
  objectStore:
    bucket: example-tidemark
    region: eu-central-1
    # For a server other than Amazon S3:
    # endpoint: https://s3.example.org:9000
    # forcePathStyle: true
    # caSecretName: corporate-ca
    credentials:
      secretName: s3-credentials
      # Or, instead of secretName:
      # podIdentity: true
      # serviceAccountAnnotations:
      #   eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/tidemark
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata:
  name: events
spec:
  clusterRef:
    name: history
  partitions: 6
  # With the default, Delete, deleting this resource also deletes the topic's objects.
  deletionPolicy: Retain
  config:
    remote.storage.enable: true
    retention.ms: -1
    local.retention.ms: 3600000
    segment.bytes: 134217728
