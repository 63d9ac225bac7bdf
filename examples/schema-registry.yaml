# A secured Cluster with a schema registry. Apply it with `kubectl apply -f`, or run it with `tidemark up -f`.
# A User's Secret has the registry's URL in schema.registry.url, the credentials for HTTP Basic in
# basic.auth.user.info, and the CA certificate in ca.crt.
#   tidemark schemas register orders-value examples/order.avsc --cluster orders
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: orders
spec:
  replicas: 3
  storage:
    size: 1Gi
  security: Secure
  http:
    schemaRegistry: {}
    # Clients produce and read records only over the Kafka protocol.
    records: false
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata:
  name: orders
spec:
  clusterRef:
    name: orders
---
# The subjects orders-key and orders-value follow the topic's ACLs, so this producer may register their schemas.
apiVersion: tidemark.dev/v1alpha1
kind: User
metadata:
  name: checkout
spec:
  clusterRef:
    name: orders
  access:
    - topics: [orders]
      roles: [Producer]
