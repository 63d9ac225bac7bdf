/** How members of a classic group tell each other of topics and partitions. */
export interface GroupProtocol {
  readonly name: string;
  readonly metadata: Uint8Array;
  write(partitions: readonly number[]): Uint8Array;
  read(assignment: Uint8Array): number[];
}

/** A language of their own, which their coordinator cannot read. */
export const plainProtocol: GroupProtocol = {
  name: "by turns",
  metadata: new Uint8Array(0),
  write: (partitions) => Uint8Array.from(partitions),
  read: (assignment) => [...assignment],
};

/** As Kafka's consumers do, so that members of KIP-848 can be in the group too. Source: ConsumerProtocol*.json. */
export function consumerProtocol(topic: string): GroupProtocol {
  const name = Buffer.concat([int16(topic.length), Buffer.from(topic)]);
  return {
    name: "range",
    // Version 1: one topic, no data of the user's, and nothing owned, for everything was given up before.
    metadata: Buffer.concat([int16(1), int32(1), name, int32(-1), int32(0)]),
    write: (partitions) => {
      const listed = [int32(partitions.length), ...partitions.map(int32)];
      const topics = partitions.length === 0 ? [int32(0)] : [int32(1), name, ...listed];
      return Buffer.concat([int16(1), ...topics, int32(-1)]);
    },
    read: (assignment) => {
      // A member without partitions may be told nothing at all.
      if (assignment.length === 0) return [];
      const view = new DataView(assignment.buffer, assignment.byteOffset, assignment.byteLength);
      if (view.getInt32(2) === 0) return [];
      const at = 6 + name.length;
      return Array.from({ length: view.getInt32(at) }, (_, place) => view.getInt32(at + 4 + 4 * place));
    },
  };
}

function int16(value: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeInt16BE(value);
  return bytes;
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
