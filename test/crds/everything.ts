import type { Value } from "../harness/kubernetes/case.ts";

/** Specs and statuses with every field there is; a field that is missing here fails the tests of limits. */
const selector = {
  matchLabels: { app: "a" },
  matchExpressions: [{ key: "app", operator: "In", values: ["a"] }],
};
const networkPolicyPeers = [
  { ipBlock: { cidr: "10.0.0.0/8", except: ["10.1.0.0/16"] } },
  { namespaceSelector: selector, podSelector: selector },
];
const nodeTerm = {
  matchExpressions: [{ key: "zone", operator: "In", values: ["a"] }],
  matchFields: [{ key: "metadata.name", operator: "In", values: ["a"] }],
};
const podTerm = {
  topologyKey: "zone",
  labelSelector: selector,
  namespaces: ["a"],
  namespaceSelector: selector,
  matchLabelKeys: ["a"],
  mismatchLabelKeys: ["b"],
};
const podAffinity = {
  requiredDuringSchedulingIgnoredDuringExecution: [podTerm],
  preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: podTerm }],
};
const least = { cpu: "500m", memory: "512Mi", "ephemeral-storage": "1Mi" };
/** As much as a limit may be tried with, so that no request is above it. */
const most = { cpu: "2Gi", memory: "2Gi", "ephemeral-storage": "2Gi" };

const tls = {
  secretName: "corp",
  issuerRef: { name: "corp", kind: "ClusterIssuer", group: "cert-manager.io" },
  hosts: ["kafka.example.org"],
};
const PEM = "-----BEGIN CERTIFICATE-----\nabc\n-----END CERTIFICATE-----";
const jwk = { kty: "RSA", kid: "a", use: "sig", alg: "RS256", n: "abc", e: "AQAB", crv: "P-256", x: "abc", y: "abc" };
const certificates = { mode: "Required", authorities: PEM, mappingRules: ["DEFAULT"] };
const oauth = {
  issuer: "https://login.example.org",
  audience: "orders",
  usernameClaim: "sub",
  groupsClaim: ["groups"],
  prefix: "sso:",
  requiredClaims: { hd: "example.org" },
  jwksUrl: "https://login.example.org/keys",
  localUrl: false,
  allowMissingAudience: false,
  allowNameCollisions: false,
  proxyUrl: "http://egress.example.org:3128",
  authorities: PEM,
  jwks: { keys: [jwk] },
};

/** Has the fields of all providers. Each case keeps those of one. */
const bucket = {
  provider: "S3",
  account: "corp",
  bucket: "history",
  prefix: "kafka/production",
  endpoint: "https://s3.example.org:9000",
  region: "eu-central-1",
  forcePathStyle: true,
  credentials: {
    secretName: "s3",
    podIdentity: false,
    workloadIdentityProvider: "projects/shop/locations/a/clusters/b",
    serviceAccountAnnotations: { "example.org/role": "a" },
  },
  caSecretName: "corp",
  encryption: { type: "aws:kms", kmsKeyId: "alias/tidemark" },
};

const keyRef = { name: "a-broker-pods", key: "a", optional: true };
const env = [
  { name: "A", value: "a" },
  { name: "B", valueFrom: { secretKeyRef: keyRef } },
  { name: "C", valueFrom: { configMapKeyRef: keyRef } },
  { name: "D", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
];
const files = { items: [{ key: "a", path: "a" }], defaultMode: 0o440, optional: true };
const volumeMounts = [{ name: "v1", mountPath: "/mnt/a", subPath: "a", readOnly: true }];

export const wholeCluster: Value = {
  replicas: 100,
  security: "Secure",
  storage: {
    replaceOutdatedVolumes: true,
    volumeAttributesClass: "gold",
    maxSize: "100Gi",
    pvcLabels: { team: "shop" },
    pvcAnnotations: { "example.com/backup": "daily" },
    replaceLostVolumes: true,
    localStorageClasses: ["nvme"],
    size: "1Gi",
    storageClass: "fast",
    ephemeral: false,
    deletionPolicy: "Retain",
  },
  objectStore: bucket,
  demotedBrokers: [0],
  balancing: { enabled: true, excludedTopics: ["audit", "logs-*"], minGainPercent: 20, cooldown: "30m" },
  topicDeletionDelay: "1h",
  backup: { window: "7d", interval: "5s", autoRestore: true },
  restore: { source: bucket, clusterId: "abc", name: "before-upgrade", allowPartial: false },
  listeners: [
    {
      name: "a",
      port: 9092,
      type: "loadbalancer",
      tls,
      authentication: {
        mechanisms: ["SCRAM-SHA-512"],
        oauth,
        serviceAccounts: {},
        certificates,
        plainWithoutTls: false,
      },
      security: "Open",
      advertisedHost: "{pod}.x",
      advertisedPort: "31000+{ordinal}",
      nodePort: 30100,
      serviceAnnotations: { "example.org/scheme": "internal" },
      brokerServiceAnnotations: { "example.org/hostname": "broker-{ordinal}.example.org" },
      loadBalancerClass: "example.org/fast",
      loadBalancerSourceRanges: ["10.0.0.0/8"],
    },
    {
      name: "b",
      port: 9094,
      tls: {},
      authentication: {},
      expose: {
        type: "tlsroute",
        hostTemplate: "{pod}.example.org",
        bootstrap: { host: "kafka.example.org", port: 443 },
        parentRefs: [{ name: "a", namespace: "a", sectionName: "a", port: 443, kind: "Gateway", group: "a.io" }],
        routeAnnotations: { "example.org/ttl": "60" },
      },
      networkPolicyPeers,
    },
  ],
  http: { port: 8082, tls, security: "Open", schemaRegistry: {}, records: false, networkPolicyPeers },
  mirror: {
    source: { bootstrapServers: ["kafka.example.org:9093"], secretName: "source" },
    topics: ["orders*"],
    groups: ["billing*"],
    acls: true,
    promote: ["orders"],
    accept: ["group:billing"],
    schemaRegistry: { url: "https://schemas.example.org", secretName: "registry" },
    serviceAccountAnnotations: { "example.org/role": "a" },
    shards: 2,
    megabytesPerSecond: 50,
    resources: { requests: least, limits: most },
  },
  console: {
    listener: "a",
    anonymous: "ReadOnly",
    oidc: {
      url: "https://kafka.example.org/kafka",
      clientId: "a",
      secretName: "a",
      scopes: ["email"],
      parameters: { prompt: "login" },
      token: "Id",
    },
    readOnly: true,
    tls,
    plaintext: false,
    hosts: ["kafka.example.org"],
    basePath: "/kafka",
    idleTimeoutSeconds: 600,
    schemaRegistry: { url: "https://schemas.example.org", secretName: "registry" },
    networkPolicyPeers,
    resources: { requests: least, limits: most },
  },
  authorization: { mode: "Report", superUsers: ["User:root"] },
  config: { "log.cleanup.policy": "delete" },
  brokersPerNode: 1,
  rack: { topologyKey: "topology.kubernetes.io/zone" },
  image: "example.org/tidemark:1",
  imagePullPolicy: "Always",
  imagePullSecrets: [{ name: "a" }],
  resources: { requests: least, limits: most },
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [nodeTerm] },
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: nodeTerm }],
    },
    podAffinity,
    podAntiAffinity: podAffinity,
  },
  tolerations: [{ key: "a", operator: "Equal", value: "b", effect: "NoExecute", tolerationSeconds: 30 }],
  topologySpreadConstraints: [
    {
      maxSkew: 1,
      topologyKey: "zone",
      whenUnsatisfiable: "ScheduleAnyway",
      labelSelector: selector,
      matchLabelKeys: ["a"],
      minDomains: 1,
      nodeAffinityPolicy: "Honor",
      nodeTaintsPolicy: "Ignore",
    },
  ],
  priorityClassName: "high",
  podSecurityContext: { runAsUser: 1000, runAsGroup: 0, fsGroup: 1000, supplementalGroups: [5] },
  logLevel: "debug",
  env,
  volumes: [
    { name: "v", configMap: { name: "a", ...files } },
    { name: "v1", secret: { secretName: "a-broker-pods", ...files } },
    { name: "v2", emptyDir: { medium: "Memory", sizeLimit: "1Mi" } },
  ],
  volumeMounts,
  sidecars: [
    {
      name: "agent",
      image: "agent:1",
      imagePullPolicy: "Always",
      command: ["a"],
      args: ["a"],
      env,
      ports: [{ name: "agent", containerPort: 2020, protocol: "TCP" }],
      resources: { requests: least, limits: most },
      volumeMounts,
    },
  ],
  podLabels: { "example.org/team": "a" },
  podAnnotations: { "example.org/note": "anything at all" },
  podDisruptionBudget: { enabled: true },
  networkPolicy: { enabled: true },
  monitoring: {
    networkPolicyPeers,
    podMonitor: { enabled: true, labels: { release: "a" }, annotations: { note: "a" } },
  },
  allowedNamespaces: {
    from: "Names",
    names: ["a"],
    selector,
    access: [{ namespaces: ["a"], topics: ["a"], groups: ["{namespace}.*"], transactionalIds: ["a"], allow: ["Read"] }],
    adoption: [{ namespaces: ["a"], topics: ["legacy"] }],
    limits: [
      {
        namespaces: ["a"],
        topicPrefixes: ["{namespace}."],
        maxPartitions: 100,
        replicationFactor: { min: 1, max: 100 },
        topicConfig: [
          { key: "cleanup.policy", values: ["delete"] },
          { key: "retention.ms", min: 0, max: Number.MAX_SAFE_INTEGER },
        ],
        maxStorage: "10Gi",
        totalQuotas: { producerByteRate: 1000, consumerByteRate: 1000 },
        maxQuotas: { producerByteRate: 1000, consumerByteRate: 1000, requestPercentage: 50, controllerMutationRate: 5 },
      },
    ],
  },
};

const conditions = ["Ready", "Reconciled"].map((type) => ({
  type,
  status: "True",
  observedGeneration: 1,
  lastTransitionTime: "2026-01-02T03:04:05Z",
  reason: "AllWell",
  message: "3 of 3 brokers are ready",
}));

const TIME = "2026-05-01T12:00:00Z";

export const wholeClusterStatus: Value = {
  observedGeneration: 1,
  conditions,
  initialized: true,
  replicas: 3,
  readyReplicas: 3,
  minimumReplicas: 3,
  selector: "tidemark.dev/cluster=a",
  clusterId: "abc",
  version: "0.2.0",
  image: "tidemark:0.2.0",
  brokerVersion: "0.1.0",
  lastHeartbeatTime: "2026-01-01T00:00:00Z",
  security: "Open",
  bootstrap: "a-bootstrap.default.svc:9092",
  listeners: [{ name: "a", bootstrap: "10.0.0.1:31000" }],
  console: { url: "https://a-console.default.svc:8443/" },
  storage: { volumes: 3, size: "10Gi" },
  retiringNodes: ["node-1"],
  healing: { movingPartitions: 2, queuedPartitions: 5, blockedPartitions: 1 },
  balancing: { state: "Moving", remainingPartitions: 4 },
  demotedBrokers: [
    {
      id: 0,
      node: "a",
      reason: "SlowDisk",
      message: "Demoted.",
      since: "2026-01-01T00:00:00Z",
      affectedPartitions: 1,
      progress: "The broker has been healthy for the last 7 s.",
    },
  ],
  suspectBrokers: [{ id: 1, node: "b", reason: "Pauses", message: "Slow.", obstacle: "OtherBrokerDemoted" }],
  pendingTopicDeletions: { count: 1, topics: [{ name: "a", resource: "b/a", deleteAt: TIME }], message: "To keep it" },
  backup: { from: TIME, to: TIME, ageSeconds: 3, updatedAt: TIME, erasureDelays: ["a pin keeps deleted records"] },
  restore: {
    ...{ phase: "Loading", sourceClusterId: "abc", point: "a", pointTime: TIME, partial: false },
    ...{ dependsOnSource: true, sourceExpiresAt: TIME, partitions: 3, loadedPartitions: 1 },
    ...{ historyBytes: 10, copiedBytes: 1, topicsWithPausedRetention: 2 },
  },
  topics: 2,
  partitions: 30,
  underReplicatedPartitions: 1,
  offlinePartitions: 0,
  progress: { moving: 2, bytesLeft: 10, outdatedVolumes: 2, outdatedBytes: 20, message: "broker 3 is drained" },
};

export const wholeTopic: Value = {
  clusterRef: { name: "c", namespace: "n" },
  topicName: "Orders_1.eu",
  partitions: 24,
  replicationFactor: 3,
  config: { "cleanup.policy": "delete" },
  unmanagedConfig: ["retention.ms"],
  sharedWith: { read: ["a"], write: ["a"] },
  deletionPolicy: "Retain",
  skipDeletionDelay: true,
};

export const wholeTopicStatus: Value = {
  observedGeneration: 1,
  conditions,
  topicName: "Orders_1.eu",
  topicId: "abc",
  partitions: 24,
  replicationFactor: 3,
  underReplicatedPartitions: 0,
  offlinePartitions: 0,
  reassigningPartitions: 0,
  bytesLeft: 0,
  mirror: "copying",
  warning: "retention.ms=5 deletes records that the source keeps",
  keptConfig: { "retention.ms": "-1" },
  takesOverFrom: "default/old",
  advice: "Raise the replication factor to 3.",
};

export const wholeUser: Value = {
  clusterRef: { name: "c", namespace: "n" },
  username: "billing",
  authentication: { type: "Password", group: "payments" },
  access: [
    {
      topics: ["orders", "payments-*"],
      groups: ["billing"],
      transactionalIds: ["billing-*"],
      roles: ["Producer", "Consumer"],
      allow: ["Read", "Write"],
    },
  ],
  acls: [
    {
      type: "Deny",
      resource: { type: "Topic", name: "secrets-", patternType: "Prefixed" },
      operations: ["All"],
      host: "10.0.0.0/8",
    },
  ],
  quotas: { producerByteRate: 1, consumerByteRate: 1, requestPercentage: 1, controllerMutationRate: 1 },
  secretName: "billing",
  secretMetadata: { labels: { team: "a" }, annotations: { note: "a" } },
  passwordSecretRef: { name: "a", key: "password" },
  passwordOverlapSeconds: 60,
  listener: "internal",
  deletionPolicy: "Retain",
};

export const wholeUserStatus: Value = {
  observedGeneration: 1,
  conditions,
  username: "billing",
  binding: { name: "billing-kafka" },
  takesOverFrom: "default/old",
  otherAcls: ["Allow Read on topic orders"],
};

export const wholeSchema: Value = {
  clusterRef: { name: "c", namespace: "n" },
  subject: "orders-value",
  schemaType: "PROTOBUF",
  compatibility: "FULL",
  versions: [{ schema: 'import "money.proto";', references: [{ name: "money.proto", subject: "money", version: 1 }] }],
};

export const wholeSchemaStatus: Value = {
  observedGeneration: 1,
  conditions,
  subject: "orders-value",
  compatibility: "FULL",
  versions: [{ version: 2, id: 7 }],
  latestVersion: 2,
  latestId: 7,
};

export const wholeShard: Value = {
  kind: "Rows",
  controllerEpoch: 3,
  sequence: 7,
  writer: "tidemark-operator-0",
  data: "anything",
};
