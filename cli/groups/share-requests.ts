import { createAPI, type Reader, Writer } from "@platformatic/kafka";
import { byTopic, type TopicPartition } from "../client/topic-partition.ts";

/* Requests for share groups (KIP-932), which the client library does not know. */

/** A group as its coordinator describes it. */
export interface ShareGroupAnswer {
  readonly errorCode: number;
  readonly state: string;
  readonly assignor: string;
  readonly members: readonly {
    readonly id: string;
    readonly clientId: string;
    readonly host: string;
    readonly partitions: readonly TopicPartition[];
  }[];
}

const number32 = (reader: Reader): number => reader.readInt32();

const assignment = (reader: Reader): TopicPartition[] => {
  const topics = reader.readArray((one) => {
    one.readUUID();
    const topic = one.readString();
    return one.readArray(number32, true, false).map((partition) => ({ topic, partition }));
  });
  reader.readTaggedFields();
  return topics.flat();
};

/** ShareGroupDescribe, version 1, of one group. */
export const describeShareGroup = createAPI<[id: string], ShareGroupAnswer>(
  77,
  1,
  (id: string) =>
    Writer.create()
      .appendArray([id], (writer, one) => writer.appendString(one), true, false)
      .appendBoolean(false)
      .appendTaggedFields(),
  (_correlationId, _key, _version, reader: Reader) => {
    reader.readInt32();
    const [group] = reader.readArray((one) => {
      const errorCode = one.readInt16();
      one.readNullableString();
      one.readString();
      const state = one.readString();
      one.readInt32();
      one.readInt32();
      const assignor = one.readString();
      const members = one.readArray((member) => {
        const id = member.readString();
        member.readNullableString();
        member.readInt32();
        const [clientId, host] = [member.readString(), member.readString()];
        member.readArray((name) => name.readString(), true, false);
        return { id, clientId, host, partitions: assignment(member) };
      });
      one.readInt32();
      return { errorCode, state, assignor, members };
    });
    return group!;
  },
);

export interface ShareOffsetsAnswer {
  readonly errorCode: number;
  /** The first record of each partition that is not done with; −1: nobody has read there yet. */
  readonly offsets: readonly (TopicPartition & { readonly offset: bigint })[];
}

/** DescribeShareGroupOffsets, version 0, of all partitions of one group. */
export const shareGroupOffsets = createAPI<[id: string], ShareOffsetsAnswer>(
  90,
  0,
  (id: string) =>
    Writer.create()
      .appendArray([id], (writer, one) => writer.appendString(one).appendArray(null, () => {}))
      .appendTaggedFields(),
  (_correlationId, _key, _version, reader: Reader) => {
    reader.readInt32();
    const [group] = reader.readArray((one) => {
      one.readString();
      const topics = one.readArray((ofTopic) => {
        const topic = ofTopic.readString();
        ofTopic.readUUID();
        return ofTopic.readArray((at) => {
          const place = { topic, partition: at.readInt32(), offset: at.readInt64() };
          at.readInt32();
          at.readInt16();
          at.readNullableString();
          return place;
        });
      });
      const errorCode = one.readInt16();
      one.readNullableString();
      return { errorCode, offsets: topics.flat() };
    });
    return group!;
  },
);

type Wanted = TopicPartition & { readonly offset: bigint };

/** AlterShareGroupOffsets, version 0. Returns the error code of the group, or of the first refused partition. */
export const moveShareGroup = createAPI<[id: string, offsets: readonly Wanted[]], number>(
  91,
  0,
  (id: string, offsets: readonly Wanted[]) =>
    Writer.create()
      .appendString(id)
      .appendArray([...byTopic(offsets)], (writer, [topic, places]) => {
        writer.appendString(topic).appendArray([...places], (one, { partition, offset }) => {
          one.appendInt32(partition).appendInt64(offset);
        });
      })
      .appendTaggedFields(),
  (_correlationId, _key, _version, reader: Reader) => {
    reader.readInt32();
    const errorCode = reader.readInt16();
    reader.readNullableString();
    const codes = reader.readArray((ofTopic) => {
      ofTopic.readString();
      ofTopic.readUUID();
      return ofTopic.readArray((at) => {
        at.readInt32();
        const code = at.readInt16();
        at.readNullableString();
        return code;
      });
    });
    return errorCode !== 0 ? errorCode : (codes.flat().find((code) => code !== 0) ?? 0);
  },
);
