import path from "node:path";
import type { CertificateFacts } from "#adapters/tls/credentials.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { brokersOn, controllerOf, runningCluster } from "../client/running.ts";
import { IDENTITY_FILE, type Identity, readIdentity } from "../local/cluster-file.ts";
import { waitForStart } from "../local/cluster-start.ts";
import { controllerStatus } from "../local/controller-client.ts";
import { controllerLiveness } from "../local/process-liveness.ts";
import { credentialsIn, tlsFolderOf } from "../local/tls-files.ts";
import { type BrokerFacts, readBrokerFacts } from "./broker-facts.ts";
import { type Fact, Unknown } from "./check.ts";
import { READ_TIMEOUT_MS, readFact } from "./read-fact.ts";

export interface LocalFacts extends BrokerFacts {
  readonly data: string;
  readonly nowMs: number;
  readonly brokerCount: number;
  readonly status: Fact<ControllerStatus>;
  readonly identity: Fact<Identity>;
  /** Null without TLS. A text says why the certificate is unusable. */
  readonly certificate: Pick<CertificateFacts, "validToMs"> | string | null;
}

const START_TIMEOUT_MS = 5000;

function certificateIn(directory: string): LocalFacts["certificate"] {
  if (tlsFolderOf(directory) === null) return null;
  try {
    return credentialsIn(directory) ?? "tls/tls.crt or tls/tls.key is missing";
  } catch (error) {
    if (isTidemarkError(error)) return error.message;
    throw error;
  }
}

/** @throws TidemarkError PEER_UNREACHABLE if no process of the cluster is running. */
export async function readLocalFacts(options: ClientOptions): Promise<LocalFacts> {
  const { data } = options;
  await waitForStart(data, { controllerTimeoutMs: START_TIMEOUT_MS });
  const running = runningCluster(data);
  // Only this cluster's controller gets the token.
  const isOurs = (await controllerLiveness(data, running)) !== "gone";
  if (!isOurs) await brokersOn(data, { isNamed: true });
  const askController = async (): Promise<ControllerStatus> => {
    const answer = isOurs ? await controllerStatus(controllerOf(data)) : null;
    if (answer === null) throw new TidemarkError("PEER_UNREACHABLE", "the controller does not respond");
    return answer;
  };
  const deadline = AbortSignal.timeout(READ_TIMEOUT_MS);
  const status = await readFact("the controller's status", askController(), deadline);
  const topicCount = status instanceof Unknown ? status : status.topics.length;
  const identity = readIdentity(path.resolve(data, IDENTITY_FILE));
  const hasAuthorizer =
    identity === null || identity === "unreadable" || identity.security?.authorization !== undefined;
  return {
    ...(await readBrokerFacts({ ...options, isDataNamed: true }, { deadline, topicCount, hasAuthorizer })),
    data,
    nowMs: Date.now(),
    brokerCount: running.brokers.length,
    status,
    identity: identity === null || identity === "unreadable" ? new Unknown(`cannot read ${IDENTITY_FILE}`) : identity,
    certificate: certificateIn(path.resolve(data)),
  };
}
