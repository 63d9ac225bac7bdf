/** A generation of a group with its assignments, as it stands in `__consumer_offsets` for the next coordinator. */
export interface GroupMetadata {
  readonly protocolType: string;
  readonly generation: number;
  readonly protocol: string | null;
  readonly leader: string | null;
  /** When the group's state changed last, by the wall clock. −1 in old versions of the record. */
  readonly currentStateTimestamp: number;
  readonly members: readonly GroupMemberMetadata[];
}

export interface GroupMemberMetadata {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeout: number;
  readonly sessionTimeout: number;
  readonly subscription: Uint8Array;
  readonly assignment: Uint8Array;
}
