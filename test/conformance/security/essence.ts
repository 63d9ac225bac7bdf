import { NO_TOPIC_ID } from "#base/ids.ts";

/** What differs between any two clusters, or is said in words of one's own. */
const OWN: ReadonlySet<string> = new Set([
  "throttleTimeMs",
  "errorMessage",
  "brokers",
  "clusterId",
  "controllerId",
  "nodeId",
  "host",
  "port",
  "leaderId",
  "leader",
  "leaderEpoch",
  "groupEpoch",
  "assignmentEpoch",
  "memberEpoch",
  "offlineReplicas",
  "eligibleLeaderReplicas",
  "lastKnownElr",
  "nodeEndpoints",
  "currentLeader",
  "logAppendTimeMs",
  "logDir",
  "totalBytes",
  "usableBytes",
  "recordErrors",
]);
/** Lists of which it counts whether there is anything in them; clients take null for an empty one. */
const CONTENTS: ReadonlySet<string> = new Set([
  "configs",
  "apiKeys",
  "abortedTransactions",
  "replicaNodes",
  "isrNodes",
]);
const NUMBERS: ReadonlySet<string> = new Set(["producerId"]);

/** An answer without what may differ; lists in an order of their own, for some servers shuffle them. */
export function essence(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Uint8Array) return value.length > 0 ? "bytes" : "no bytes";
  if (Array.isArray(value)) {
    const texts = value.map((one) => JSON.stringify(essence(one))).sort();
    return texts.map((text) => JSON.parse(text) as unknown);
  }
  const entries = Object.entries(value).filter(([name]) => !OWN.has(name));
  return Object.fromEntries(entries.map(([name, one]) => [name, fieldOf(name, one)]));
}

function fieldOf(name: string, value: unknown): unknown {
  if (name === "topicId") return value === NO_TOPIC_ID ? "none" : "an id";
  if (CONTENTS.has(name)) return Array.isArray(value) && value.length > 0 ? "some" : "none";
  if (NUMBERS.has(name) && typeof value === "number") return value >= 0 ? "a number" : "none";
  return essence(value);
}
