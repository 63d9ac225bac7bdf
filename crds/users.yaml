# Made by `make crds` out of operator/resources/; not to be edited.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: users.tidemark.dev
spec:
  group: tidemark.dev
  names:
    kind: User
    listKind: UserList
    plural: users
    singular: user
    shortNames:
      - tmu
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
          description: "A user of a Cluster: its password, its rights, and a Secret with which its clients connect."
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 200
              message: must have a metadata.name of at most 200 characters; choose another name
            - rule: "(has(self.spec.username) ? self.spec.username : self.metadata.name) == (has(oldSelf.spec.username) ?
                oldSelf.spec.username : self.metadata.name)"
              message: "spec.username must stay as it was: users cannot be renamed; make a new User"
            - rule: "!has(oldSelf.status) || !has(oldSelf.status.binding) || (has(self.spec.secretName) ? self.spec.secretName :
                self.metadata.name + '-kafka') == (has(oldSelf.spec.secretName) ? oldSelf.spec.secretName :
                self.metadata.name + '-kafka')"
              message: "spec.secretName must stay as it was: clients use that Secret; make a new User"
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: What the user shall be.
              required:
                - clusterRef
              x-kubernetes-validations:
                - rule: self.authentication.type == 'Password' || !(has(self.passwordSecretRef) || has(self.passwordOverlapSeconds))
                  message: must have passwordSecretRef, passwordOverlapSeconds only where authentication.type is Password; remove them
                - rule: self.authentication.type != 'None' || !(has(self.secretName) || has(self.secretMetadata) || has(self.listener))
                  message: "must not have secretName, secretMetadata, listener where authentication.type is None: there is no Secret"
              x-kubernetes-preserve-unknown-fields: true
              properties:
                clusterRef:
                  type: object
                  description: The Cluster that has the user. Cannot change.
                  required:
                    - name
                  x-kubernetes-validations:
                    - rule: self.name == oldSelf.name && has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) ||
                        self.__namespace__ == oldSelf.__namespace__)
                      message: "must stay as it was: a user cannot move to another Cluster; make a new User there"
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      description: Name of the Cluster.
                      minLength: 1
                      maxLength: 40
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z]([-a-z0-9]*[a-z0-9])?$')
                          message: must be lower-case letters, digits and '-', beginning with a letter and ending with a letter or digit
                    namespace:
                      type: string
                      description: Namespace of the Cluster, which must allow the User's; the User's own when left out.
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                          message: must be lower-case letters, digits and '-', beginning and ending with a letter or digit
                username:
                  type: string
                  description: The user's name in Kafka, or that of the service account; the object's own name when left out. Where the
                    Cluster is in another namespace, NAMESPACE. stands before it. Cannot change.
                  minLength: 1
                  maxLength: 255
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[!-~]+( +[!-~]+)*$')
                      message: must be printable ASCII characters, without spaces around them
                authentication:
                  type: object
                  description: How the user proves who it is. Cannot change.
                  default:
                    type: Password
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: "must stay as it was: make a new User for another way to log in"
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    type:
                      type: string
                      description: "Password: the user logs in with a password, which stands in a Secret. ServiceAccount: pods log in with the
                        token of their service account. Certificate: the user shows a certificate that the Cluster
                        signs, and is CN=NAME. None: the name is known to Kafka already, and gets rights only."
                      default: Password
                      enum:
                        - Password
                        - ServiceAccount
                        - Certificate
                        - None
                access:
                  type: array
                  description: What the user may do, by names and roles.
                  maxItems: 32
                  items:
                    type: object
                    description: Rights on topics, groups and transactional ids.
                    x-kubernetes-validations:
                      - rule: (has(self.topics) || has(self.groups) || has(self.transactionalIds)) && (has(self.roles) || has(self.allow))
                        message: must name topics, groups or transactionalIds, and have roles or allow
                      - rule: "!has(self.groups) || (has(self.roles) && 'Consumer' in self.roles) || (has(self.allow) && self.allow.exists(one,
                          one in ['All', 'Read', 'Delete', 'Describe', 'DescribeConfigs', 'AlterConfigs']))"
                        message: must give groups the role Consumer, or allow one of All, Read, Delete, Describe, DescribeConfigs, AlterConfigs
                      - rule: "!has(self.transactionalIds) || (has(self.roles) && 'Producer' in self.roles) || (has(self.allow) &&
                          self.allow.exists(one, one in ['All', 'Write', 'Describe']))"
                        message: must give transactionalIds the role Producer, or allow one of All, Write, Describe
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      topics:
                        type: array
                        description: Names of topics.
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
                        description: Names of consumer groups.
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
                        description: Transactional ids.
                        minItems: 1
                        maxItems: 32
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          description: A name; with * at its end, every name that begins so.
                          minLength: 1
                          maxLength: 249
                      roles:
                        type: array
                        description: "Producer: writes to the topics, also idempotently, and in transactions by the transactional ids. A User of
                          the Cluster's namespace that names none has those that begin with its name, except the ids of
                          other Users. Consumer: reads the topics, as a member of the groups."
                        minItems: 1
                        maxItems: 2
                        items:
                          type: string
                          description: What a client is.
                          enum:
                            - Producer
                            - Consumer
                      allow:
                        type: array
                        description: Single operations. Read, Write, Delete and Alter include Describe.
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
                acls:
                  type: array
                  description: Further rights, as ACLs of Kafka.
                  maxItems: 32
                  items:
                    type: object
                    description: An ACL of Kafka, for what access cannot say.
                    required:
                      - resource
                      - operations
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      type:
                        type: string
                        description: Deny wins over every Allow.
                        enum:
                          - Allow
                          - Deny
                      resource:
                        type: object
                        description: What it is about.
                        required:
                          - type
                        x-kubernetes-validations:
                          - rule: has(self.name) == (self.type != 'Cluster')
                            message: must have a name, unless its type is Cluster
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          type:
                            type: string
                            description: Kind of resource.
                            enum:
                              - Topic
                              - Group
                              - TransactionalId
                              - Cluster
                          name:
                            type: string
                            description: "Its name; * alone: all of them."
                            minLength: 1
                            maxLength: 249
                          patternType:
                            type: string
                            description: "Prefixed: every name that begins so."
                            enum:
                              - Literal
                              - Prefixed
                      operations:
                        type: array
                        description: What is allowed or denied.
                        minItems: 1
                        maxItems: 11
                        items:
                          type: string
                          description: An operation.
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
                            - ClusterAction
                            - IdempotentWrite
                      host:
                        type: string
                        description: "Address of the client, or a range such as 10.0.0.0/8. Left out: any."
                        minLength: 1
                        maxLength: 49
                        x-kubernetes-validations:
                          - rule: self == '*' || isIP(self) || isCIDR(self)
                            message: must be an address, a range such as 10.0.0.0/8, or *
                quotas:
                  type: object
                  description: "How much the user's clients may do (docs/quotas.md). Left out: tools set it."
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
                secretName:
                  type: string
                  description: Name of the Secret with all that a client needs; NAME-kafka when left out. Cannot change once it is there.
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                secretMetadata:
                  type: object
                  description: Further labels and annotations of the Secret.
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    labels:
                      type: object
                      description: Labels of the Secret.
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
                      description: Annotations of the Secret.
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
                passwordSecretRef:
                  type: object
                  description: "Where the password stands. Left out: a random one is made."
                  required:
                    - name
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      description: Name of a Secret in the User's namespace.
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: must be lower-case letters, digits, '-' and '.', beginning and ending with a letter or digit
                    key:
                      type: string
                      description: Key in it.
                      default: password
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[-._a-zA-Z0-9]+$')
                          message: "must be the key of a Secret: letters, digits, '-', '_' and '.'"
                passwordOverlapSeconds:
                  type: integer
                  description: "How long the password before stays valid beside a new one. 0: it ends at once."
                  format: int32
                  minimum: 0
                  maximum: 2592000
                listener:
                  type: string
                  description: "Listener of the Cluster to which the Secret leads. Left out: one where clients log in, and rather one
                    inside Kubernetes."
                  minLength: 1
                  maxLength: 12
                deletionPolicy:
                  type: string
                  description: Whether the user, with its password and rights, is deleted with the User, or stays.
                  default: Delete
                  enum:
                    - Delete
                    - Retain
            status:
              type: object
              description: What the user is.
              properties:
                observedGeneration:
                  type: integer
                  description: Generation of the User that this status describes.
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
                username:
                  type: string
                  description: "Name in Kafka: User:NAME in ACLs."
                  maxLength: 1024
                binding:
                  type: object
                  description: The Secret for clients, as Service Binding names it.
                  required:
                    - name
                  properties:
                    name:
                      type: string
                      description: Name of the Secret.
                      maxLength: 253
                otherAcls:
                  type: array
                  description: "ACLs of the same user that tools have made: the User leaves them alone."
                  maxItems: 16
                  items:
                    type: string
                    description: An ACL.
                    maxLength: 1024
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Username
          type: string
          jsonPath: .status.username
          description: Name in Kafka
        - name: Secret
          type: string
          jsonPath: .status.binding.name
          description: All that a client needs
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciled")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Authentication
          type: string
          jsonPath: .spec.authentication.type
          priority: 1
        - name: Cluster namespace
          type: string
          jsonPath: .spec.clusterRef.namespace
          priority: 1
