# A cluster of three brokers, a topic and a user: use `kubectl apply -f`, or run it locally with `tidemark up -f`.
# On Kubernetes, clients need TLS and a password. Locally they need neither, unless you add --secure.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: quickstart
spec:
  replicas: 3
  storage:
    size: 1Gi
  listeners:
    - name: internal
      port: 9092
      type: internal
  config:
    num.partitions: "6"
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata:
  name: cities
spec:
  clusterRef:
    name: quickstart
  partitions: 24
  replicationFactor: 3
  # Keep the records if this resource is deleted, as by a GitOps tool. The default, Delete, deletes them after 24 hours.
  deletionPolicy: Retain
  config:
    min.insync.replicas: "2"
---
# The Secret app-kafka gets this user's client settings. pods/app.yaml mounts it.
apiVersion: tidemark.dev/v1alpha1
kind: User
metadata:
  name: app
spec:
  clusterRef:
    name: quickstart
  access:
    - topics: [cities]
      groups: ["app*"]
      roles: [Producer, Consumer]
