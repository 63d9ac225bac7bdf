import { CompactMap } from "#base/compact-map.ts";
import { stringBytes } from "../../client-state/state-kinds.ts";
import type { Member } from "./member.ts";

/** The memory of an id that was given out. */
const promiseBytes = (id: string): number => 150 + stringBytes(id);

/** The members of a group, and the ids that were given to clients which have not joined with them yet. */
export class Roster {
  readonly #members = new CompactMap<string, Member>();
  readonly #byInstance = new CompactMap<string, Member>();
  /** Ids that were given out, and until when they can be used, in monotonic milliseconds. */
  readonly #pending = new CompactMap<string, number>();
  leader: string | null = null;

  get size(): number {
    return this.#members.size;
  }

  /** Number of members and of ids that were given out. */
  get places(): number {
    return this.#members.size + this.#pending.size;
  }

  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  get memoryBytes(): number {
    let bytes = 0;
    for (const member of this.#members.values()) bytes += member.memoryBytes;
    for (const id of this.#pending.keys()) bytes += promiseBytes(id);
    return bytes;
  }

  all(): Member[] {
    return [...this.#members.values()];
  }

  get(id: string): Member | undefined {
    return this.#members.get(id);
  }

  ofInstance(instanceId: string): Member | undefined {
    return this.#byInstance.get(instanceId);
  }

  add(member: Member): void {
    this.#pending.delete(member.id);
    this.#members.set(member.id, member);
    if (member.parts.instanceId !== null) this.#byInstance.set(member.parts.instanceId, member);
    this.leader ??= member.id;
  }

  remove(member: Member): void {
    this.#members.delete(member.id);
    if (member.parts.instanceId !== null) this.#byInstance.delete(member.parts.instanceId);
    if (this.leader === member.id) this.leader = this.all()[0]?.id ?? null;
  }

  promise(id: string, untilMs: number): void {
    this.#pending.set(id, untilMs);
  }

  isPromised(id: string): boolean {
    return this.#pending.has(id);
  }

  /** Takes an id back. True when it was given out and not used. */
  forgetPromise(id: string): boolean {
    return this.#pending.delete(id);
  }

  /** Takes back the ids that were not used in time. True when there were any. */
  expirePromises(nowMs: number): boolean {
    let hasExpired = false;
    for (const [id, untilMs] of this.#pending) {
      if (untilMs > nowMs) continue;
      this.#pending.delete(id);
      hasExpired = true;
    }
    return hasExpired;
  }

  /** When the next session ends, or the next id can no longer be used. */
  nextExpiryMs(): number {
    let next = Number.POSITIVE_INFINITY;
    for (const untilMs of this.#pending.values()) next = Math.min(next, untilMs);
    for (const member of this.#members.values()) {
      if (!member.isWaiting) next = Math.min(next, member.aliveUntilMs);
    }
    return next;
  }
}
