apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: { name: shop }
spec:
  replicas: 2
  config: { log.retention.ms: -1, log.flush.interval.messages: 1 }
  balancing: { excludedTopics: [ledger] }
  listeners: [{ port: 9092, authentication: {} }]
  http: { security: Secure, records: false, schemaRegistry: {} }
