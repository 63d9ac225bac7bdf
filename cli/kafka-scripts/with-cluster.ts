import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { RetryBudget } from "../../client/retry-budget.ts";
import { withAdmin } from "../client/with-admin.ts";
import { dataDefault } from "../terminal/data-default.ts";
import { type Options, reject, valueOf } from "./options.ts";

export const CLIENT_OPTIONS = { "bootstrap-server": "value", "command-config": "value" } as const;

/** Kafka's `default.api.timeout.ms`. Init steps rely on it to wait for a broker that is still starting. */
const TIMEOUT_MS = 60_000;

/** Waits until the cluster has enough live brokers, and then runs `use`. */
export function withCluster<T>(
  options: Options,
  use: (client: AdminClient) => Promise<T>,
  { brokers = 1, timeoutMs = TIMEOUT_MS } = {},
): Promise<T> {
  const bootstrap = valueOf(options, "bootstrap-server") ?? reject("--bootstrap-server must be specified");
  const commandConfig = valueOf(options, "command-config");
  const target = { data: dataDefault.directory, bootstrap, ...(commandConfig !== undefined && { commandConfig }) };
  return withAdmin(target, async (client) => {
    const expectBrokers = async (): Promise<void> => {
      const { size } = (await client.cluster([])).brokers;
      if (size < brokers) throw new TidemarkError("PEER_UNREACHABLE", `only ${size} of ${brokers} brokers are live`);
    };
    await new RetryBudget(timeoutMs).with(expectBrokers, (error, isOver) => {
      if (isOver || !isTidemarkError(error) || error.code !== "PEER_UNREACHABLE") throw error;
    });
    return use(client);
  });
}
