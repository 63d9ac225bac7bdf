# A pod that lists topics with Kafka's own tool, and authenticates with its service account token, not a password.
# Its Cluster is `orders` in the namespace `shop`, with `authentication: {serviceAccounts: {}}` on its listener.
# It sees only the topics that a User `billing` with `authentication: {type: ServiceAccount}` may use.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: billing
  namespace: shop
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: billing-kafka
  namespace: shop
data:
  client.properties: |
    security.protocol=SASL_SSL
    ssl.truststore.type=PEM
    ssl.truststore.location=/etc/kafka-ca/ca.crt
    sasl.mechanism=OAUTHBEARER
    sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
    sasl.oauthbearer.token.endpoint.url=file:///var/run/kafka/token
    sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;
---
apiVersion: v1
kind: Pod
metadata:
  name: billing
  namespace: shop
spec:
  serviceAccountName: billing
  restartPolicy: Never
  containers:
    - name: topics
      image: docker.io/apache/kafka:4.1.1
      command: [/opt/kafka/bin/kafka-topics.sh]
      args: [--bootstrap-server, "orders-bootstrap:9092", --command-config, /etc/kafka-client/client.properties, --list]
      env:
        # The Java client reads tokens only from the URLs listed here.
        - name: KAFKA_OPTS
          value: -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file:///var/run/kafka/token
      volumeMounts:
        - { name: token, mountPath: /var/run/kafka, readOnly: true }
        - { name: client, mountPath: /etc/kafka-client, readOnly: true }
        - { name: ca, mountPath: /etc/kafka-ca, readOnly: true }
  volumes:
    - name: ca
      configMap: { name: orders-ca }
    - name: token
      projected:
        sources:
          - serviceAccountToken:
              # NAME.NAMESPACE of the Cluster.
              audience: orders.shop.tidemark.internal
              expirationSeconds: 3600
              path: token
    - name: client
      configMap: { name: billing-kafka }
