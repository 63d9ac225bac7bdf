import Type, { type Static } from "typebox";
import { closed, wholeNumber } from "./fields.ts";

/** What the others come to: docs of `summaryOf` in operator/reconcilers/summary.ts. */
export const SUMMARY_CONDITIONS = ["Reconciled", "Reconciling", "Stalled"] as const;
export type SummaryConditionType = (typeof SUMMARY_CONDITIONS)[number];

/**
 * The conditions that every Cluster has from the first reconcile on. With a console it also has `ConsoleReady`, with
 * an object store `ObjectStoreReady`, with backup `BackupReady`, and with a restore `Restored` and `RetentionPaused`.
 * With `spec.resources` it has `ResourcesComplete`, and with nodes to retire `NodesRetired`.
 * With a tlsroute listener it has `RoutesReady`, and with a mirror or mirrored topics `Mirroring`.
 * With `spec.demotedBrokers` it has `DemotionsApplied`.
 */
const CLUSTER_CONDITIONS = [
  "Ready",
  "Progressing",
  "Degraded",
  "Healing",
  "FullyReplicated",
  "ReplicasIntact",
  "ConfigApplied",
  "StorageResized",
  "RacksKnown",
  "ReplicasSpread",
  "CertificatesValid",
  "Secured",
  "OperatorMemorySufficient",
  "ReconciliationPaused",
  ...SUMMARY_CONDITIONS,
] as const;
export type ClusterConditionType = (typeof CLUSTER_CONDITIONS)[number];

/** Every condition of a Topic. */
const TOPIC_CONDITIONS = ["Ready", "FullyReplicated", "ReplicasIntact", "Reassigning", ...SUMMARY_CONDITIONS] as const;
export type TopicConditionType = (typeof TOPIC_CONDITIONS)[number];

/** Every condition of a User. */
const USER_CONDITIONS = [
  "Ready",
  "AclsEffective",
  "PrefixesExclusive",
  "QuotasApplied",
  ...SUMMARY_CONDITIONS,
] as const;
export type UserConditionType = (typeof USER_CONDITIONS)[number];

const conditionSchema = closed({
  type: Type.String({ minLength: 1, maxLength: 63, description: "Type of the condition." }),
  status: Type.Enum(["True", "False", "Unknown"], { type: "string", description: "Status of the condition." }),
  observedGeneration: Type.Optional(wholeNumber("Generation of the object that this condition describes.")),
  lastTransitionTime: Type.String({ format: "date-time", description: "When the status last changed." }),
  reason: Type.String({
    minLength: 1,
    maxLength: 256,
    pattern: "^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$",
    description: "Machine-readable reason for the status.",
  }),
  message: Type.String({ maxLength: 32_768, description: "Human-readable explanation, with the next step." }),
});
export type Condition = Static<typeof conditionSchema>;

export const conditionsSchema = Type.Array(conditionSchema, {
  maxItems: 32,
  description: "Conditions of the object, one for each type.",
  "x-kubernetes-list-type": "map",
  "x-kubernetes-list-map-keys": ["type"],
});
