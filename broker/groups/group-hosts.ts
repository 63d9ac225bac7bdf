import type { Clock } from "#base/clock.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { GroupMetadata } from "./classic/group-metadata.ts";
import { Group, type GroupLimits, type GroupPorts } from "./classic/group-state.ts";
import { HostedClassicGroup } from "./classic/hosted-classic-group.ts";
import { readConsumerGroupRecord } from "./consumer/consumer-group-records.ts";
import { type ClusterOfGroup, HostedConsumerGroup } from "./consumer/hosted-consumer-group.ts";
import { groupKindOf, groupRecord, readClassicGroup } from "./group-records.ts";
import type { GroupStore } from "./group-store.ts";
import type { HostedGroup } from "./hosted-group.ts";
import { HostedShareGroup, type ShareStates } from "./share/membership/hosted-share-group.ts";
import { readShareGroupRecord } from "./share/membership/share-group-records.ts";
import type { ShareGroupPorts } from "./share/membership/share-group-state.ts";
import type { StoredGroups } from "./stored-groups.ts";

/** What groups need of their broker. */
export interface GroupHostPorts {
  readonly clock: Clock;
  newId(): string;
  readonly limits: () => GroupLimits;
  /** What a group of KIP-848 needs. */
  clusterOf(id: string): ClusterOfGroup;
  /** What a share group needs. */
  shareGroup(id: string): { readonly group: ShareGroupPorts; readonly states: ShareStates };
}

/** What groups need of their partition of `__consumer_offsets`. */
export interface HostingPartition {
  store(): GroupStore;
  /** Writes one record of a group. `done` gets 0 when it is committed. */
  write(id: string, record: StoredRecord, done: (errorCode: number) => void): void;
  /** The group has changed. */
  settle(id: string): void;
  /** Whether the group may grow by so many bytes of memory. */
  readonly admits: (id: string, bytes: number) => boolean;
  /** Calls `done` with 0 if no other broker was the coordinator `ageMs` ago, else with an error code for the client. */
  readonly whenNewestFor: (ageMs: number, done: (errorCode: number) => void) => void;
  /** A consumer group has classic members only, and becomes a classic group. */
  turnIntoClassic(id: string, classic: GroupMetadata): void;
}

/** Creates the groups of one partition of `__consumer_offsets`: empty ones, and those that its records describe. */
export class GroupHosts {
  readonly #ports: GroupHostPorts;
  readonly #partition: HostingPartition;
  readonly #classicPorts: GroupPorts;

  constructor(ports: GroupHostPorts, partition: HostingPartition) {
    const { clock } = ports;
    this.#ports = ports;
    this.#partition = partition;
    this.#classicPorts = {
      newId: () => ports.newId(),
      now: () => clock.now(),
      persist: (id, metadata, done) =>
        partition.write(id, groupRecord(id, metadata), (errorCode) => done(errorCode, clock.monotonic())),
      admits: partition.admits,
    };
  }

  classic(id: string): HostedClassicGroup {
    return new HostedClassicGroup(new Group(id, this.#classicPorts, this.#ports.limits));
  }

  consumer(id: string): HostedConsumerGroup {
    const partition = this.#partition;
    return new HostedConsumerGroup(id, {
      clock: this.#ports.clock,
      store: partition.store(),
      cluster: this.#ports.clusterOf(id),
      admits: (bytes) => partition.admits(id, bytes),
      settle: () => partition.settle(id),
      whenNewestFor: partition.whenNewestFor,
      classicMembersMax: () => this.#ports.limits().membersMax,
      turnInto: (classic) => partition.turnIntoClassic(id, classic),
    });
  }

  share(id: string): HostedShareGroup {
    const partition = this.#partition;
    const { group, states } = this.#ports.shareGroup(id);
    return new HostedShareGroup(id, {
      group,
      states,
      clock: this.#ports.clock,
      store: partition.store(),
      admits: (bytes) => partition.admits(id, bytes),
      settle: () => partition.settle(id),
      whenNewestFor: partition.whenNewestFor,
    });
  }

  /** The group as an earlier coordinator has written it. Null when none of its records applies. */
  restored(id: string, stored: StoredGroups): HostedGroup | null {
    const records = stored.groups.get(id)!;
    const { lastKey } = records;
    const kind = lastKey === null ? null : groupKindOf(lastKey);
    // A broker of a release without this protocol had the group, and its members speak another one.
    records.disregard((key) => groupKindOf(key) !== kind);
    const { all } = records;
    if (all.length === 0) return null;
    if (kind === "classic") {
      const host = this.classic(id);
      const nowMs = this.#ports.clock.monotonic();
      for (const { value } of all) stored.tolerate(() => host.group.restore(readClassicGroup(value!), nowMs));
      return host;
    }
    if (kind === "share") {
      const host = this.share(id);
      host.restore(changesIn(all, stored, readShareGroupRecord));
      return host;
    }
    const host = this.consumer(id);
    host.restore(changesIn(all, stored, readConsumerGroupRecord));
    return host;
  }
}

/** What records say, without those that cannot be read. */
const changesIn = <Change>(
  records: readonly StoredRecord[],
  stored: StoredGroups,
  read: (key: Uint8Array, value: Uint8Array) => Change | null,
): readonly Change[] =>
  records.flatMap(({ key, value }) => {
    let change: Change | null = null;
    stored.tolerate(() => {
      change = read(key, value!);
    });
    return change ?? [];
  });
