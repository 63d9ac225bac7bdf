import { nodeClock } from "#adapters/node-clock.ts";
import { stopOnSignals } from "#adapters/process-end.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import { TidemarkError } from "#base/errors.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { RegistryApi } from "../../client/schemas/registry/registry-api.ts";
import { RegistrySession } from "../../client/schemas/registry/registry-session.ts";
import type { ClientSecurity } from "../../client/security.ts";
import type { MirrorContext } from "../../mirror/context.ts";
import { runMirror } from "../../mirror/mirror.ts";
import { withoutRepeats } from "../../mirror/problems.ts";
import type { MirrorSettings, Shard } from "../../mirror/settings.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { registryAccess } from "../client/registry-access.ts";
import { directAccess, endpointOf } from "../client/registry-endpoints.ts";
import { registrySettingsOf } from "../client/registry-options.ts";
import { clusterIdAt } from "../client/same-cluster.ts";
import { exitWith, FAILED } from "../terminal/exit.ts";
import { allowsOpen, knownProtectionOf, type OpenTargetOptions } from "./open-target.ts";
import { openSource, type SourceOptions, selectionOf, sourceRegistryOf } from "./source.ts";

interface RunOptions extends ClientOptions, SourceOptions, OpenTargetOptions {
  readonly toRegistry?: string;
  readonly promote?: readonly string[];
  readonly accept?: readonly string[];
  readonly shard?: Shard;
  readonly rate?: number;
}

const settingsOf = (options: RunOptions): MirrorSettings => ({
  ...selectionOf(options),
  allowsOpen: allowsOpen(options),
  promote: options.promote ?? [],
  accepted: options.accept ?? [],
  shard: options.shard ?? { index: 0, count: 1 },
  bytesPerSecond: options.rate === undefined ? null : options.rate * 1_000_000,
});

/** The target's registry gets the credentials of the target's brokers. */
export async function registriesOf(
  options: RunOptions,
  security: ClientSecurity,
): Promise<MirrorContext["registries"]> {
  const from = sourceRegistryOf(options);
  const to = registrySettingsOf(
    { url: options.toRegistry },
    { url: "--to-registry", authFile: "--command-config", caFile: "--command-config" },
  );
  if (from === null && to !== null) throw new TidemarkError("BAD_INPUT", "--to-registry requires --from-registry");
  if (from === null) return null;
  const target =
    to === null
      ? await registryAccess(options, "pass it with --to-registry")
      : directAccess({ name: to.url, endpoints: [endpointOf(to.url, security)] });
  return {
    source: new RegistryApi(new RegistrySession(directAccess({ name: from.url, endpoints: [from] }))),
    target: new RegistryApi(new RegistrySession(target)),
  };
}

/** `tidemark mirror run`. The process runs until it gets a signal. */
export async function run(options: RunOptions): Promise<void> {
  const settings = settingsOf(options);
  const stopping = new AbortController();
  // Every step can be interrupted, so the process waits for none.
  stopOnSignals(
    async () => stopping.abort(),
    (error) => exitWith(FAILED, error),
  );
  const source = await openSource(options);
  const target = await brokerAccess(options);
  if ((await clusterIdAt(target)) === source.clusterId) {
    throw new TidemarkError("BAD_INPUT", `${source.access.name} is the target cluster itself; name another source`);
  }
  const registries = await registriesOf(options, target.security);
  const logger = withoutRepeats(new LimitedLogger({ clock: nodeClock, logger: winstonLogger({}, "info") }), nodeClock);
  stopping.signal.addEventListener("abort", () => logger.info("mirror stopped"));
  await runMirror({
    settings,
    source: new AdminClient(source.access),
    sourceClusterId: source.clusterId,
    target: new AdminClient(target),
    known: knownProtectionOf(source.access),
    registries,
    clock: nodeClock,
    logger,
    signal: stopping.signal,
  });
}
