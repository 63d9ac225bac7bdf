import assert from "node:assert/strict";
import type { ControllerStatus, PartitionStatus } from "#contract/controller-status.ts";
import { type Run, type CommandResult } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { controllerOf } from "../../cli/client/running.ts";
import { controllerStatus } from "../../cli/local/controller-client.ts";
import { Site } from "../../cli/up/testing/site.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";

/** The standard error of `produce`, without its lines about a topic that it has created. */
export const withoutCreationNotice = (err: string): string =>
  err.replace(/^tidemark: topic \S+ did not exist, .*\n(tidemark: warning: this command uses topic .*\n)?/m, "");

const START_ATTEMPTS = 3;
const PORT_TAKEN = /could not start: .* is in use; stop its process/;

/** Keyed lines for `produce`: fifty keys in turn. */
export const linesOf = (count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, n) => `key-${n % 50}:value ${n + from}`);

/** The lines of each key, in the order given. */
export function byKey(lines: readonly string[]): Record<string, string[]> {
  const groups: Record<string, string[]> = {};
  for (const line of lines) (groups[line.slice(0, line.indexOf(":"))] ??= []).push(line);
  return groups;
}

/** The first request for a group creates the offsets topic, which can take longer than a client retries. */
export async function untilCoordinatorIsReady(admin: AdminClient, group: string): Promise<void> {
  const read = (): Promise<unknown> => new GroupAdmin(admin).committed(group, "classic");
  await until(`group ${group} has a coordinator`, read, { retriesErrors: true });
}

/** A cluster of real processes, used through the command as people use it. */
export class LiveSite extends Site {
  /** Starts again if a concurrent test took a free port after `up` had chosen it and before a process bound it. */
  async started(...args: string[]): Promise<Run> {
    for (let attempt = 1; ; attempt++) {
      const run = this.up(...args);
      try {
        await run.ready();
        return run;
      } catch (error) {
        if (attempt === START_ATTEMPTS || !PORT_TAKEN.test((await run.told()).err)) throw error;
      }
    }
  }

  /** What a command says of this site. */
  told(...args: string[]): Promise<CommandResult> {
    return this.run([...args, "--data", this.folder]).told();
  }

  /** What a command that must go well prints for programs. */
  async json<T>(...args: string[]): Promise<T> {
    const { code, out, err } = await this.told(...args, "--output", "json");
    assert.deepEqual({ code, err }, { code: 0, err: "" });
    return JSON.parse(out) as T;
  }

  /** Writes keyed lines; resolves once every one is acknowledged. */
  async produce(topic: string, lines: readonly string[], ...more: string[]): Promise<void> {
    const args = ["produce", topic, "--data", this.folder, "--key-separator", ":", ...more];
    const run = this.run(args, `${lines.join("\n")}\n`);
    const code = await run.exit();
    // The lines are plain text, also in a topic that has a subject.
    const err = withoutCreationNotice(run.err).replace(
      /^tidemark: subject \S+ exists, but \w+ are written without a schema.*\n/gm,
      "",
    );
    assert.deepEqual({ code, err }, { code: 0, err: "" });
  }

  /** Every line that consumers see of a topic, in the order of reading. */
  async consume(topic: string): Promise<string[]> {
    const run = this.run(["consume", topic, "--data", this.folder, "--format", "%k:%v\\n"]);
    assert.deepEqual({ code: await run.exit(), err: run.err }, { code: 0, err: "" });
    return run.out.split("\n").slice(0, -1);
  }

  /** Retries while the controller does not respond: it may be restarting, or starved of CPU time. */
  status(): Promise<ControllerStatus> {
    return until("the controller responds", () => controllerStatus(controllerOf(this.folder)));
  }

  /** Null if the partition does not exist. */
  async partition(topic: string, partition = 0): Promise<PartitionStatus | null> {
    const { topics, partitions } = await this.status();
    const topicId = topics.find(({ name }) => name === topic)?.topicId;
    return partitions.find((row) => row.topicId === topicId && row.partition === partition) ?? null;
  }

  /** Waits until the partition has a leader. */
  leaderOf(topic: string, partition = 0): Promise<number> {
    return until(`${topic}-${partition} has a leader`, async () => {
      const leader = (await this.partition(topic, partition))?.leader ?? -1;
      return leader >= 0 && leader;
    });
  }

  /** Waits until partition 0 has no leader. */
  async untilOffline(topic: string): Promise<void> {
    await until(`${topic}-0 is offline`, async () => (await this.partition(topic))?.leader === -1);
  }

  /** Every partition has a leader and all its replicas in sync. */
  async isWhole(): Promise<boolean> {
    const { partitions } = await this.status();
    return partitions.every(({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length);
  }

  killBroker(id: number): void {
    this.signal(id, "SIGKILL");
  }
}
