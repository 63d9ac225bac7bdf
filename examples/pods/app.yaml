# An application of examples/quickstart.yaml. It prints the records of `cities`: kubectl logs app
apiVersion: v1
kind: Pod
metadata:
  name: app
spec:
  containers:
    - name: app
      # The image that the chart was installed with. Kafka's own tools accept the same file.
      image: docker.io/local/tidemark:0.8.0
      command: [tidemark, consume, cities, --group, app, --command-config, /etc/kafka/client.properties]
      volumeMounts:
        - { name: kafka, mountPath: /etc/kafka, readOnly: true }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
  volumes:
    - name: kafka
      secret: { secretName: app-kafka }
