# Made by `make crds` out of operator/resources/; not to be edited.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.tidemark.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: tidemark.dev
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    singular: cluster
    shortNames:
      - tmc
    categories:
      - tidemark
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: A set of brokers that form one cluster.
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40 && self.metadata.name.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: "must have a metadata.name of at most 40 lower-case letters, digits and '-', beginning with a letter: its
                Services are named after it; choose another name"
            - rule: "!has(self.status) || !has(self.status.minimumReplicas) || self.spec.replicas >= oldSelf.spec.replicas ||
                self.spec.replicas >= self.status.minimumReplicas"
              message: spec.replicas must be at least status.minimumReplicas, the highest replication factor of a topic; lower the
                replicationFactor of those topics or delete them first
            - rule: "!(has(self.spec.storage) && has(oldSelf.spec.storage)) || !(has(oldSelf.spec.storage.size) &&
                isQuantity(string(oldSelf.spec.storage.size))) || (!has(self.status) || (has(self.status.storage) &&
                has(self.status.storage.volumes) && self.status.storage.volumes == 0)) || (has(self.spec.storage.size)
                && (!isQuantity(string(self.spec.storage.size)) ||
                quantity(string(self.spec.storage.size)).compareTo(quantity(string(oldSelf.spec.storage.size))) >= 0 ||
                (has(self.status.storage) && has(self.status.storage.size) && isQuantity(self.status.storage.size) &&
                quantity(string(self.spec.storage.size)).compareTo(quantity(self.status.storage.size)) >= 0)))"
              message: "spec.storage must not have a smaller size than before: volumes cannot shrink; set the old size or a greater
                one"
            - rule: "!(has(self.spec.storage) && has(oldSelf.spec.storage)) || (!has(self.status) || (has(self.status.storage) &&
                has(self.status.storage.volumes) && self.status.storage.volumes == 0)) ||
                (has(self.spec.storage.storageClass) == has(oldSelf.spec.storage.storageClass) &&
                (!has(self.spec.storage.storageClass) || self.spec.storage.storageClass ==
                oldSelf.spec.storage.storageClass))"
              message: "spec.storage must keep its storageClass: a volume cannot change its class; set the old one"
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: What the cluster shall be.
              required:
                - replicas
              x-kubernetes-validations:
                - rule: has(self.storage)
                  message: "must have storage: {size: 10Gi}, or storage: {ephemeral: true} for data that goes with its pod"
                - rule: "!has(self.brokersPerNode) || self.brokersPerNode < 1 || self.replicas % self.brokersPerNode == 0"
                  message: must have replicas that fill whole nodes; make replicas a multiple of brokersPerNode
                - rule: "!has(self.listeners) || self.listeners.all(one, !has(one.advertisedPort) ||
                    int(string(one.advertisedPort).replace('+{ordinal}', '')) +
                    (string(one.advertisedPort).endsWith('{ordinal}') ? self.replicas - 1 : 0) <= 65535)"
                  message: must have an advertisedPort of at most 65535 for every broker; begin with a smaller one
                - rule: "!has(self.http) || !has(self.http.port) || !has(self.listeners) || self.listeners.all(one, one.port !=
                    self.http.port)"
                  message: must have an http.port that no listener has; choose another port
                - rule: "!(has(self.authorization) || (has(self.security) && self.security == 'Secure') || (has(self.http) &&
                    has(self.http.security) && self.http.security == 'Secure')) || (has(self.listeners) &&
                    self.listeners.exists(one, has(one.authentication) || (has(one.security) ? one.security == 'Secure'
                    : has(self.security) && self.security == 'Secure')))"
                  message: "must have a listener with authentication: {}, or security: Secure, where it has authorization or is Secure, or
                    nobody could make ACLs"
                - rule: "!has(self.listeners) || self.listeners.all(one, !has(one.authentication) ||
                    !(has(one.authentication.certificates) || (has(one.authentication.mechanisms) &&
                    one.authentication.mechanisms.exists(name, name == 'PLAIN') &&
                    !(has(one.authentication.plainWithoutTls) && one.authentication.plainWithoutTls))) || has(one.tls)
                    || (has(one.security) ? one.security == 'Secure' : has(self.security) && self.security ==
                    'Secure'))"
                  message: "must have tls: {} on a listener with certificates or with the mechanism PLAIN, which sends passwords as they
                    are; plainWithoutTls: true accepts that"
                - rule: "(has(self.config) && has(self.config.default__dot__replication__dot__factor) &&
                    string(self.config.default__dot__replication__dot__factor).matches('^[+]?[0-9]{1,18}$') ?
                    int(string(self.config.default__dot__replication__dot__factor)) : 0) <= self.replicas"
                  message: must have at least as many replicas as config default.replication.factor; lower that or raise replicas
              x-kubernetes-preserve-unknown-fields: true
              properties:
                replicas:
                  type: integer
                  description: Number of brokers; at least the highest replication factor of a topic (status.minimumReplicas).
                  format: int32
                  minimum: 1
                  maximum: 100
                brokersPerNode:
                  type: integer
                  description: "Brokers that share a node: they are added, restarted and removed together, and the replicas of a partition
                    are kept on different nodes. Left out: brokers spread over nodes as far as possible."
                  format: int32
                  minimum: 1
                  maximum: 100
                storage:
                  type: object
                  description: Where brokers keep their data.
                  x-kubernetes-validations:
                    - rule: has(self.size) || (has(self.ephemeral) && self.ephemeral)
                      message: "must say size, such as 10Gi, or ephemeral: true for data that goes with its pod"
                    - rule: "!(has(self.ephemeral) && self.ephemeral) || !has(self.storageClass)"
                      message: "must not have both ephemeral: true and a storageClass: ephemeral data is on no volume; remove one"
                    - rule: (has(self.ephemeral) && self.ephemeral) == (has(oldSelf.ephemeral) && oldSelf.ephemeral)
                      message: "must keep ephemeral as it was: data does not move; make a new Cluster and copy the topics"
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    size:
                      description: "Room for the data of one broker: the size of its volume. May grow; may shrink only without a volume. On
                        one machine `tidemark up` warns if the disk has less."
                      maxLength: 40
                      x-kubernetes-int-or-string: true
                      x-kubernetes-validations:
                        - rule: isQuantity(string(self))
                          message: must be a quantity such as 10Gi or 500M
                        - rule: "!isQuantity(string(self)) || quantity(string(self)).isGreaterThan(quantity('0'))"
                          message: must be more than 0, such as 10Gi or 500M
                    storageClass:
                      type: string
                      description: StorageClass of the volumes; the namespace's default when left out. Cannot change once there is a volume.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                    ephemeral:
                      type: boolean
                      description: Whether the data is in the pod and is deleted with it, for tests. Cannot change.
                      default: false
                    deletionPolicy:
                      type: string
                      description: "What happens to volumes and metadata when the Cluster is deleted. Retain: they stay, and a Cluster of the
                        same name uses them again. Delete: they are deleted. Scaling down deletes the volumes of removed
                        brokers in any case."
                      default: Retain
                      enum:
                        - Retain
                        - Delete
                security:
                  type: string
                  description: "Secure: clients connect by TLS and log in, and ACLs count, unless a listener says otherwise. Open: only
                    where a listener says so. Left out: Open; or what the chart's value clusterSecurity was when the
                    Cluster was made."
                  enum:
                    - Secure
                    - Open
                listeners:
                  type: array
                  description: Where Kafka clients connect.
                  default:
                    - name: internal
                      port: 9092
                      type: internal
                  minItems: 1
                  maxItems: 8
                  x-kubernetes-validations:
                    - rule: "self.all(one, self.exists_one(other, (has(other.name) ? other.name : 'internal') == (has(one.name) ? one.name :
                        'internal')))"
                      message: "must have different names, and one at most without: it is named internal; give every listener its own"
                    - rule: self.all(one, (has(one.type) && one.type != 'internal') || !(has(one.nodePort) || has(one.serviceAnnotations) ||
                        has(one.brokerServiceAnnotations)))
                      message: must have nodePort, serviceAnnotations and brokerServiceAnnotations only where the type is nodeport or
                        loadbalancer, which have Services of their own; remove them, or set the type
                    - rule: self.all(one, !has(one.loadBalancerClass) || (has(one.type) && one.type == 'loadbalancer'))
                      message: must have a loadBalancerClass only where the type is loadbalancer; remove it, or set the type
                    - rule: self.all(one, self.exists_one(other, other.port == one.port))
                      message: must have different ports; give every listener its own
                    - rule: self.all(one, !has(one.type) || one.type != 'nodeport' || !has(one.advertisedPort) ||
                        string(one.advertisedPort).endsWith('{ordinal}'))
                      message: "must have an advertisedPort such as 31000+{ordinal} where the type is nodeport: each broker needs a port of
                        the nodes for itself"
                  items:
                    type: object
                    required:
                      - port
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      name:
                        type: string
                        description: "Name of the listener: of the pods' port, and part of its Services' names."
                        minLength: 1
                        maxLength: 12
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z](-?[a-z0-9])*$')
                            message: must be lower-case letters, digits and single '-', beginning with a letter and ending with a letter or digit
                          - rule: self != 'http'
                            message: must not be http, which is the brokers' own port; choose another name
                      port:
                        type: integer
                        description: Port of Kafka clients. In Kubernetes every broker has it; on one machine the first broker takes it, the
                          others the next ones.
                        minimum: 1
                        maximum: 65535
                        x-kubernetes-validations:
                          - rule: self != 8081
                            message: must not be 8081, on which brokers talk to each other; choose another port
                      type:
                        type: string
                        description: "internal: within Kubernetes. nodeport: every broker on a port of the nodes. loadbalancer: a load balancer
                          for each broker and one for the bootstrap address."
                        enum:
                          - internal
                          - nodeport
                          - loadbalancer
                      tls:
                        type: object
                        description: "Clients connect by TLS. {}: the certificate is of the Cluster's own authority, which clients find in the
                          ConfigMap NAME-ca. Left out: plaintext."
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          secretName:
                            type: string
                            description: "Your own certificate: a Secret of type kubernetes.io/tls in the Cluster's namespace, with tls.crt, tls.key
                              and, for clients, ca.crt. Changes are taken over without a restart. With issuerRef: the
                              Secret that cert-manager fills."
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                          issuerRef:
                            type: object
                            description: cert-manager's issuer that signs the certificate. The operator makes the Certificate.
                            required:
                              - name
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                                description: Name of the issuer.
                                minLength: 1
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                              kind:
                                type: string
                                description: Issuer, ClusterIssuer, or the kind of another issuer.
                                minLength: 1
                                maxLength: 63
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[A-Za-z][A-Za-z0-9]*$')
                                    message: must be a kind such as ClusterIssuer
                              group:
                                type: string
                                description: API group of that kind.
                                minLength: 1
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                          hosts:
                            type: array
                            description: Further names by which clients reach the listener, such as an alias of its load balancer. The certificate
                              is valid for them, and for all names that Kubernetes and advertisedHost give the brokers.
                            maxItems: 32
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: A name, which may begin with '*.', or an IP address.
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^([*][.])?[A-Za-z0-9:.-]+$')
                                  message: must be a host name or an IP address
                      authentication:
                        type: object
                        description: "Clients log in, with a user's name and password or with tokens. Left out: everybody is let in."
                        x-kubernetes-validations:
                          - rule: "!has(self.mechanisms) || !self.mechanisms.exists(one, one == 'OAUTHBEARER') || has(self.oauth) ||
                              has(self.serviceAccounts)"
                            message: "must have oauth or serviceAccounts where mechanisms has OAUTHBEARER: they say whose tokens are accepted"
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          mechanisms:
                            type: array
                            description: "How clients log in. PLAIN sends the password itself, and needs tls. OAUTHBEARER takes tokens, and is there
                              wherever oauth or serviceAccounts is. Left out: SCRAM-SHA-256 and SCRAM-SHA-512; none
                              beside certificates."
                            minItems: 1
                            maxItems: 8
                            items:
                              type: string
                              description: Kafka's name of a SASL mechanism.
                              enum:
                                - SCRAM-SHA-256
                                - SCRAM-SHA-512
                                - PLAIN
                                - OAUTHBEARER
                          oauth:
                            type: object
                            description: Clients log in with a token (OAUTHBEARER) that this issuer has signed.
                            required:
                              - issuer
                              - audience
                            x-kubernetes-validations:
                              - rule: has(self.jwksUrl) || has(self.jwks)
                                message: must have jwksUrl or jwks, which say with which keys tokens are signed
                              - rule: "!has(self.jwksUrl) || self.jwksUrl.startsWith('https://') || (has(self.localUrl) && self.localUrl &&
                                  self.jwksUrl.matches(r'^(file:///|http://(localhost|127[.][0-9.]+|\\[::1\\])(:[0-9]+)\
                                  ?/)'))"
                                message: "must have a jwksUrl that begins with https://; a file, or http on the broker's own machine, takes localUrl:
                                  true"
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              issuer:
                                type: string
                                description: "Who issues the tokens: their claim iss, character by character."
                                minLength: 1
                                maxLength: 1024
                              audience:
                                type: string
                                description: "For whom they are made: must be in their claim aud."
                                minLength: 1
                                maxLength: 1024
                              allowMissingAudience:
                                type: boolean
                                description: Also accepts tokens without the claim aud, such as Amazon Cognito's access tokens, whichever service the
                                  issuer made them for. A token with aud must still name the audience.
                              usernameClaim:
                                type: string
                                description: "Claim with the user's name. Left out: sub."
                                minLength: 1
                                maxLength: 256
                              jwksUrl:
                                type: string
                                description: "Where brokers read the issuer's public keys: at their start, every hour, and for new keys."
                                maxLength: 2048
                              proxyUrl:
                                type: string
                                description: HTTP proxy through which brokers fetch an https jwksUrl. If omitted, the variables HTTPS_PROXY and NO_PROXY
                                  of the broker's process apply.
                                maxLength: 512
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^https?://[^/@?# ]+/?$')
                                    message: must be a URL such as http://egress.example.org:3128, without credentials
                              localUrl:
                                type: boolean
                                description: jwksUrl is a file, or http on the broker's own machine, for tests. All others must be https.
                              authorities:
                                type: string
                                description: "Certificates, as PEM, that the server of jwksUrl is known by. Left out: the public authorities."
                                maxLength: 65536
                                x-kubernetes-validations:
                                  - rule: self.matches(r'-----BEGIN CERTIFICATE-----')
                                    message: must be certificates in PEM
                              jwks:
                                type: object
                                description: "The issuer's JWKS, as it is published. With jwksUrl: used until the first fetch succeeds."
                                required:
                                  - keys
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  keys:
                                    type: array
                                    description: The keys.
                                    minItems: 1
                                    maxItems: 100
                                    items:
                                      type: object
                                      required:
                                        - kty
                                      x-kubernetes-preserve-unknown-fields: true
                                      x-kubernetes-validations:
                                        - rule: "!has(self.d) && !has(self.k)"
                                          message: must be a public key, without d or k; use the JWKS that the issuer publishes
                                      properties:
                                        kty:
                                          type: string
                                          description: Type of the key. AKP keys are ignored.
                                          enum:
                                            - RSA
                                            - EC
                                            - OKP
                                            - AKP
                                        kid:
                                          type: string
                                          description: Name by which tokens refer to it.
                                          maxLength: 256
                                        use:
                                          type: string
                                          description: "sig, or left out: other keys are not used."
                                          maxLength: 256
                                        alg:
                                          type: string
                                          description: "The only algorithm that it is for. Left out: each that fits its type."
                                          maxLength: 256
                                        n:
                                          type: string
                                          description: Modulus of a key of RSA.
                                          maxLength: 2731
                                        e:
                                          type: string
                                          description: Exponent of a key of RSA.
                                          maxLength: 2731
                                        crv:
                                          type: string
                                          description: Curve of any other key.
                                          maxLength: 256
                                        x:
                                          type: string
                                          description: First coordinate of any other key.
                                          maxLength: 2731
                                        y:
                                          type: string
                                          description: Second coordinate of a key of type EC.
                                          maxLength: 2731
                                        d:
                                          type: string
                                          description: "Rejected: only public keys belong here."
                                          maxLength: 2731
                                        k:
                                          type: string
                                          description: "Rejected: only public keys belong here."
                                          maxLength: 2731
                          certificates:
                            type: object
                            description: Clients show certificates, which name them where mechanisms, oauth and serviceAccounts are left out. Where
                              they log in as well, the login names them. Needs tls.
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              mode:
                                type: string
                                description: "Required: a client without a certificate is closed. Requested: it is User:ANONYMOUS. Kafka's
                                  ssl.client.auth. Left out: Required."
                                enum:
                                  - Required
                                  - Requested
                              authorities:
                                type: string
                                description: "Certificates, as PEM, of those who sign the clients' certificates. Nobody else is trusted. Left out, on
                                  Kubernetes: an authority of the Cluster's own, which signs for Users of type
                                  Certificate."
                                maxLength: 65536
                                x-kubernetes-validations:
                                  - rule: self.matches(r'-----BEGIN CERTIFICATE-----')
                                    message: must be certificates in PEM
                              mappingRules:
                                type: array
                                description: "How a certificate's subject becomes a user's name; the first rule that fits counts. Left out: the whole
                                  subject, as User:CN=billing,O=Shop."
                                maxItems: 32
                                items:
                                  type: string
                                  description: A rule of Kafka's ssl.principal.mapping.rules.
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^(DEFAULT|RULE:.*/.*/[LU]?)$')
                                      message: must be DEFAULT or RULE:pattern/replacement/, maybe with L or U
                          plainWithoutTls:
                            type: boolean
                            description: "Accepts PLAIN on a listener without tls too: whoever can read along has the passwords."
                          serviceAccounts:
                            type: object
                            description: "{}: pods log in (OAUTHBEARER) with a token of their service account that is made for the audience
                              NAME.NAMESPACE.tidemark.internal, and are User:system:serviceaccount:NAMESPACE:NAME."
                            x-kubernetes-preserve-unknown-fields: true
                            properties: {}
                      security:
                        type: string
                        description: "Secure: the listener has tls: {} and authentication: {} where it does not say them. Open: it has only what
                          it says. Left out: as the Cluster's."
                        enum:
                          - Secure
                          - Open
                      advertisedHost:
                        type: string
                        description: "Host at which clients find a broker; may contain {pod}, {ordinal}, {podIp}, {nodeName}, {nodeIp},
                          {namespace}. Left out: what the listener's type gives."
                        minLength: 1
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([a-zA-Z0-9.-]|[{](pod|ordinal|podIp|nodeName|nodeIp|namespace)[}])+$')
                            message: must be a host name in which {pod}, {ordinal}, {podIp}, {nodeName}, {nodeIp}, {namespace} may stand for what
                              differs between brokers
                      advertisedPort:
                        description: "Port at which clients find a broker: a number, or a sum such as 31000+{ordinal}, with a port for each
                          broker. With type nodeport it must be a sum, and is the port of the nodes. Left out: what the
                          listener's type gives."
                        minimum: 1
                        maximum: 65535
                        maxLength: 16
                        x-kubernetes-int-or-string: true
                        pattern: ^[1-9][0-9]{0,4}([+][{]ordinal[}])?$
                      nodePort:
                        type: integer
                        description: "Port of the nodes where clients begin, of the Service NAME-bootstrap-LISTENER. Left out: Kubernetes
                          chooses one, and another one if the Cluster is deleted and applied again. Brokers' ports: see
                          advertisedPort."
                        minimum: 1
                        maximum: 65535
                      serviceAnnotations:
                        type: object
                        description: Annotations of all its Services, for example for the cloud's load balancers.
                        maxProperties: 32
                        additionalProperties:
                          type: string
                          maxLength: 4096
                      brokerServiceAnnotations:
                        type: object
                        description: Further annotations of the Services of single brokers; {ordinal} in a value stands for the broker's id.
                        maxProperties: 32
                        additionalProperties:
                          type: string
                          maxLength: 4096
                      loadBalancerClass:
                        type: string
                        description: "Class of load balancers for its Services. Left out: the platform's default. A change replaces the
                          Services."
                        minLength: 1
                        maxLength: 317
                        x-kubernetes-validations:
                          - rule: self.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                            message: must be the name of a label, such as topology.kubernetes.io/zone
                http:
                  type: object
                  description: "HTTP API for applications (docs/http.md). Open to everybody, unless it is Secure or all listeners have
                    authentication. Left out: it is not served."
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    port:
                      type: integer
                      description: Port of the API. In Kubernetes every broker has it, and the Service NAME-http; on one machine the first
                        broker takes it, the others the next ones.
                      default: 8082
                      minimum: 1
                      maximum: 65535
                      x-kubernetes-validations:
                        - rule: self != 8081
                          message: must not be 8081, on which brokers talk to each other; choose another port
                    tls:
                      type: object
                      description: "The API is served by HTTPS. {}: with the authority of listeners with tls: {}. Left out: plaintext."
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        secretName:
                          type: string
                          description: "Your own certificate: a Secret of type kubernetes.io/tls in the Cluster's namespace, with tls.crt, tls.key
                            and, for clients, ca.crt. Changes are taken over without a restart. With issuerRef: the
                            Secret that cert-manager fills."
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                        issuerRef:
                          type: object
                          description: cert-manager's issuer that signs the certificate. The operator makes the Certificate.
                          required:
                            - name
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            name:
                              type: string
                              description: Name of the issuer.
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                            kind:
                              type: string
                              description: Issuer, ClusterIssuer, or the kind of another issuer.
                              minLength: 1
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[A-Za-z][A-Za-z0-9]*$')
                                  message: must be a kind such as ClusterIssuer
                            group:
                              type: string
                              description: API group of that kind.
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                        hosts:
                          type: array
                          description: Further names by which clients reach the listener, such as an alias of its load balancer. The certificate
                            is valid for them, and for all names that Kubernetes and advertisedHost give the brokers.
                          maxItems: 32
                          x-kubernetes-list-type: set
                          items:
                            type: string
                            description: A name, which may begin with '*.', or an IP address.
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([*][.])?[A-Za-z0-9:.-]+$')
                                message: must be a host name or an IP address
                    security:
                      type: string
                      description: "Secure: the API has tls: {} where it does not say it, and its clients log in. Open: it has only what it
                        says. Left out: as the Cluster's."
                      enum:
                        - Secure
                        - Open
                authorization:
                  type: object
                  description: "Users may do what ACLs allow them. Left out: whoever is let in may do everything."
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    mode:
                      type: string
                      description: "Enforce: what no ACL allows is refused. Report: all is served, and brokers log what they would refuse."
                      default: Enforce
                      enum:
                        - Enforce
                        - Report
                    superUsers:
                      type: array
                      description: Who may do everything, whatever ACLs say. User:admin always may.
                      maxItems: 256
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        description: A user, as User:alice.
                        minLength: 1
                        maxLength: 1024
                        x-kubernetes-validations:
                          - rule: self.matches(r'^User:.+$')
                            message: must be written like User:alice
                config:
                  type: object
                  description: Kafka's configuration keys of brokers. Numbers, true and false need no quotes.
                  maxProperties: 128
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    audit.log.enable:
                      x-kubernetes-preserve-unknown-fields: true
                      enum:
                        - true
                        - false
                        - "true"
                        - "false"
                        - "True"
                        - "False"
                        - "TRUE"
                        - "FALSE"
                    auto.create.topics.enable:
                      x-kubernetes-preserve-unknown-fields: true
                      enum:
                        - true
                        - false
                        - "true"
                        - "false"
                        - "True"
                        - "False"
                        - "TRUE"
                        - "FALSE"
                    auto.leader.rebalance.enable:
                      x-kubernetes-preserve-unknown-fields: true
                      enum:
                        - true
                        - false
                        - "true"
                        - "false"
                        - "True"
                        - "False"
                        - "TRUE"
                        - "FALSE"
                    broker.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    compression.gzip.level:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    compression.lz4.level:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    compression.zstd.level:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    connections.max.idle.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    connections.max.reauth.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    default.replication.factor:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    fetch.max.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    follower.replication.throttled.rate:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.assignment.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.heartbeat.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.max.assignment.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.max.heartbeat.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.max.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.max.size:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.min.assignment.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.min.heartbeat.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.min.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.consumer.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.initial.rebalance.delay.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.max.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.max.size:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.min.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.assignment.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.delivery.count.limit:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.heartbeat.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.assignment.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.delivery.count.limit:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.heartbeat.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.partition.max.record.locks:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.record.lock.duration.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.share.sessions:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.max.size:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.min.assignment.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.min.delivery.count.limit:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.min.heartbeat.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.min.partition.max.record.locks:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.min.record.lock.duration.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.min.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.partition.max.record.locks:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.record.lock.duration.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    group.share.session.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    leader.replication.throttled.rate:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.cleaner.backoff.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.cleaner.dedupe.buffer.size:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.cleaner.delete.retention.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.cleaner.max.compaction.lag.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.cleaner.min.compaction.lag.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.flush.interval.messages:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.flush.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.flush.scheduler.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.index.interval.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.index.size.max.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.local.retention.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.local.retention.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.message.timestamp.after.max.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.message.timestamp.before.max.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.min.free.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.preallocate:
                      x-kubernetes-preserve-unknown-fields: true
                      enum:
                        - true
                        - false
                        - "true"
                        - "false"
                        - "True"
                        - "False"
                        - "TRUE"
                        - "FALSE"
                    log.remote.copy.lag.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.remote.copy.lag.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.retention.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.retention.check.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.retention.hours:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.retention.minutes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.retention.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.roll.hours:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.roll.jitter.hours:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.roll.jitter.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.roll.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.scrub.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.scrub.io.max.bytes.per.second:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.segment.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    log.segment.delete.delay.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.connection.creation.rate:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.connections:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.connections.per.ip:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.decompressed.message.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.incremental.fetch.session.cache.slots:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    message.max.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    min.insync.replicas:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    num.partitions:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    offset.metadata.max.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    offsets.retention.check.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    offsets.retention.minutes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    offsets.topic.num.partitions:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    offsets.topic.replication.factor:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    offsets.topic.segment.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    producer.id.expiration.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    replica.alter.log.dirs.io.max.bytes.per.second:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    replica.lag.time.max.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    share.coordinator.snapshot.update.records.per.snapshot:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    share.coordinator.state.topic.min.isr:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    share.coordinator.state.topic.num.partitions:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    share.coordinator.state.topic.replication.factor:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    share.coordinator.state.topic.segment.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    socket.request.max.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transaction.abort.timed.out.transaction.cleanup.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transaction.max.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transaction.remove.expired.transaction.cleanup.interval.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transaction.state.log.min.isr:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transaction.state.log.num.partitions:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transaction.state.log.replication.factor:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transaction.state.log.segment.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transactional.id.expiration.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    transactional.id.slots:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    unclean.leader.election.enable:
                      x-kubernetes-preserve-unknown-fields: true
                      enum:
                        - true
                        - false
                        - "true"
                        - "false"
                        - "True"
                        - "False"
                        - "TRUE"
                        - "FALSE"
                    unclean.recovery.timeout.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                rack:
                  type: object
                  description: "Spreads the replicas of a partition over racks. Needs rbac.nodes: true in the chart, unless pods have the
                    label of their node."
                  required:
                    - topologyKey
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    topologyKey:
                      type: string
                      description: Label of the nodes that names the rack, such as topology.kubernetes.io/zone.
                      minLength: 1
                      maxLength: 317
                      x-kubernetes-validations:
                        - rule: self.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                          message: must be the name of a label, such as topology.kubernetes.io/zone
                image:
                  type: string
                  description: "Image of the brokers. Empty: the image that the operator was installed with."
                  maxLength: 512
                  x-kubernetes-validations:
                    - rule: self.matches(r'^(\S*)$')
                      message: must be the name of an image, without spaces
                imagePullPolicy:
                  type: string
                  description: When nodes pull the image.
                  default: IfNotPresent
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                imagePullSecrets:
                  type: array
                  description: Secrets for the image's registry.
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      name:
                        type: string
                        description: Name of a Secret in the Cluster's namespace.
                        minLength: 1
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                resources:
                  type: object
                  description: "Resources of a broker's container. Left out: 100m CPU and 192Mi of memory, limited to 512Mi of memory."
                  x-kubernetes-validations:
                    - rule: "!(has(self.requests) && has(self.limits) && has(self.requests.cpu) && has(self.limits.cpu) &&
                        isQuantity(string(self.requests.cpu)) && isQuantity(string(self.limits.cpu))) ||
                        quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0"
                      message: must not request more cpu than the limit; lower requests.cpu or raise limits.cpu
                    - rule: "!(has(self.requests) && has(self.limits) && has(self.requests.memory) && has(self.limits.memory) &&
                        isQuantity(string(self.requests.memory)) && isQuantity(string(self.limits.memory))) ||
                        quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0"
                      message: must not request more memory than the limit; lower requests.memory or raise limits.memory
                    - rule: "!(has(self.requests) && has(self.limits) && has(self.requests.ephemeral__dash__storage) &&
                        has(self.limits.ephemeral__dash__storage) &&
                        isQuantity(string(self.requests.ephemeral__dash__storage)) &&
                        isQuantity(string(self.limits.ephemeral__dash__storage))) ||
                        quantity(string(self.requests.ephemeral__dash__storage)).compareTo(quantity(string(self.limits.\
                        ephemeral__dash__storage))) <= 0"
                      message: must not request more ephemeral-storage than the limit; lower requests.ephemeral-storage or raise
                        limits.ephemeral-storage
                    - rule: "!(has(self.limits) && has(self.limits.memory) && isQuantity(string(self.limits.memory))) ||
                        quantity(string(self.limits.memory)).compareTo(quantity('64Mi')) >= 0"
                      message: must have limits.memory of at least 64Mi, such as 512Mi; was a unit forgotten?
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    requests:
                      type: object
                      description: What a broker is guaranteed.
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        cpu:
                          description: CPUs.
                          maxLength: 40
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self))
                              message: must be a quantity such as 500m or 2
                            - rule: "!isQuantity(string(self)) || quantity(string(self)).isGreaterThan(quantity('0'))"
                              message: must be more than 0, such as 500m or 2
                        memory:
                          description: Memory in bytes.
                          maxLength: 40
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self))
                              message: must be a quantity such as 512Mi or 2Gi
                            - rule: "!isQuantity(string(self)) || quantity(string(self)).isGreaterThan(quantity('0'))"
                              message: must be more than 0, such as 512Mi or 2Gi
                        ephemeral-storage:
                          description: Room in bytes for what lies in the pod.
                          maxLength: 40
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self))
                              message: must be a quantity such as 1Gi
                            - rule: "!isQuantity(string(self)) || quantity(string(self)).isGreaterThan(quantity('0'))"
                              message: must be more than 0, such as 1Gi
                    limits:
                      type: object
                      description: What a broker may use; half of the memory is for its heap.
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        cpu:
                          description: CPUs.
                          maxLength: 40
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self))
                              message: must be a quantity such as 500m or 2
                            - rule: "!isQuantity(string(self)) || quantity(string(self)).isGreaterThan(quantity('0'))"
                              message: must be more than 0, such as 500m or 2
                        memory:
                          description: Memory in bytes.
                          maxLength: 40
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self))
                              message: must be a quantity such as 512Mi or 2Gi
                            - rule: "!isQuantity(string(self)) || quantity(string(self)).isGreaterThan(quantity('0'))"
                              message: must be more than 0, such as 512Mi or 2Gi
                        ephemeral-storage:
                          description: Room in bytes for what lies in the pod.
                          maxLength: 40
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self))
                              message: must be a quantity such as 1Gi
                            - rule: "!isQuantity(string(self)) || quantity(string(self)).isGreaterThan(quantity('0'))"
                              message: must be more than 0, such as 1Gi
                affinity:
                  type: object
                  description: Where broker pods may run, as in a pod.
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    nodeAffinity:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: object
                          required:
                            - nodeSelectorTerms
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            nodeSelectorTerms:
                              type: array
                              minItems: 1
                              maxItems: 16
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  matchExpressions:
                                    type: array
                                    description: Labels of the node.
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label or field of the node.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                            - Gt
                                            - Lt
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 253
                                  matchFields:
                                    type: array
                                    description: "Fields of the node: metadata.name."
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label or field of the node.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                            - Gt
                                            - Lt
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 253
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 16
                          items:
                            type: object
                            required:
                              - weight
                              - preference
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              weight:
                                type: integer
                                description: Weight among the preferences.
                                minimum: 1
                                maximum: 100
                              preference:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  matchExpressions:
                                    type: array
                                    description: Labels of the node.
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label or field of the node.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                            - Gt
                                            - Lt
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 253
                                  matchFields:
                                    type: array
                                    description: "Fields of the node: metadata.name."
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label or field of the node.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                            - Gt
                                            - Lt
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 253
                    podAffinity:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 16
                          items:
                            type: object
                            required:
                              - topologyKey
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              topologyKey:
                                type: string
                                description: Label of nodes that makes them one place.
                                minLength: 1
                                maxLength: 317
                                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                              labelSelector:
                                type: object
                                description: Pods that are looked for.
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 32
                                    additionalProperties:
                                      type: string
                                      maxLength: 63
                                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  matchExpressions:
                                    type: array
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label that is looked at.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 63
                                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                              namespaces:
                                type: array
                                maxItems: 64
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 63
                              namespaceSelector:
                                type: object
                                description: Namespaces of those pods.
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 32
                                    additionalProperties:
                                      type: string
                                      maxLength: 63
                                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  matchExpressions:
                                    type: array
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label that is looked at.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 63
                                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                              matchLabelKeys:
                                type: array
                                description: Labels that must be as the pod's own.
                                maxItems: 16
                                x-kubernetes-list-type: set
                                items:
                                  type: string
                                  description: Label of the pod.
                                  minLength: 1
                                  maxLength: 317
                                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                              mismatchLabelKeys:
                                type: array
                                description: Labels that must not be as the pod's own.
                                maxItems: 16
                                x-kubernetes-list-type: set
                                items:
                                  type: string
                                  description: Label of the pod.
                                  minLength: 1
                                  maxLength: 317
                                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 16
                          items:
                            type: object
                            required:
                              - weight
                              - podAffinityTerm
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              weight:
                                type: integer
                                description: Weight among the preferences.
                                minimum: 1
                                maximum: 100
                              podAffinityTerm:
                                type: object
                                required:
                                  - topologyKey
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  topologyKey:
                                    type: string
                                    description: Label of nodes that makes them one place.
                                    minLength: 1
                                    maxLength: 317
                                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                  labelSelector:
                                    type: object
                                    description: Pods that are looked for.
                                    x-kubernetes-preserve-unknown-fields: true
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 32
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                      matchExpressions:
                                        type: array
                                        maxItems: 16
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          x-kubernetes-preserve-unknown-fields: true
                                          properties:
                                            key:
                                              type: string
                                              description: Label that is looked at.
                                              minLength: 1
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              maxItems: 64
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  namespaces:
                                    type: array
                                    maxItems: 64
                                    items:
                                      type: string
                                      minLength: 1
                                      maxLength: 63
                                  namespaceSelector:
                                    type: object
                                    description: Namespaces of those pods.
                                    x-kubernetes-preserve-unknown-fields: true
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 32
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                      matchExpressions:
                                        type: array
                                        maxItems: 16
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          x-kubernetes-preserve-unknown-fields: true
                                          properties:
                                            key:
                                              type: string
                                              description: Label that is looked at.
                                              minLength: 1
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              maxItems: 64
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  matchLabelKeys:
                                    type: array
                                    description: Labels that must be as the pod's own.
                                    maxItems: 16
                                    x-kubernetes-list-type: set
                                    items:
                                      type: string
                                      description: Label of the pod.
                                      minLength: 1
                                      maxLength: 317
                                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                  mismatchLabelKeys:
                                    type: array
                                    description: Labels that must not be as the pod's own.
                                    maxItems: 16
                                    x-kubernetes-list-type: set
                                    items:
                                      type: string
                                      description: Label of the pod.
                                      minLength: 1
                                      maxLength: 317
                                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                    podAntiAffinity:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 16
                          items:
                            type: object
                            required:
                              - topologyKey
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              topologyKey:
                                type: string
                                description: Label of nodes that makes them one place.
                                minLength: 1
                                maxLength: 317
                                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                              labelSelector:
                                type: object
                                description: Pods that are looked for.
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 32
                                    additionalProperties:
                                      type: string
                                      maxLength: 63
                                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  matchExpressions:
                                    type: array
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label that is looked at.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 63
                                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                              namespaces:
                                type: array
                                maxItems: 64
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 63
                              namespaceSelector:
                                type: object
                                description: Namespaces of those pods.
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 32
                                    additionalProperties:
                                      type: string
                                      maxLength: 63
                                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  matchExpressions:
                                    type: array
                                    maxItems: 16
                                    items:
                                      type: object
                                      required:
                                        - key
                                        - operator
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                          description: Label that is looked at.
                                          minLength: 1
                                          maxLength: 317
                                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                        operator:
                                          type: string
                                          enum:
                                            - In
                                            - NotIn
                                            - Exists
                                            - DoesNotExist
                                        values:
                                          type: array
                                          maxItems: 64
                                          items:
                                            type: string
                                            maxLength: 63
                                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                              matchLabelKeys:
                                type: array
                                description: Labels that must be as the pod's own.
                                maxItems: 16
                                x-kubernetes-list-type: set
                                items:
                                  type: string
                                  description: Label of the pod.
                                  minLength: 1
                                  maxLength: 317
                                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                              mismatchLabelKeys:
                                type: array
                                description: Labels that must not be as the pod's own.
                                maxItems: 16
                                x-kubernetes-list-type: set
                                items:
                                  type: string
                                  description: Label of the pod.
                                  minLength: 1
                                  maxLength: 317
                                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 16
                          items:
                            type: object
                            required:
                              - weight
                              - podAffinityTerm
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              weight:
                                type: integer
                                description: Weight among the preferences.
                                minimum: 1
                                maximum: 100
                              podAffinityTerm:
                                type: object
                                required:
                                  - topologyKey
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  topologyKey:
                                    type: string
                                    description: Label of nodes that makes them one place.
                                    minLength: 1
                                    maxLength: 317
                                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                  labelSelector:
                                    type: object
                                    description: Pods that are looked for.
                                    x-kubernetes-preserve-unknown-fields: true
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 32
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                      matchExpressions:
                                        type: array
                                        maxItems: 16
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          x-kubernetes-preserve-unknown-fields: true
                                          properties:
                                            key:
                                              type: string
                                              description: Label that is looked at.
                                              minLength: 1
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              maxItems: 64
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  namespaces:
                                    type: array
                                    maxItems: 64
                                    items:
                                      type: string
                                      minLength: 1
                                      maxLength: 63
                                  namespaceSelector:
                                    type: object
                                    description: Namespaces of those pods.
                                    x-kubernetes-preserve-unknown-fields: true
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 32
                                        additionalProperties:
                                          type: string
                                          maxLength: 63
                                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                      matchExpressions:
                                        type: array
                                        maxItems: 16
                                        items:
                                          type: object
                                          required:
                                            - key
                                            - operator
                                          x-kubernetes-preserve-unknown-fields: true
                                          properties:
                                            key:
                                              type: string
                                              description: Label that is looked at.
                                              minLength: 1
                                              maxLength: 317
                                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                            operator:
                                              type: string
                                              enum:
                                                - In
                                                - NotIn
                                                - Exists
                                                - DoesNotExist
                                            values:
                                              type: array
                                              maxItems: 64
                                              items:
                                                type: string
                                                maxLength: 63
                                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                                  matchLabelKeys:
                                    type: array
                                    description: Labels that must be as the pod's own.
                                    maxItems: 16
                                    x-kubernetes-list-type: set
                                    items:
                                      type: string
                                      description: Label of the pod.
                                      minLength: 1
                                      maxLength: 317
                                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                  mismatchLabelKeys:
                                    type: array
                                    description: Labels that must not be as the pod's own.
                                    maxItems: 16
                                    x-kubernetes-list-type: set
                                    items:
                                      type: string
                                      description: Label of the pod.
                                      minLength: 1
                                      maxLength: 317
                                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                tolerations:
                  type: array
                  description: Taints of nodes that broker pods tolerate, as in a pod.
                  maxItems: 32
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      key:
                        type: string
                        description: Taint that is tolerated; all of them when left out.
                        minLength: 1
                        maxLength: 317
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                      operator:
                        type: string
                        enum:
                          - Exists
                          - Equal
                      value:
                        type: string
                        maxLength: 63
                      effect:
                        type: string
                        enum:
                          - NoSchedule
                          - PreferNoSchedule
                          - NoExecute
                      tolerationSeconds:
                        type: integer
                        description: How long NoExecute is tolerated; for ever when left out.
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                topologySpreadConstraints:
                  type: array
                  description: "How broker pods spread, as in a pod. Left out: evenly over racks and nodes, as far as possible."
                  maxItems: 8
                  items:
                    type: object
                    required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      maxSkew:
                        type: integer
                        description: Greatest difference between two places.
                        minimum: 1
                        maximum: 2147483647
                      topologyKey:
                        type: string
                        description: Label of nodes that makes them one place.
                        minLength: 1
                        maxLength: 317
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                      whenUnsatisfiable:
                        type: string
                        enum:
                          - DoNotSchedule
                          - ScheduleAnyway
                      labelSelector:
                        type: object
                        description: Pods that are counted; the Cluster's brokers when left out.
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          matchLabels:
                            type: object
                            maxProperties: 32
                            additionalProperties:
                              type: string
                              maxLength: 63
                              pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                          matchExpressions:
                            type: array
                            maxItems: 16
                            items:
                              type: object
                              required:
                                - key
                                - operator
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                key:
                                  type: string
                                  description: Label that is looked at.
                                  minLength: 1
                                  maxLength: 317
                                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                                operator:
                                  type: string
                                  enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                values:
                                  type: array
                                  maxItems: 64
                                  items:
                                    type: string
                                    maxLength: 63
                                    pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      matchLabelKeys:
                        type: array
                        description: Labels that must be as the pod's own.
                        maxItems: 16
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          description: Label of the pod.
                          minLength: 1
                          maxLength: 317
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                      minDomains:
                        type: integer
                        description: Fewest places.
                        minimum: 1
                        maximum: 2147483647
                      nodeAffinityPolicy:
                        type: string
                        enum:
                          - Honor
                          - Ignore
                      nodeTaintsPolicy:
                        type: string
                        enum:
                          - Honor
                          - Ignore
                priorityClassName:
                  type: string
                  description: PriorityClass of broker pods.
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                podSecurityContext:
                  type: object
                  description: "User and groups of the broker pods. Left out: as the chart says, by default 65532. {}: the platform
                    chooses, as on OpenShift."
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    runAsUser:
                      type: integer
                      description: User of the brokers' processes; the platform's choice, or the image's, when left out.
                      minimum: 1
                      maximum: 2147483647
                    runAsGroup:
                      type: integer
                      description: Their group.
                      minimum: 0
                      maximum: 2147483647
                    fsGroup:
                      type: integer
                      description: Group to which volumes are given.
                      minimum: 0
                      maximum: 2147483647
                    supplementalGroups:
                      type: array
                      description: Further groups.
                      maxItems: 16
                      items:
                        type: integer
                        minimum: 0
                        maximum: 2147483647
                podLabels:
                  type: object
                  description: Further labels of broker pods.
                  maxProperties: 32
                  x-kubernetes-validations:
                    - rule: self.all(key, key.size() <= 317 &&
                        key.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: "must have keys such as example.com/team: an optional DNS prefix with '/', then letters, digits, '-_.'"
                    - rule: self.all(key, !key.matches(r'^(app[.]kubernetes[.]io|tidemark[.]dev)/'))
                      message: "must not set keys under app.kubernetes.io/ or tidemark.dev/: the operator sets them; choose other keys"
                  additionalProperties:
                    type: string
                    maxLength: 63
                    x-kubernetes-validations:
                      - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                        message: "must be the value of a label: letters, digits, '-', '_' and '.', beginning and ending with a letter or digit"
                podAnnotations:
                  type: object
                  description: Further annotations of broker pods.
                  maxProperties: 32
                  x-kubernetes-validations:
                    - rule: self.all(key, key.size() <= 317 &&
                        key.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: "must have keys such as example.com/team: an optional DNS prefix with '/', then letters, digits, '-_.'"
                    - rule: self.all(key, !key.matches(r'^(app[.]kubernetes[.]io|tidemark[.]dev)/'))
                      message: "must not set keys under app.kubernetes.io/ or tidemark.dev/: the operator sets them; choose other keys"
                  additionalProperties:
                    type: string
                    maxLength: 16384
                podDisruptionBudget:
                  type: object
                  description: "PodDisruptionBudget of the brokers: one node at a time."
                  default:
                    enabled: true
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    enabled:
                      type: boolean
                      description: Whether there is one.
                      default: true
                networkPolicy:
                  type: object
                  description: "NetworkPolicy: Kafka and HTTP API open to all, port 8081 to brokers, operator and Prometheus."
                  default:
                    enabled: true
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    enabled:
                      type: boolean
                      description: Whether there is one.
                      default: true
                monitoring:
                  type: object
                  description: Monitoring of the brokers.
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    podMonitor:
                      type: object
                      description: PodMonitor of the brokers; needs the Prometheus operator.
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        enabled:
                          type: boolean
                          description: Whether there is one.
                          default: false
                        labels:
                          type: object
                          description: Labels by which Prometheus selects it.
                          maxProperties: 32
                          x-kubernetes-validations:
                            - rule: self.all(key, key.size() <= 317 &&
                                key.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                              message: "must have keys such as example.com/team: an optional DNS prefix with '/', then letters, digits, '-_.'"
                            - rule: self.all(key, !key.matches(r'^(app[.]kubernetes[.]io|tidemark[.]dev)/'))
                              message: "must not set keys under app.kubernetes.io/ or tidemark.dev/: the operator sets them; choose other keys"
                          additionalProperties:
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                message: "must be the value of a label: letters, digits, '-', '_' and '.', beginning and ending with a letter or digit"
                        annotations:
                          type: object
                          description: Annotations of it.
                          maxProperties: 32
                          x-kubernetes-validations:
                            - rule: self.all(key, key.size() <= 317 &&
                                key.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                              message: "must have keys such as example.com/team: an optional DNS prefix with '/', then letters, digits, '-_.'"
                            - rule: self.all(key, !key.matches(r'^(app[.]kubernetes[.]io|tidemark[.]dev)/'))
                              message: "must not set keys under app.kubernetes.io/ or tidemark.dev/: the operator sets them; choose other keys"
                          additionalProperties:
                            type: string
                            maxLength: 16384
                allowedNamespaces:
                  type: object
                  description: Namespaces whose Topics and Users may name this Cluster.
                  default:
                    from: Same
                  x-kubernetes-validations:
                    - rule: (has(self.from) && self.from == 'Names') == (has(self.names) && size(self.names) > 0)
                      message: "must have names if, and only if, it says from: Names; add names, or remove them"
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    from:
                      type: string
                      description: "Same: the Cluster's own namespace. All: any. Names: its own and those in names."
                      default: Same
                      enum:
                        - Same
                        - All
                        - Names
                    names:
                      type: array
                      description: "Namespaces besides the Cluster's own, for from: Names."
                      maxItems: 256
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        description: Name of a namespace.
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be lower-case letters, digits and '-', beginning and ending with a letter or digit
                    access:
                      type: array
                      description: What Users of other namespaces may have rights on, besides the topics that Topics of their namespace have
                        made.
                      maxItems: 32
                      items:
                        type: object
                        description: Names that Users may have rights on.
                        x-kubernetes-validations:
                          - rule: (has(self.topics) || has(self.groups) || has(self.transactionalIds))
                            message: must name topics, groups or transactionalIds
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          namespaces:
                            type: array
                            description: "For Users of these namespaces. Left out: of every allowed one."
                            minItems: 1
                            maxItems: 256
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: Name of a namespace.
                              minLength: 1
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                  message: must be lower-case letters, digits and '-', beginning and ending with a letter or digit
                          topics:
                            type: array
                            description: Names of topics. {namespace} stands for the User's namespace.
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: A name; with * at its end, every name that begins so.
                              minLength: 1
                              maxLength: 249
                          groups:
                            type: array
                            description: Names of consumer groups, likewise.
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: A name; with * at its end, every name that begins so.
                              minLength: 1
                              maxLength: 249
                          transactionalIds:
                            type: array
                            description: Transactional ids, likewise.
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: A name; with * at its end, every name that begins so.
                              minLength: 1
                              maxLength: 249
                          allow:
                            type: array
                            description: "Operations that Users may have on them. Left out: all."
                            minItems: 1
                            maxItems: 9
                            items:
                              type: string
                              description: An operation of Kafka's ACLs.
                              enum:
                                - All
                                - Read
                                - Write
                                - Create
                                - Delete
                                - Alter
                                - Describe
                                - DescribeConfigs
                                - AlterConfigs
                    adoption:
                      type: array
                      description: Existing topics that Topics of other namespaces may adopt, besides those that their namespace created.
                      maxItems: 32
                      items:
                        type: object
                        description: Lets Topics adopt existing topics, and thereby reconfigure and delete them.
                        required:
                          - namespaces
                          - topics
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          namespaces:
                            type: array
                            description: Namespaces whose Topics may adopt the topics.
                            minItems: 1
                            maxItems: 256
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: Name of a namespace.
                              minLength: 1
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                  message: must be lower-case letters, digits and '-', beginning and ending with a letter or digit
                          topics:
                            type: array
                            description: Names of topics. {namespace} stands for the Topic's namespace.
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: A topic name, or a prefix followed by *.
                              minLength: 1
                              maxLength: 249
                              x-kubernetes-validations:
                                - rule: self.matches(r'^([a-zA-Z0-9._-]|[{]namespace[}])*[*]?$')
                                  message: must be a topic name, or a prefix followed by *
                    limits:
                      type: array
                      description: Limits of other namespaces. Each limit comes from the first entry that sets it; entries that name the
                        namespace take precedence.
                      maxItems: 32
                      items:
                        type: object
                        description: Limits that apply to each of these namespaces separately.
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          namespaces:
                            type: array
                            description: Namespaces that are limited. If omitted, every namespace except the Cluster's own.
                            minItems: 1
                            maxItems: 256
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: Name of a namespace.
                              minLength: 1
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                  message: must be lower-case letters, digits and '-', beginning and ending with a letter or digit
                          topicPrefixes:
                            type: array
                            description: A Topic creates only topics whose name starts with one of these. {namespace} stands for its namespace.
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              description: A prefix of topic names, such as {namespace}. with its dot.
                              minLength: 1
                              maxLength: 249
                              x-kubernetes-validations:
                                - rule: self.matches(r'^([a-zA-Z0-9._-]|[{]namespace[}])+$')
                                  message: must be the start of a topic name, without *
                          maxPartitions:
                            type: integer
                            description: Partitions that the topics of each namespace may have in total, retained topics included.
                            format: int32
                            minimum: 0
                            maximum: 1000000
                          maxQuotas:
                            type: object
                            description: The highest quotas of each User. A User that sets none gets these.
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              producerByteRate:
                                type: integer
                                description: Bytes a second that the user's clients may send to each broker.
                                format: int64
                                minimum: 1
                                maximum: 9007199254740991
                              consumerByteRate:
                                type: integer
                                description: Bytes a second that they may read from each broker.
                                format: int64
                                minimum: 1
                                maximum: 9007199254740991
                              requestPercentage:
                                type: integer
                                description: Percent of each broker's time that their requests may take.
                                format: int64
                                minimum: 1
                                maximum: 9007199254740991
                              controllerMutationRate:
                                type: integer
                                description: Partitions a second that they may create and delete.
                                format: int64
                                minimum: 1
                                maximum: 9007199254740991
            status:
              type: object
              description: What the cluster is.
              properties:
                observedGeneration:
                  type: integer
                  description: Generation of the Cluster that this status describes.
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  type: array
                  description: What holds of the object, one entry for each type.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                    properties:
                      type:
                        type: string
                        description: What is spoken of.
                        minLength: 1
                        maxLength: 63
                      status:
                        type: string
                        description: Whether it holds.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      observedGeneration:
                        type: integer
                        description: Generation of the object that this condition describes.
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      lastTransitionTime:
                        type: string
                        description: Since when the status is what it is.
                        format: date-time
                      reason:
                        type: string
                        description: Why, in one word.
                        minLength: 1
                        maxLength: 256
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      message:
                        type: string
                        description: Why, for people, and what to do next.
                        maxLength: 32768
                replicas:
                  type: integer
                  description: Brokers that there are.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                readyReplicas:
                  type: integer
                  description: Brokers that are ready.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                minimumReplicas:
                  type: integer
                  description: Highest replication factor of a topic; spec.replicas cannot be set below it.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                selector:
                  type: string
                  description: Selects the broker pods, for autoscalers.
                  maxLength: 1024
                clusterId:
                  type: string
                  description: Kafka's id of the cluster.
                  maxLength: 64
                version:
                  type: string
                  description: Version of the operator that looks after the Cluster.
                  maxLength: 128
                security:
                  type: string
                  description: What counts while spec.security is left out.
                  enum:
                    - Secure
                    - Open
                bootstrap:
                  type: string
                  description: "Hosts and ports where clients begin: of the first internal listener, or of the first where none is."
                  maxLength: 1024
                listeners:
                  type: array
                  description: Where clients of each listener begin.
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                      - bootstrap
                    properties:
                      name:
                        type: string
                        description: Name of the listener.
                        minLength: 1
                        maxLength: 12
                      bootstrap:
                        type: string
                        description: Hosts and ports where its clients begin.
                        maxLength: 4096
                storage:
                  type: object
                  description: Volumes of the brokers.
                  properties:
                    volumes:
                      type: integer
                      description: Volumes that there are.
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    size:
                      type: string
                      description: Size of the largest.
                      maxLength: 40
                topics:
                  type: integer
                  description: Topics of the cluster.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                partitions:
                  type: integer
                  description: Partitions of the cluster.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                underReplicatedPartitions:
                  type: integer
                  description: Partitions with a replica that is not in sync.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                offlinePartitions:
                  type: integer
                  description: Partitions without a leader.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                progress:
                  type: object
                  description: How far a drain, a scaling or a reassignment has come; absent when nothing moves.
                  properties:
                    moving:
                      type: integer
                      description: Partitions that are being moved.
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    bytesLeft:
                      type: integer
                      description: Bytes that are still to be copied.
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    message:
                      type: string
                      description: What is moving, for people.
                      maxLength: 4096
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Brokers
          type: integer
          jsonPath: .status.replicas
          description: Brokers that there are
        - name: Ready
          type: integer
          jsonPath: .status.readyReplicas
          description: Brokers that are ready
        - name: Under-replicated
          type: integer
          jsonPath: .status.underReplicatedPartitions
          description: Partitions with a replica that is not in sync
        - name: Offline
          type: integer
          jsonPath: .status.offlinePartitions
          description: Partitions without a leader
        - name: Security
          type: string
          jsonPath: .status.conditions[?(@.type=="Secured")].reason
          description: What clients need
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciled")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Wanted
          type: integer
          jsonPath: .spec.replicas
          priority: 1
        - name: Progress
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].message
          priority: 1
        - name: Version
          type: string
          jsonPath: .status.version
          priority: 1
        - name: Bootstrap
          type: string
          jsonPath: .status.bootstrap
          priority: 1
