# A secured Cluster that copies topics from Kafka with their offsets. Put the source's address here, then:
#   kubectl create secret generic old-kafka --from-file=client.properties --from-file=ca.crt
#   kubectl apply -f mirror.yaml
#   kubectl describe tmc orders    # the condition Mirroring has the lag
# client.properties is the file that Kafka's tools read, with ssl.truststore.type=PEM and ssl.truststore.location=ca.crt.
apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata:
  name: orders
spec:
  replicas: 3
  storage:
    size: 10Gi
  security: Secure
  mirror:
    source:
      bootstrapServers: [kafka-bootstrap.kafka.svc:9093]
      secretName: old-kafka
    topics: ["orders*"]
    # Once their producers have stopped, list the topics that are to become writable here. This cannot be undone.
    promote: []
