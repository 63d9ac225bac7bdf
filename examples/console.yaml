# A secured Cluster with a web console, and a user who may read its topics. Apply it with `kubectl apply -f`, then:
#   kubectl port-forward service/orders-console 8443
#   kubectl get secret alice-kafka -o jsonpath='{.data.password}' | base64 --decode
# Open https://localhost:8443 and log in as alice. ca.crt in the Secret orders-console verifies the certificate.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: orders
spec:
  replicas: 3
  storage:
    size: 1Gi
  security: Secure
  console:
    # Only kubectl port-forward reaches the console. List your Ingress controller here, and its host name in `hosts`.
    networkPolicyPeers: []
---
apiVersion: tidemark.dev/v1alpha1
kind: User
metadata:
  name: alice
spec:
  clusterRef:
    name: orders
  access:
    - topics: ["*"]
      allow: [Read, DescribeConfigs]
    - groups: ["*"]
      allow: [Describe]
