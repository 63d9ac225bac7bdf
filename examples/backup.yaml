# A secured Cluster that continuously backs itself up to an S3 bucket, and restores itself from it. Create the
# bucket and the Secret, adjust objectStore, then apply this file with `kubectl apply -f`:
#   kubectl create secret generic s3-credentials --from-file=AWS_ACCESS_KEY_ID --from-file=AWS_SECRET_ACCESS_KEY
#   kubectl wait --for=condition=BackupReady --timeout=5m cluster.tidemark.dev/shop
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: shop
spec:
  replicas: 3
  security: Secure
  storage:
    size: 10Gi
  objectStore:
    bucket: example-tidemark
    prefix: shop
    region: eu-central-1
    credentials:
      secretName: s3-credentials
  backup:
    # How far back a restore can go. Deleted records stay in the bucket for this time.
    window: 7d
    # Without metadata and volumes, as after a disaster, restore the newest backup of this namespace and name.
    autoRestore: true
