import { TidemarkError } from "#base/errors.ts";
import { commonRanges, describeRanges, type OffsetRanges } from "#base/offset-ranges.ts";
import { offsetsArgument, skipCommand } from "#contract/skip-advice.ts";
import { requestSkip } from "../../client/admin/skip-requests.ts";
import { withAdmin } from "../client/with-admin.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { clusterArguments } from "../client/cluster-arguments.ts";
import { RetryBudget } from "../../client/retry-budget.ts";
import type { TopicPartition } from "../../client/topic-partition.ts";
import { type Output, print } from "../terminal/table.ts";
import { damagedPartitions } from "../../client/admin/damage-requests.ts";

interface SkipOptions extends ClientOptions {
  readonly output: Output;
  readonly partition: number;
  readonly offsets?: string;
  readonly declareLost?: readonly number[];
  readonly dryRun?: boolean;
}

/** How long the replicas may take to report that they have skipped the offsets. */
const SKIP_MS_MAX = 30_000;

/** `tidemark topics skip-damaged`: skips the records that no replica can read. `--offsets` confirms which. */
export async function skipDamaged(topic: string, options: SkipOptions): Promise<void> {
  const at = { topic, partition: options.partition };
  const name = `${topic}-${options.partition}`;
  const declaredLost = options.declareLost ?? [];
  await withAdmin(options, async (client) => {
    const lost = await requestSkip(client, at, { validateOnly: true, declaredLost });
    const found = `${name} has no intact copy of offsets ${describeRanges(lost)}`;
    const command = skipCommand({ ...at, skippable: lost, absentBrokers: declaredLost }, clusterArguments(options));
    const advice = `to skip these records permanently, run \`${command}\``;
    if (options.dryRun === true) {
      return print(options.output, { json: { ...at, ranges: lost, skipped: false }, rows: [[`${found}; ${advice}`]] });
    }
    if (options.offsets?.replaceAll(" ", "") !== offsetsArgument(lost)) {
      throw new TidemarkError("BAD_INPUT", `--offsets must name the lost offsets: ${found}; ${advice}`);
    }
    const ranges = await requestSkip(client, at, { validateOnly: false, declaredLost });
    await untilSkipped(client, at, ranges);
    const text = `${name}: skipped offsets ${describeRanges(ranges)}`;
    print(options.output, { json: { ...at, ranges, skipped: true }, rows: [[text]] });
  });
}

function untilSkipped(client: AdminClient, { topic, partition }: TopicPartition, skipped: OffsetRanges): Promise<void> {
  const look = async (): Promise<void> => {
    const damage = (await damagedPartitions(client, topic)).find((one) => one.partition === partition);
    const left = damage?.replicas.find(({ ranges }) => commonRanges(ranges, skipped).length > 0);
    if (left === undefined) return;
    const says = `broker ${left.broker} has not skipped the offsets yet; see its log, and run the command again`;
    throw new TidemarkError("PEER_UNREACHABLE", says);
  };
  return new RetryBudget(SKIP_MS_MAX).with(look, (error, isOver) => {
    if (isOver) throw error;
  });
}
