# A secured Cluster that clients reach through one Gateway. It needs Gateway API 1.5 or later, a Gateway controller that
# supports TLSRoute, and a DNS record that points *.kafka.example.com to the Gateway's address. Apply it, then:
#   kubectl wait --for=condition=RoutesReady tmc/orders
# The Secret partner-kafka has the bootstrap address, the CA certificate and the password.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: kafka
spec:
  gatewayClassName: example # see `kubectl get gatewayclasses`
  listeners:
    - name: kafka
      protocol: TLS
      port: 443
      hostname: "*.kafka.example.com"
      tls:
        mode: Passthrough
---
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: orders
spec:
  replicas: 3
  storage:
    size: 1Gi
  security: Secure
  listeners:
    - name: internal
      port: 9092
    - name: external
      port: 9094
      expose:
        type: tlsroute
        parentRefs:
          - name: kafka
            sectionName: kafka
        bootstrap:
          host: orders.kafka.example.com
        hostTemplate: orders-{ordinal}.kafka.example.com
      networkPolicyPeers:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: gateway-system # the namespace of the Gateway's proxy pods
---
apiVersion: tidemark.dev/v1alpha1
kind: User
metadata:
  name: partner
spec:
  clusterRef:
    name: orders
  listener: external
  access:
    - topics: [orders]
      groups: [partner]
      roles: [Producer, Consumer]
