import type { V1PodTemplateSpec, V1StatefulSet } from "@kubernetes/client-node";
import { parseJson } from "#base/shape.ts";
import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import { fieldsOf, type Json, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { claimMetadataOf } from "../../../specs/claim-metadata.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import type { SpecContext } from "../../../specs/context.ts";
import { hashOf } from "../../../specs/hash.ts";
import {
  FAILED_TEMPLATE_ANNOTATION,
  KUBECTL_RESTART_ANNOTATION,
  PREVIOUS_IMAGE_ANNOTATION,
  PREVIOUS_TEMPLATE_ANNOTATION,
  PVC_METADATA_ANNOTATION,
  REPLACED_ANNOTATION,
  REQUESTED_IMAGE_ANNOTATION,
  REQUESTED_STORAGE_ANNOTATION,
  TEMPLATE_HASH_ANNOTATION,
} from "../../../specs/naming.ts";
import { hasCertificateVolume, podTemplateOf, USER_ID } from "../../../specs/pod.ts";
import { statefulSetOf } from "../../../specs/stateful-set.ts";
import { momentOf } from "../../../resources/timestamp.ts";
import { isPlaintextRefused } from "../cluster-config.ts";
import type { BrokerPod } from "../observation/pods.ts";
import type { ClaimTemplate } from "./storage-plan.ts";

type Template = Json<V1PodTemplateSpec>;

const partsOf = fieldsOf<V1StatefulSet>;

/** The newest revision; null until the StatefulSet controller has seen the newest spec. */
export function updateRevisionOf(statefulSet: KubernetesObject | null): string | null {
  if (statefulSet === null) return null;
  const { status } = partsOf(statefulSet);
  if ((status?.observedGeneration ?? 0) < (statefulSet.metadata.generation ?? 0)) return null;
  return status?.updateRevision ?? null;
}

export const replicasOf = (statefulSet: KubernetesObject | null): number | null =>
  partsOf(statefulSet).spec?.replicas ?? null;

/** The StatefulSet's replicas. While it is recreated, its pods are the only record of them. Null without both. */
export function presentReplicasOf(observed: {
  readonly statefulSet: KubernetesObject | null;
  readonly pods: readonly BrokerPod[];
}): number | null {
  const ends = observed.pods.flatMap(({ broker, isTerminating }) => (isTerminating ? [] : broker + 1));
  return replicasOf(observed.statefulSet) ?? (ends.length === 0 ? null : Math.max(...ends));
}

/** The PVC template that the operator requested when it created the StatefulSet. */
export function claimTemplateOf(statefulSet: KubernetesObject | null): ClaimTemplate | null {
  const [size, storageClass = null] =
    statefulSet?.metadata.annotations?.[REQUESTED_STORAGE_ANNOTATION]?.split(" ") ?? [];
  const stored = storedClaimTemplateOf(statefulSet);
  return size === undefined ? stored : { ...stored, size, storageClass };
}

export const desiredClaimTemplateOf = (cluster: ClusterResource, size: string): ClaimTemplate => ({
  size,
  storageClass: cluster.spec.storage?.storageClass ?? null,
  metadataRecord: claimMetadataOf(cluster).annotations[PVC_METADATA_ANNOTATION],
});

function storedClaimTemplateOf(statefulSet: KubernetesObject | null): ClaimTemplate | null {
  const { spec, metadata } = partsOf(statefulSet).spec?.volumeClaimTemplates?.[0] ?? {};
  const metadataRecord = metadata?.annotations?.[PVC_METADATA_ANNOTATION];
  const size = spec?.resources?.requests?.["storage"];
  return size === undefined ? null : { size, storageClass: spec?.storageClassName ?? null, metadataRecord };
}

export const templateOf = (statefulSet: KubernetesObject | null): Template | null =>
  partsOf(statefulSet).spec?.template ?? null;

export function previousTemplateOf(statefulSet: KubernetesObject | null): Template | null {
  const text = statefulSet?.metadata.annotations?.[PREVIOUS_TEMPLATE_ANNOTATION];
  if (text === undefined) return null;
  // If the annotation was edited by hand and is not valid JSON, there is no template to roll back to.
  return (parseJson(text) ?? null) as Template | null;
}

function schedulingFieldsOf(template: Template | null): unknown[] {
  const { containers = [], volumes = [], ...others } = template?.spec ?? {};
  const resources = containers.map((container) => container.resources);
  const { labels, annotations = {} } = template?.metadata ?? {};
  // An annotation can make a webhook inject a sidecar, which requests resources.
  const foreign = Object.entries(annotations).filter(
    ([key]) => !key.startsWith("tidemark.dev/") && key !== KUBECTL_RESTART_ANNOTATION,
  );
  // The name of the configuration file changes with every setting.
  return [
    labels,
    Object.fromEntries(foreign),
    others,
    resources,
    volumes.filter(({ configMap }) => configMap === undefined),
  ];
}

/** Whether the scheduler may treat the pod template differently from the previous one. */
export const changesScheduling = (statefulSet: KubernetesObject | null): boolean =>
  hashOf(schedulingFieldsOf(templateOf(statefulSet))) !== hashOf(schedulingFieldsOf(previousTemplateOf(statefulSet)));

export const imageOf = (template: Template | null): string | null =>
  template?.spec?.containers?.find(({ name }) => name === "broker")?.image ?? null;

/** The image that the operator requested for the pod template. Operators before 0.5.0 did not record it. */
export const requestedImageOf = (statefulSet: KubernetesObject | null): string | null =>
  statefulSet?.metadata.annotations?.[REQUESTED_IMAGE_ANNOTATION] ?? imageOf(templateOf(statefulSet));

/** The image that the operator requested for the previous pod template. */
export const previousImageOf = (statefulSet: KubernetesObject | null): string | null =>
  statefulSet?.metadata.annotations?.[PREVIOUS_IMAGE_ANNOTATION] ?? imageOf(previousTemplateOf(statefulSet));

const annotation = (key: string, value: string | null): Record<string, string> =>
  value === null ? {} : { [key]: value };

/**
 * When `kubectl rollout restart` was said last: by the template, or by the pods while the StatefulSet is made anew
 * around them. Without it the new one's template were another, and all brokers restarted once more.
 */
export function kubectlRestartOf(statefulSet: KubernetesObject | null, pods: readonly BrokerPod[]): string | null {
  if (statefulSet !== null) return templateOf(statefulSet)?.metadata?.annotations?.[KUBECTL_RESTART_ANNOTATION] ?? null;
  const said = pods.flatMap(({ kubectlRestart }) => kubectlRestart ?? []);
  return said.sort((a, b) => (momentOf(a) ?? 0) - (momentOf(b) ?? 0)).at(-1) ?? null;
}

/** Which disk was given up last, with the uid of its claim. */
export const replacedOf = (statefulSet: KubernetesObject | null): string | null =>
  statefulSet?.metadata.annotations?.[REPLACED_ANNOTATION] ?? null;

/** Why the desired template is not applied: the first broker did not come back with it. Null when it is. */
export function failureOf(statefulSet: KubernetesObject | null, context: SpecContext): string | null {
  const failed = statefulSet?.metadata.annotations?.[FAILED_TEMPLATE_ANNOTATION];
  if (failed === undefined) return null;
  const [hash = "", ...words] = failed.split(" ");
  return hash === hashOf(podTemplateOf(context)) ? words.join(" ") : null;
}

/** Whether it was asked for another template when it was written last than it is now. */
export const hasOldTemplate = (statefulSet: KubernetesObject | null, context: SpecContext): boolean =>
  statefulSet !== null &&
  statefulSet.metadata.annotations?.[TEMPLATE_HASH_ANNOTATION] !== hashOf(podTemplateOf(context));

/**
 * Brokers get a certificate with the next change of their template: nothing is rolled only for that, unless the cluster
 * refuses brokers without one. Once they have one they keep it, even if its Secret cannot be read.
 */
export function withCertificateOf(
  statefulSet: KubernetesObject | null,
  status: ClusterOverview | null,
  context: SpecContext,
): SpecContext {
  const isMounted = hasCertificateVolume(templateOf(statefulSet));
  const without = { ...context, hasCertificate: false };
  const isChanging = (replicasOf(statefulSet) ?? 0) === 0 || hasOldTemplate(statefulSet, without);
  const isDue = context.hasCertificate && (isChanging || isPlaintextRefused(status));
  return isMounted || isDue ? { ...context, hasCertificate: true } : without;
}

/** Brokers that run as the fixed user keep it, so that a change of the operator's setting causes no roll. */
export function hasFixedUser(statefulSet: KubernetesObject | null, pods: readonly BrokerPod[]): boolean {
  return pods.length > 0 && templateOf(statefulSet)?.spec?.securityContext?.runAsUser === USER_ID;
}

/** Hash of settings that a template names. */
export function configHashOf(template: Template | null): string | null {
  return template?.metadata?.annotations?.["tidemark.dev/config-hash"] ?? null;
}

export interface StatefulSetOptions {
  /** A broker with the applied pod template is ready. */
  readonly isProven: boolean;
  /** Why the applied pod template must be rolled back; otherwise null. */
  readonly rollback: string | null;
  /** Which disk was given up last; null when none was. */
  readonly replaced: string | null;
}

/**
 * The desired StatefulSet. It records the hash of a failed pod template, so that this template is not retried. It
 * stores the previous pod template unchanged, so that a rollback has the same revision.
 */
export function planStatefulSet(
  context: SpecContext,
  observed: KubernetesObject | null,
  { isProven, rollback, replaced }: StatefulSetOptions,
): KubernetesObject {
  const wanted = podTemplateOf(context);
  const hash = hashOf(wanted);
  const note = {
    ...annotation(REPLACED_ANNOTATION, replaced),
    ...annotation(REQUESTED_IMAGE_ANNOTATION, imageOf(wanted)),
  };
  const make = (template: Template, more: Record<string, string>): KubernetesObject =>
    withClaims(
      statefulSetOf(context, { template, annotations: { [TEMPLATE_HASH_ANNOTATION]: hash, ...note, ...more } }),
      observed,
    );
  if (observed === null) return make(wanted, {});
  const annotations = observed.metadata.annotations ?? {};
  const kept = {
    ...annotation(PREVIOUS_TEMPLATE_ANNOTATION, annotations[PREVIOUS_TEMPLATE_ANNOTATION] ?? null),
    ...annotation(PREVIOUS_IMAGE_ANNOTATION, previousImageOf(observed)),
  };
  const previous = previousTemplateOf(observed);
  const failed = annotations[FAILED_TEMPLATE_ANNOTATION];
  const isFailed = failed?.split(" ")[0] === hash;
  if (previous !== null && (isFailed || rollback !== null)) {
    // The spec may have been corrected since the failed template was applied.
    const failure = isFailed ? failed : `${annotations[TEMPLATE_HASH_ANNOTATION] ?? hash} ${rollback}`;
    const image = annotation(REQUESTED_IMAGE_ANNOTATION, previousImageOf(observed));
    return make(previous, { ...kept, ...image, [FAILED_TEMPLATE_ANNOTATION]: failure });
  }
  const isSame = annotations[TEMPLATE_HASH_ANNOTATION] === hash;
  const present = templateOf(observed);
  // Stopped brokers may have skipped releases, so a failed start must not return to their earlier template.
  if (!isSame && replicasOf(observed) === 0) return make(wanted, {});
  if (isSame || !isProven || present === null) return make(wanted, kept);
  const image = annotation(PREVIOUS_IMAGE_ANNOTATION, requestedImageOf(observed));
  return make(wanted, { [PREVIOUS_TEMPLATE_ANNOTATION]: JSON.stringify(present), ...image });
}

/** The StatefulSet with its previous template, and otherwise as it is; null if it has no previous template. */
export function withPreviousTemplate(context: SpecContext, observed: KubernetesObject | null): KubernetesObject | null {
  const [template, replicas, replaced] = [previousTemplateOf(observed), replicasOf(observed), replacedOf(observed)];
  if (template === null || replicas === null) return null;
  const annotations = {
    ...annotation(REPLACED_ANNOTATION, replaced),
    ...annotation(REQUESTED_IMAGE_ANNOTATION, previousImageOf(observed)),
  };
  return withClaims(statefulSetOf({ ...context, replicas }, { template, annotations }), observed);
}

/** PVC templates are immutable, so the stored one stays until the StatefulSet is recreated. */
function withClaims(statefulSet: KubernetesObject, observed: KubernetesObject | null): KubernetesObject {
  const { spec } = partsOf(statefulSet);
  const requested = claimTemplateOf(observed ?? statefulSet);
  const present = storedClaimTemplateOf(observed ?? statefulSet);
  if (requested === null || present === null || spec?.volumeClaimTemplates === undefined) return statefulSet;
  const record = requested.storageClass === null ? requested.size : `${requested.size} ${requested.storageClass}`;
  const annotations = { ...statefulSet.metadata.annotations, [REQUESTED_STORAGE_ANNOTATION]: record };
  const metadata = { ...statefulSet.metadata, annotations };
  const { size, storageClass } = present;
  const stored = partsOf(observed ?? statefulSet).spec?.volumeClaimTemplates?.[0]?.metadata;
  const kept = {
    ...(stored?.labels && { labels: stored.labels }),
    ...(stored?.annotations && { annotations: stored.annotations }),
  };
  const volumeClaimTemplates = spec.volumeClaimTemplates.map((claim) => {
    const { storageClassName: _, ...rest } = claim.spec ?? {};
    const ofClass = storageClass === null ? {} : { storageClassName: storageClass };
    return {
      ...claim,
      metadata: { name: claim.metadata?.name, ...kept },
      spec: { ...rest, ...ofClass, resources: { requests: { storage: size } } },
    };
  });
  return { ...statefulSet, metadata, spec: { ...spec, volumeClaimTemplates } };
}
