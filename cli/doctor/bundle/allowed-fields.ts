import * as naming from "../../../operator/specs/naming.ts";

/* What a bundle may contain. A string in any other field is omitted, so a new field stays out until it is listed. */

const namesIn = (...lists: readonly string[]): string[] => lists.flatMap((list) => list.trim().split(/\s+/));

const KUBERNETES_FIELDS = `
  apiVersion kind name namespace uid resourceVersion finalizers type status phase image imageID imagePullPolicy
  nodeName serviceAccountName priorityClassName schedulerName restartPolicy qosClass hostIP podIP ip clusterIP hostname
  cpu memory storage ephemeral-storage sizeLimit storageClassName volumeAttributesClassName volumeName volumeMode
  accessModes claimName secretName mountPath fieldPath protocol port targetPort operator effect topologyKey key values
  whenUnsatisfiable podManagementPolicy currentRevision updateRevision minAvailable maxUnavailable policyTypes cidr
  externalTrafficPolicy loadBalancerClass loadBalancerSourceRanges component reportingComponent host startedAt
  finishedAt kubeletVersion containerRuntimeVersion kernelVersion osImage architecture gitVersion platform drop
  selector medium subPath except nodeAffinityPolicy nodeTaintsPolicy matchLabelKeys sectionName whenDeleted whenScaled
  dnsPolicy preemptionPolicy unhealthyPodEvictionPolicy`;

const TIDEMARK_FIELDS = `
  cluster clusterId sourceClusterId topic topicId topicName topics excludedTopics topicPrefixes group groups user
  username users superUsers principal transactionalId transactionalIds clientId subject resource resourceType
  patternType permission operation operations namespaces names owner broker brokers controller leader rack node id
  incarnation storageId generation madeIn version abilities listener bootstrap bootstrapServers kafka address remote
  advertisedHost advertisedPort hosts mechanism mechanisms security mode provider bucket region size maxSize
  storageClass deletionPolicy window interval cooldown topicDeletionDelay time since at deleteAt validTo condition
  state cause waitReason obstacle severity scope outcome code signal level timestamp method purpose holder identity
  file segment partition partitions replicas offset epoch producerId unmanagedConfig result diskShortage
  volumeAttributesClass localStorageClasses account prefix caSecretName promote accept hostTemplate audience scopes
  usernameClaim groupsClaim anonymous basePath logLevel from to allow roles otherAcls brokerVersion retiringNodes point
  pointId takesOverFrom mirror mirrorId moveCause origin source sourceTopicId topicIds goneTopics pausedTopics purges
  restoringTopics tieredTopics claimUid errorCode`;

/** Fields whose strings are names, addresses, times, quantities or enumerations. */
export const NAME_FIELDS: ReadonlySet<string> = new Set(namesIn(KUBERNETES_FIELDS, TIDEMARK_FIELDS, "folder"));

/** Fields whose strings are sentences or URLs, which may quote a secret. */
export const TEXT_FIELDS: ReadonlySet<string> = new Set(
  namesIn(`
    message reason error errorMessage stack why what detail advice problem progress warning line effect cause summary
    consequence fix notChecked url endpoint issuer jwksUrl proxyUrl http api schemaRegistry location target
    warnings erasureDelays`),
);

/** Fields whose whole content is chosen by the user, and is passed to a process or to another server. */
export const OPAQUE_FIELDS: ReadonlySet<string> = new Set(
  namesIn("value command args httpHeaders parameters requiredClaims jwks options volumeAttributes data stringData"),
);

/** The other annotations, such as kubectl's last-applied-configuration, may have a copy of any value. */
const ANNOTATIONS: ReadonlySet<string> = new Set([
  "volume.beta.kubernetes.io/storage-provisioner",
  "volume.kubernetes.io/selected-node",
  "volume.kubernetes.io/storage-provisioner",
  naming.CLUSTER_ID_ANNOTATION,
  naming.CONFIG_HASH_ANNOTATION,
  naming.IGNORE_BACKUP_ANNOTATION,
  naming.KUBECTL_RESTART_ANNOTATION,
  naming.PAUSE_ANNOTATION,
  naming.PREVIOUS_IMAGE_ANNOTATION,
  naming.RECOVER_ANNOTATION,
  naming.REPLACE_ANNOTATION,
  naming.REQUESTED_IMAGE_ANNOTATION,
  naming.REQUESTED_STORAGE_ANNOTATION,
  naming.RESTART_ANNOTATION,
  naming.RETIRE_ANNOTATION,
  naming.STORAGE_CLASS_ANNOTATION,
]);

/** Tidemark's containers. The log of a sidecar, and the Events about it, may contain anything. */
export const CONTAINERS: readonly string[] = ["broker", "console", "mirror", "operator"];

const LABEL = /^(?:(?:app\.|topology\.|node\.)?kubernetes\.io\/|tidemark\.dev\/|helm\.sh\/chart$|controller-revision)/;

export const isAllowedAnnotation = (key: string): boolean => ANNOTATIONS.has(key);
export const isAllowedLabel = (key: string): boolean => LABEL.test(key);
