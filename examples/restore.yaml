# Restores the Cluster of examples/backup.yaml from its bucket, and backs the new cluster up under its own cluster id.
# This is for a copy or an earlier restore point. After a disaster, just apply examples/backup.yaml again.
# Create the Secret s3-credentials and the Secrets that you saved (docs/how-to/backup.md), then apply this file:
#   kubectl wait --for=condition=Ready --timeout=5m cluster.tidemark.dev/shop       # clients are served
#   kubectl wait --for=condition=Restored --timeout=1h cluster.tidemark.dev/shop    # the source is no longer needed
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: shop
spec:
  replicas: 3
  security: Secure
  storage:
    size: 10Gi
  restore:
    source:
      bucket: example-tidemark
      prefix: shop
      region: eu-central-1
      credentials:
        secretName: s3-credentials
    # Required if the prefix has the backups of several clusters; `tidemark backup list` shows them:
    # clusterId: CLUSTER-ID
    # The latest restore point by default. Or a time, or the name of a pin:
    # time: "2026-05-01T12:00:00Z"
    # name: before-upgrade
  objectStore:
    bucket: example-tidemark
    prefix: shop-restored
    region: eu-central-1
    credentials:
      secretName: s3-credentials
  backup:
    window: 7d
    # After the next disaster, restore this cluster's own backup instead of the source.
    autoRestore: true
