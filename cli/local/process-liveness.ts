import path from "node:path";
import { isFolderHeld } from "#adapters/folder-lock.ts";
import type { BrokerEntry, ClusterFile, ProcessEntry } from "./cluster-file.ts";
import { incarnationAt } from "./controller-client.ts";

/** `silent`: the process runs but does not report its incarnation, because it is starting, frozen or overloaded. */
type Liveness = "ours" | "silent" | "gone";

const RESPONSE_TIMEOUT_MS = 1000;

/**
 * Whether a process that `cluster.json` names still runs. The file stays behind when processes are killed, and is
 * copied with its folder, so another cluster may answer at its addresses. The process must hold the lock of its own
 * folder and answer with the incarnation in the file.
 */
async function livenessOf({ incarnation }: ProcessEntry, at: { folder: string; url: string }): Promise<Liveness> {
  if (!(await isFolderHeld(at.folder))) return "gone";
  const answer = incarnation === null ? null : await incarnationAt(at.url, RESPONSE_TIMEOUT_MS);
  return answer !== null && answer === incarnation ? "ours" : "silent";
}

/** @param data  The data folder that the entry's file lies in. */
export const brokerLiveness = (data: string, broker: BrokerEntry): Promise<Liveness> =>
  livenessOf(broker, { folder: path.resolve(data, `broker-${broker.id}`), url: broker.http });

export const controllerLiveness = (data: string, { controller }: ClusterFile): Promise<Liveness> =>
  livenessOf(controller, { folder: path.resolve(data, "controller"), url: controller.url });
