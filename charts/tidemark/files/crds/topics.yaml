# Made by `make crds` out of operator/resources/; not to be edited.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: topics.tidemark.dev
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: tidemark.dev
  names:
    kind: Topic
    listKind: TopicList
    plural: topics
    singular: topic
    shortNames:
      - tmt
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
          description: A topic of a Cluster.
          required:
            - spec
          x-kubernetes-validations:
            - rule: has(self.spec.topicName) || self.metadata.name.size() <= 249
              message: "must have a spec.topicName of at most 249 characters: metadata.name is longer"
            - rule: "(has(self.spec.topicName) ? self.spec.topicName : self.metadata.name) == (has(oldSelf.spec.topicName) ?
                oldSelf.spec.topicName : self.metadata.name)"
              message: "spec.topicName must stay as it was: topics cannot be renamed; make a new Topic"
            - rule: "!has(self.spec.partitions) || !has(self.status) || !has(self.status.partitions) || self.spec.partitions >=
                self.status.partitions || (has(oldSelf.spec.partitions) && self.spec.partitions ==
                oldSelf.spec.partitions)"
              message: "spec.partitions must be at least status.partitions, which there are: fewer would lose records"
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: What the topic shall be.
              required:
                - clusterRef
              x-kubernetes-validations:
                - rule: "!has(self.replicationFactor) || (has(self.config) && has(self.config.min__dot__insync__dot__replicas) &&
                    string(self.config.min__dot__insync__dot__replicas).matches('^[+]?[0-9]{1,18}$') ?
                    int(string(self.config.min__dot__insync__dot__replicas)) : 0) <= self.replicationFactor"
                  message: must not have config min.insync.replicas above replicationFactor; lower it or raise replicationFactor
                - rule: "!has(self.partitions) || !has(oldSelf.partitions) || self.partitions >= oldSelf.partitions"
                  message: "must not have fewer partitions than before: records would be lost; set the old number or make a new topic"
              x-kubernetes-preserve-unknown-fields: true
              properties:
                clusterRef:
                  type: object
                  description: The Cluster that has the topic. Cannot change.
                  required:
                    - name
                  x-kubernetes-validations:
                    - rule: self.name == oldSelf.name && has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) ||
                        self.__namespace__ == oldSelf.__namespace__)
                      message: "must stay as it was: a topic cannot move to another Cluster; make a new Topic there"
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
                      description: Namespace of the Cluster, which must allow the Topic's; the Topic's own when left out.
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                          message: must be lower-case letters, digits and '-', beginning and ending with a letter or digit
                topicName:
                  type: string
                  description: The topic's name in Kafka; the object's own name when left out. Cannot change.
                  minLength: 1
                  maxLength: 249
                  x-kubernetes-validations:
                    - rule: self.matches(r'^([.]*[a-zA-Z0-9_-][a-zA-Z0-9._-]*|[.]{3,})$')
                      message: must be letters, digits, '.', '_' and '-', and neither '.' nor '..'
                partitions:
                  type: integer
                  description: "Number of partitions; may grow, never shrink. Left out: `num.partitions`, and clients may change it."
                  format: int32
                  minimum: 1
                  maximum: 100000
                replicationFactor:
                  type: integer
                  description: "Replicas of each partition. Left out: `default.replication.factor`, and clients may change it."
                  format: int32
                  minimum: 1
                  maximum: 100
                config:
                  type: object
                  description: "Kafka's configuration keys of the topic: these are enforced, all others are the cluster's default.
                    Numbers, true and false need no quotes."
                  maxProperties: 128
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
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
                    delete.retention.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    errors.deadletterqueue.group.enable:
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
                    file.delete.delay.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    flush.messages:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    flush.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    index.interval.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    internal.segment.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    local.retention.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    local.retention.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.compaction.lag.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.decompressed.message.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    max.message.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    message.timestamp.after.max.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    message.timestamp.before.max.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    min.compaction.lag.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    min.insync.replicas:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    preallocate:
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
                    remote.copy.lag.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    remote.copy.lag.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    remote.log.copy.disable:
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
                    remote.log.delete.on.disable:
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
                    remote.storage.enable:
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
                    retention.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    retention.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    segment.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    segment.index.bytes:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    segment.jitter.ms:
                      x-kubernetes-int-or-string: true
                      maxLength: 20
                      pattern: ^[+-]?[0-9]{1,19}$
                    segment.ms:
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
                unmanagedConfig:
                  type: array
                  description: Configuration keys that the operator leaves to clients.
                  maxItems: 128
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    minLength: 1
                    maxLength: 249
                deletionPolicy:
                  type: string
                  description: Whether the topic and its records are deleted with the Topic, or stay.
                  default: Delete
                  enum:
                    - Delete
                    - Retain
            status:
              type: object
              description: What the topic is.
              properties:
                observedGeneration:
                  type: integer
                  description: Generation of the Topic that this status describes.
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
                topicName:
                  type: string
                  description: Name in Kafka.
                  maxLength: 249
                topicId:
                  type: string
                  description: Kafka's id of the topic. It changes when the topic is deleted and created again.
                  maxLength: 64
                partitions:
                  type: integer
                  description: Partitions that there are.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                replicationFactor:
                  type: integer
                  description: Copies of each partition.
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
                reassigningPartitions:
                  type: integer
                  description: Partitions that are being moved.
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                bytesLeft:
                  type: integer
                  description: Bytes that are still to be copied while partitions are being moved.
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Partitions
          type: integer
          jsonPath: .status.partitions
          description: Partitions that there are
        - name: RF
          type: integer
          jsonPath: .status.replicationFactor
          description: Copies of each partition
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Under-replicated
          type: integer
          jsonPath: .status.underReplicatedPartitions
          description: Partitions with a replica that is not in sync
        - name: Offline
          type: integer
          jsonPath: .status.offlinePartitions
          description: Partitions without a leader
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Reconciled")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Topic name
          type: string
          jsonPath: .status.topicName
          priority: 1
        - name: Topic ID
          type: string
          jsonPath: .status.topicId
          priority: 1
        - name: Cluster namespace
          type: string
          jsonPath: .spec.clusterRef.namespace
          priority: 1
