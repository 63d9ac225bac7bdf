import type { PasswordLogin } from "#contract/client-access.ts";
import { untilWith } from "#testing/until.ts";
import type { BrokerAccess } from "../../../client/access.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import type { KafkaClient } from "../../../client/kafka-client.ts";
import type { Deployment } from "./deployment.ts";

/** What lasts for the whole run. The clients are superusers, and keep their connections. */
export interface Clients {
  readonly deployment: Deployment;
  readonly admin: AdminClient;
  readonly sourceAdmin: AdminClient;
}

/** What the producers and groups of one cycle need. */
export interface Application {
  readonly number: number;
  /** The name of the cycle's user and topic, and the prefix of its groups, transactional id and subject. */
  readonly name: string;
  readonly admin: AdminClient;
  /** As the cycle's user. */
  readonly access: BrokerAccess;
  readonly kafka: KafkaClient;
}

export interface Cycle extends Clients, Application {
  readonly login: PasswordLogin;
}

export const eventually = untilWith({ retriesErrors: true, stepMs: 250 });

/** Repeats `work` until it succeeds. On a loaded machine, the shortened expirations can interrupt any sequence. */
export async function step(what: string, work: () => Promise<unknown>): Promise<void> {
  await eventually(what, () => work().then(() => true));
}
