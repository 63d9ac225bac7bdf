import { flatText } from "../../client-state/flat-text.ts";
import { stringBytes } from "../../client-state/state-kinds.ts";
import { protocolsBytes, withRecords } from "../group-memory.ts";
import type { GroupMemberMetadata } from "./group-metadata.ts";

/** A way to assign partitions that a member supports, with the member's metadata for the group's leader. */
export interface Protocol {
  readonly name: string;
  readonly metadata: Uint8Array;
}

/** The answer to a member that joins: its generation, or why it is not in it. */
export interface JoinAnswer {
  readonly errorCode: number;
  readonly memberId: string;
  readonly generationId: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly leader: string;
  /** The leader keeps the present assignments (KIP-814). */
  readonly skipAssignment: boolean;
  /** All members, in the leader's answer. Empty for the others. */
  readonly members: readonly { memberId: string; groupInstanceId: string | null; metadata: Uint8Array }[];
}

export interface SyncAnswer {
  readonly errorCode: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly assignment: Uint8Array;
}

/** What a member sends when it joins. */
export interface MemberParts {
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly protocols: readonly Protocol[];
}

/** One member of a group. */
export class Member {
  readonly id: string;
  #parts!: MemberParts;
  #partsBytes = 0;
  assignment: Uint8Array = NOTHING;
  /** The end of its session, in monotonic milliseconds. */
  aliveUntilMs = 0;
  /** Set while the member waits for the next generation. */
  onJoined: ((answer: JoinAnswer) => void) | null = null;
  /** Set while the member waits for its assignment. */
  onSynced: ((answer: SyncAnswer) => void) | null = null;

  constructor(id: string, parts: MemberParts) {
    this.id = id;
    this.parts = parts;
  }

  get parts(): MemberParts {
    return this.#parts;
  }

  set parts(parts: MemberParts) {
    const { instanceId, clientId, clientHost, sessionTimeoutMs, rebalanceTimeoutMs } = parts;
    const protocols = ownProtocols(parts.protocols);
    this.#parts = {
      instanceId,
      clientId: flatText(clientId),
      clientHost,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      protocols,
    };
    this.#partsBytes = classicMemberBytes(this.id, parts);
  }

  get memoryBytes(): number {
    return this.#partsBytes + withRecords(this.assignment.length);
  }

  get isJoining(): boolean {
    return this.onJoined !== null;
  }

  /** While the member waits for an answer it cannot send heartbeats. */
  get isWaiting(): boolean {
    return this.onJoined !== null || this.onSynced !== null;
  }

  metadataFor(protocolName: string): Uint8Array {
    return this.parts.protocols.find(({ name }) => name === protocolName)?.metadata ?? NOTHING;
  }

  /** The member's part of the group's record. */
  stored(protocol: string | null): GroupMemberMetadata {
    return {
      memberId: this.id,
      groupInstanceId: this.parts.instanceId,
      clientId: this.parts.clientId,
      clientHost: this.parts.clientHost,
      rebalanceTimeout: this.parts.rebalanceTimeoutMs,
      sessionTimeout: this.parts.sessionTimeoutMs,
      subscription: this.metadataFor(protocol ?? ""),
      assignment: this.assignment,
    };
  }

  offersAsBefore(protocols: readonly Protocol[]): boolean {
    const before = this.parts.protocols;
    return (
      before.length === protocols.length &&
      before.every(({ name, metadata }, at) => {
        const other = protocols[at];
        return other !== undefined && other.name === name && isSame(metadata, other.metadata);
      })
    );
  }

  answerJoin(answer: JoinAnswer): void {
    const reply = this.onJoined;
    this.onJoined = null;
    reply?.(answer);
  }

  answerSync(answer: SyncAnswer): void {
    const reply = this.onSynced;
    this.onSynced = null;
    reply?.(answer);
  }
}

/** Copies: the metadata of a request is a view, which would keep the whole receive buffer alive. */
export const ownProtocols = (protocols: readonly Protocol[]): Protocol[] =>
  protocols.map(({ name, metadata }) => ({ name: flatText(name), metadata: new Uint8Array(metadata) }));

/** An ordinary member is counted with this much, so that it can change its subscription even at the limit. */
const MEMBER_BYTES_MIN = 2048;

/** The memory of a member, besides the bytes of its assignment. */
export const classicMemberBytes = (id: string, { instanceId, clientId, protocols }: MemberParts): number =>
  Math.max(
    MEMBER_BYTES_MIN,
    700 + withRecords(stringBytes(id) + stringBytes(instanceId) + stringBytes(clientId)) + protocolsBytes(protocols),
  );

/**
 * A member's id begins with so much of the name that the client gives itself. With all of a very long one it would not
 * fit into a string of the protocol, which takes 32,767 bytes.
 */
const ID_NAME_CHARS = 10_000;

export const memberIdFor = ({ instanceId, clientId }: MemberParts, uniqueId: string): string =>
  flatText(`${(instanceId ?? clientId).slice(0, ID_NAME_CHARS).toWellFormed()}-${uniqueId}`);

export const NOTHING = new Uint8Array(0);

export const joinRefusal = (errorCode: number, memberId: string): JoinAnswer => ({
  errorCode,
  memberId,
  generationId: -1,
  protocolType: null,
  protocolName: null,
  leader: "",
  skipAssignment: false,
  members: [],
});

export const syncRefusal = (errorCode: number): SyncAnswer => ({
  errorCode,
  protocolType: null,
  protocolName: null,
  assignment: NOTHING,
});

const isSame = (left: Uint8Array, right: Uint8Array): boolean =>
  left.length === right.length && left.every((byte, at) => byte === right[at]);
