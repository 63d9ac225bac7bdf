import { nodeClock } from "#adapters/node-clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { accepts } from "../../mirror/verify/differences.ts";
import { verifyMirror } from "../../mirror/verify/verify.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { clusterIdAt } from "../client/same-cluster.ts";
import { exitWith, FAILED, warn, withCompleteAdvice } from "../terminal/exit.ts";
import { jsonText, type Output } from "../terminal/table.ts";
import { allowsOpen, knownProtectionOf, type OpenTargetOptions } from "./open-target.ts";
import { registriesOf } from "./run.ts";
import { openSource, type SourceOptions, selectionOf } from "./source.ts";
import { exitCodeOf, jsonOf, linesOf } from "./verify-report.ts";

interface Options extends ClientOptions, SourceOptions, OpenTargetOptions {
  readonly output: Output;
  readonly toRegistry?: string;
  readonly accept?: readonly string[];
  readonly full?: boolean;
  /** In seconds. */
  readonly timeout?: number;
}

/** `tidemark mirror verify`. */
export async function verify(options: Options): Promise<void> {
  const settings = { ...selectionOf(options), allowsOpen: allowsOpen(options) };
  const { access: from, clusterId: sourceClusterId } = await openSource(options);
  const to = await brokerAccess(options);
  if ((await clusterIdAt(to)) === sourceClusterId) {
    throw new TidemarkError("BAD_INPUT", `${from.name} is the target cluster itself; name another source`);
  }
  const { accept: accepted = [] } = options;
  const run = { sourceClusterId, isFull: options.full === true };
  const known = knownProtectionOf(from);
  const compared = await verifyMirror({
    ...run,
    accepted,
    settings,
    source: new AdminClient(from),
    target: new AdminClient(to),
    known,
    registries: await registriesOf(options, to.security),
    clock: nodeClock,
    timeoutMs: (options.timeout ?? 30) * 1000,
  });
  const policies = known.sourceUsesIam ? ["IAM policies"] : [];
  const result = { ...compared, notCompared: [...compared.notCompared, ...policies] };
  for (const pattern of accepted) {
    const isUsed = result.differences.some((one) => one.verdict === "accepted" && accepts(pattern, one));
    if (!isUsed) warn(`--accept ${pattern} matches no difference that can be accepted`);
  }
  const lines =
    options.output === "json"
      ? [jsonText(jsonOf(result, run))]
      : linesOf(result, run).map(withCompleteAdvice).map(printable);
  // The exit code is the verdict, also if the reader closes the pipe early. Exiting closes all connections.
  process.stdout.write(`${lines.join("\n")}\n`, (error?: NodeJS.ErrnoException | null) => {
    if (error && error.code !== "EPIPE") exitWith(FAILED, error);
    process.exit(exitCodeOf(result));
  });
}
