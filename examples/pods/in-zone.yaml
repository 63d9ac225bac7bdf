# A consumer that reads from the replicas in its own zone. Its Cluster `orders` has the `rack` and
# `replica.selector.class` of examples/production.yaml, and a User `shipping` that may use this topic and group.
apiVersion: v1
kind: Pod
metadata:
  name: shipping
spec:
  containers:
    - name: consumer
      image: docker.io/apache/kafka:4.1.1
      command: [/opt/kafka/bin/kafka-console-consumer.sh]
      args:
        - --bootstrap-server=orders-bootstrap:9092
        - --consumer.config=/etc/kafka-client/client.properties
        - --topic=orders
        - --group=shipping
        - --consumer-property=client.rack=$(ZONE)
      env:
        # Since 1.35, Kubernetes copies this label from the node. Without it ZONE is empty, and leaders serve the pod.
        - name: ZONE
          valueFrom:
            fieldRef:
              fieldPath: metadata.labels['topology.kubernetes.io/zone']
      volumeMounts:
        - { name: kafka, mountPath: /etc/kafka-client, readOnly: true }
  volumes:
    - name: kafka
      secret: { secretName: shipping-kafka }
