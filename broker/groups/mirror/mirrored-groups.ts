import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_EPOCH, NO_OFFSET, type Offset, type TopicId } from "#base/ids.ts";
import type { Deadlines } from "../../replication/deadlines.ts";
import type { CommittedOffset } from "../group-records.ts";
import type { Change, GroupStore } from "../group-store.ts";
import type { Commits, HostedGroup } from "../hosted-group.ts";
import type { TopicPartition } from "../offsets/committed-offsets.ts";
import { HostedShareGroup } from "../share/membership/hosted-share-group.ts";
import type { GroupAccess } from "../share/membership/share-groups.ts";
import { asMoved } from "./marks.ts";

export interface MirroredGroupPorts {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  /** Undefined unless a topic of this name is mirrored. */
  mirroredTopicId(name: string): TopicId | undefined;
}

interface MirrorAccess extends Pick<GroupAccess, "inTurn" | "find" | "settle"> {
  store(): GroupStore;
  add(id: string, kind: "classic" | "share"): HostedGroup;
  admits(id: string, bytes: number): boolean;
  write(id: string, change: Change, done: Done): void;
}

/** One group of a CommitMirroredOffsets request. */
export interface OffsetCopy {
  readonly isShareGroup: boolean;
  readonly isReturn: boolean;
  readonly commits: readonly (Commits[number] & { readonly expectedOffset: Offset })[];
}

type Done = (errorCode: number) => void;

const MARK_RETRY_MS = 250;
const STALE = kafkaErrors.INVALID_UPDATE_VERSION;

/**
 * Decides whether a mirror or the clients own a group's offsets of mirrored topics. Each offset stores that in its
 * mark, so the mark is replicated, compacted, backed up and deleted with the offset. Share coordinators have the start
 * offsets of a share group, so its marks are in records with the offset −1; see `complemented`.
 */
export class MirroredGroups {
  readonly #ports: MirroredGroupPorts;
  readonly #groups: MirrorAccess;
  /** Groups that have moved, and whose marks are not all stored yet. */
  readonly #moving = new Set<string>();

  constructor(ports: MirroredGroupPorts, groups: MirrorAccess) {
    this.#ports = ports;
    this.#groups = groups;
  }

  /** The group's offsets of all topics, with their marks. */
  offsetsOf(id: string): Commits {
    const stored = Array.from(this.#groups.store().offsets.of(id).entries(), ([at, value]) => ({ ...at, value }));
    return stored.map((one) => (one.partition < 0 ? complemented(one) : one));
  }

  hasMoved(id: string): boolean {
    if (this.#groups.find(id)?.isEmpty === false || this.#moving.has(id)) return true;
    return this.#mirroredOffsets(id).some(({ value }) => value.mark?.hasMoved);
  }

  /** Stores that a client uses the group. A member may read for a long time before it commits. */
  markMoved(id: string): void {
    if (this.#moving.has(id) || this.#missingMarks(id).length === 0) return;
    this.#moving.add(id);
    this.#ports.clock.soon(() => this.#storeMarks(id));
  }

  /** A client resets a share group. */
  onShareReset(id: string): void {
    if (this.#groups.find(id)?.kind === "share") this.markMoved(id);
  }

  /** Checks and appends in one step, so that no join or commit of a client comes in between. */
  commit(id: string, copy: OffsetCopy, done: Done): void {
    const toStore = copy.isShareGroup ? { ...copy, commits: copy.commits.map(complemented) } : copy;
    this.#groups.inTurn((errorCode) => {
      const problem = errorCode || this.#problemOf(id, toStore);
      if (problem !== 0) return done(problem);
      const host = this.#groups.find(id) ?? this.#groups.add(id, copy.isShareGroup ? "share" : "classic");
      const change = this.#changeOf(id, toStore);
      if (!this.#groups.admits(id, change.growthBytes)) done(kafkaErrors.INVALID_COMMIT_OFFSET_SIZE);
      else if (host instanceof HostedShareGroup && !copy.isReturn) this.#startShares(host, { copy, change }, done);
      else this.#write(id, change, done);
      this.#groups.settle(id);
    });
  }

  #problemOf(id: string, { isShareGroup, isReturn, commits }: OffsetCopy): number {
    const [host, store] = [this.#groups.find(id), this.#groups.store()];
    if (host === undefined ? isReturn : (host.kind === "share") !== isShareGroup) return kafkaErrors.GROUP_ID_NOT_FOUND;
    if (host?.isEmpty === false) return kafkaErrors.NON_EMPTY_GROUP;
    // The checks below see only committed records.
    if (store.isWriting(id) || store.offsets.staged.hasGroup(id) || this.#moving.has(id)) {
      return kafkaErrors.UNSTABLE_OFFSET_COMMIT;
    }
    if (!isReturn && this.hasMoved(id)) return STALE;
    const currents = new Map(this.#mirroredOffsets(id).map((one) => [keyOf(one), one.value]));
    for (const commit of commits) {
      const current = currents.get(keyOf(commit));
      const offset = (isShareGroup ? current?.mark?.copiedOffset : current?.offset) ?? NO_OFFSET;
      const lowersUnmarked = commit.value.offset < offset && !current?.mark;
      if (offset !== commit.expectedOffset || lowersUnmarked) return STALE;
      currents.delete(keyOf(commit));
    }
    return isReturn && currents.values().some(({ offset }) => offset >= 0) ? STALE : 0;
  }

  #changeOf(id: string, { isShareGroup, isReturn, commits }: OffsetCopy): Change & { readonly growthBytes: number } {
    const copies = commits.map(({ topic, partition, value }) => {
      const mark = { hasMoved: false, copiedOffset: value.offset };
      const offset = isShareGroup ? NO_OFFSET : value.offset;
      return { topic, partition, value: { ...value, offset, mark } };
    });
    const copied = new Set(copies.map(keyOf));
    // A return also removes the marks that have no offset.
    const deleted = isReturn ? this.#mirroredOffsets(id).filter((one) => !copied.has(keyOf(one))) : [];
    return {
      offsets: [...copies, ...deleted.map(({ topic, partition }) => ({ topic, partition, value: null }))],
      growthBytes: this.#groups.store().offsets.growthOf(id, copies),
    };
  }

  /** The marks follow the group's record in the log. The mirror ignores a mark that the start offset contradicts. */
  #startShares(host: HostedShareGroup, { copy, change }: { copy: OffsetCopy; change: Change }, done: Done): void {
    const results: number[] = [];
    const onResult = (errorCode: number): void => {
      if (results.push(errorCode) === 2) done(firstError(results));
    };
    const starts = copy.commits.map(({ topic: name, partition, value: { topicId, offset } }) => {
      return { name, topicId, partition, startOffset: offset };
    });
    host.begin(starts, (errors) => onResult(firstError([errors].flat())));
    const isRejected = results.length > 0;
    if (isRejected) onResult(0);
    else this.#write(host.id, change, onResult);
  }

  #write(id: string, change: Change, done: Done): void {
    this.#groups.write(id, change, (errorCode) => {
      // A member that has joined meanwhile found no offsets to mark.
      if (this.#groups.find(id)?.isEmpty === false) this.markMoved(id);
      done(errorCode);
    });
  }

  #storeMarks(id: string): void {
    this.#groups.inTurn((errorCode) => {
      const marks = errorCode === 0 ? this.#missingMarks(id) : [];
      if (marks.length === 0) return void this.#moving.delete(id);
      const retry = (): void => void this.#ports.deadlines.after(MARK_RETRY_MS, () => this.#storeMarks(id));
      // A mark repeats the committed offset, and would overwrite a newer one that is in flight or in a transaction.
      const store = this.#groups.store();
      const offsets = store.isWriting(id) ? [] : marks.filter((at) => store.offsets.staged.at(id, at).length === 0);
      if (offsets.length === 0) return retry();
      this.#groups.write(id, { offsets }, (problem) => {
        if (problem === 0 && offsets.length === marks.length) this.#moving.delete(id);
        else retry();
      });
    });
  }

  #missingMarks(id: string): Commits {
    const stored = this.#mirroredOffsets(id);
    const host = this.#groups.find(id);
    // Members of a share group never commit, so a topic that has no mark gets one on its first partition.
    const added = [...(host instanceof HostedShareGroup ? host.readTopics() : [])].flatMap((topic) => {
      const topicId = this.#ports.mirroredTopicId(topic);
      if (topicId === undefined || stored.some((one) => one.topic === topic)) return [];
      const value: CommittedOffset = { ...NO_COMMIT, topicId, commitTimestamp: this.#ports.clock.now() };
      return [complemented({ topic, partition: 0, value })];
    });
    const unmarked = [...stored, ...added].filter(({ value }) => !value.mark?.hasMoved);
    return unmarked.map((one) => ({ ...one, value: asMoved(one.value, one.value) }));
  }

  /** Omits the offsets of an earlier topic of the same name. */
  #mirroredOffsets(id: string): Commits {
    const offsets = this.#groups.store().offsets.of(id);
    return offsets.topics().flatMap((topic) => {
      const topicId = this.#ports.mirroredTopicId(topic);
      if (topicId === undefined) return [];
      const all = Array.from(offsets.of(topic), ([partition, value]) => ({ topic, partition, value }));
      return all.filter(({ value }) => value.topicId === topicId);
    });
  }
}

/** A share group's mark has a negative partition number. Version 0.4.0 would compute a lag for an existing one. */
const complemented = <T extends TopicPartition>(at: T): T => ({ ...at, partition: -1 - at.partition });

const NO_COMMIT = { offset: NO_OFFSET, leaderEpoch: NO_EPOCH, metadata: "" };
const keyOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;
const firstError = (errorCodes: readonly number[]): number => errorCodes.find((errorCode) => errorCode !== 0) ?? 0;
