import { isDeepStrictEqual } from "node:util";
import type { Access, Subject } from "../../harness/clients/access.ts";
import { BROKERS, type Cluster } from "../../harness/clients/cluster.ts";
import { type Format, type Schema, type Serialized, Serializer } from "../serializer.ts";
import type { Bench, Feature, Peer } from "./feature.ts";
import { descriptors, type Sample, samples } from "./serializer-samples.ts";

const REGISTRY_TOPIC = "__tidemark_schemas";
const ID_HEADER = "__value_schema_id";
const IN_HEADERS = "schema ids in headers";
const FORMAT_NAMES: Readonly<Record<Format, string>> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };
/** How many schemas are registered before the leader is killed, and after another broker leads. */
const AROUND_FAILOVER = 6;

/** The user of all deserializers. */
export const READER: Subject = { name: "deserializer", login: "HTTP Basic" };

interface Writing {
  readonly mode: "register" | "lookup" | "latest";
  readonly hasIdInHeader?: boolean;
  readonly revision?: number;
}

interface Written extends Serialized {
  readonly topic: string;
  readonly sample: Sample;
}

const supports = ({ lacks }: Peer, feature: string): boolean => lacks[feature] === undefined;
const samplesOf = (peer: Peer): Sample[] =>
  Object.values(samples).filter(({ format }) => supports(peer, FORMAT_NAMES[format]));

const start = (peer: Peer, url: string, access: Access | undefined): Serializer =>
  new Serializer(peer, { url, descriptors: descriptors(), ...(access && { access }) });

/** Registers what the serializer does not register itself, and serializes the sample's value. */
async function write(writer: Serializer, { topic, sample }: Pick<Written, "topic" | "sample">, how: Writing) {
  const { mode, hasIdInHeader = false, revision = 0 } = how;
  const { format: schemaType, reference, value } = sample;
  let schema: Schema = { schemaType, schema: sample.text(revision), references: [] };
  if (mode !== "register" || schemaType !== "PROTOBUF") {
    const { name, subject, text } = reference;
    const { version } = await writer.run("register", { subject, schema: { ...schema, schema: text } });
    schema = { ...schema, references: [{ name, subject, version }] };
  }
  if (mode !== "register") await writer.run("register", { subject: `${topic}-value`, schema });
  const serialized = await writer.run("serialize", { topic, schema, value, mode, hasIdInHeader });
  if (hasIdInHeader !== (serialized.header !== undefined)) throw new Error(`${topic}: the id is in the wrong place`);
  return { topic, sample, ...serialized } satisfies Written;
}

function mustHaveRead(reader: string, value: unknown, { sample }: Written): void {
  if (isDeepStrictEqual(value, sample.value)) return;
  throw new Error(`${reader} decoded ${FORMAT_NAMES[sample.format]} as ${JSON.stringify(value)}`);
}

async function read(reader: Serializer, written: Written): Promise<void> {
  const { sample, ...record } = written;
  mustHaveRead(reader.name, (await reader.run("deserialize", { ...record, format: sample.format })).value, written);
}

/** Starts every library's deserializer. The returned function has each one read the records that it supports. */
async function startReaders({ cluster, peers }: Bench, url: string): Promise<(all: Written[]) => Promise<void>> {
  const readers = (await peers()).map((peer) => ({ peer, reader: start(peer, url, cluster.loginsOf(READER)?.user) }));
  return async (all) => {
    for (const { peer, reader } of readers) {
      const known = all.filter(({ sample }) => samplesOf(peer).includes(sample));
      for (const written of known) {
        if (written.header === undefined || supports(peer, IN_HEADERS)) await read(reader, written);
      }
    }
  };
}

/** Stores the record in its topic. `tidemark consume` must decode it with no settings. */
async function store(cluster: Cluster, written: Written): Promise<void> {
  const { topic, payload, header } = written;
  const headers = header === undefined ? {} : { [ID_HEADER]: Buffer.from(header, "base64") };
  await cluster.makeTopic(topic, { partitions: 1 });
  await cluster.write(topic, { values: [Buffer.from(payload, "base64")], partitions: 1, headers });
  const [line = "null"] = await cluster.values(topic);
  mustHaveRead("tidemark consume", line.startsWith("{") ? JSON.parse(line) : line, written);
}

/** The writer and the readers use different brokers. */
const roundTrip =
  (how: Writing, only?: Format): Feature["run"] =>
  async (bench) => {
    const { cluster, client, logins, topic } = bench;
    // The readers come first: building them must not count towards the writer's time limit.
    const readAll = await startReaders(bench, cluster.registryUrl(1));
    const writer = start(client, cluster.registryUrl(0), logins?.user);
    const all: Written[] = [];
    for (const sample of only === undefined ? samplesOf(client) : [samples[only]]) {
      all.push(await write(writer, { topic: `${topic}.${sample.format}`, sample }, how));
    }
    await readAll(all);
    for (const written of all) await store(cluster, written);
  };

async function killLeader(bench: Bench): Promise<void> {
  const { cluster, client, logins, topic } = bench;
  const mine = samplesOf(client);
  const all: Written[] = [];
  const writeNext = async (writer: Serializer): Promise<void> => {
    const sample = mine[all.length % mine.length]!;
    const how = { mode: "latest", revision: all.length + 1 } as const;
    all.push(await write(writer, { topic: `${topic}.${all.length}`, sample }, how));
    await read(writer, all.at(-1)!);
  };
  // The first registration creates the registry's topic.
  await writeNext(start(client, cluster.registryUrl(0), logins?.user));
  await cluster.untilInSync();
  // The preferred leader may take over at any time, and would then be killed.
  const [preferred] = await cluster.replicasOf(REGISTRY_TOPIC);
  const leader = await cluster.leaderOf(REGISTRY_TOPIC);
  const bystander = BROKERS.find((id) => id !== leader && id !== preferred)!;
  const writer = start(client, cluster.registryUrl(bystander), logins?.user);
  while (all.length < AROUND_FAILOVER) await writeNext(writer);
  let last = Infinity;
  const writeOn = async (): Promise<void> => {
    while (all.length < last) await writeNext(writer);
  };
  const [, killed] = await Promise.all([
    writeOn(),
    cluster.killLeader(REGISTRY_TOPIC).finally(() => (last = all.length + AROUND_FAILOVER)),
  ]);
  const ids = new Set(all.map(({ payload }) => Buffer.from(payload, "base64").readInt32BE(1)));
  if (ids.size !== all.length) throw new Error(`${all.length} schemas have ${ids.size} ids`);
  await cluster.untilInSync();
  // The restarted broker has no cached ids.
  await (await startReaders(bench, cluster.registryUrl(killed)))(all);
}

export const serializers: readonly Feature[] = [
  {
    name: "automatic registration",
    what:
      "The serializer registers its schema in every format, and the imports of its Protobuf schema. In this test and " +
      "the following ones, the deserializers of all libraries that support the format decode the record. The test " +
      "then produces the record, and `tidemark consume` decodes it. With authentication, the deserializers " +
      "have only the role Consumer for the topic, and no ACL for the referenced subjects.",
    run: roundTrip({ mode: "register" }),
  },
  ...Object.values(samples).map(({ format }) => ({
    name: FORMAT_NAMES[format],
    what: "The library registers a schema that references another one, and serializes with the latest version.",
    run: roundTrip({ mode: "latest" }, format),
  })),
  {
    name: "lookup of a registered .proto file",
    what: "Without `auto.register.schemas`, the serializer finds its generated code's schema among registered text.",
    run: roundTrip({ mode: "lookup" }, "PROTOBUF"),
  },
  {
    name: IN_HEADERS,
    what: "In every format, the record names its schema by a GUID in a header.",
    run: roundTrip({ mode: "latest", hasIdInHeader: true }),
  },
  {
    name: "registry leader killed",
    what:
      "The library registers new schemas through another broker while the registry's leader is killed, with its " +
      "retries turned off. No request fails, no id repeats, and every deserializer decodes every record.",
    run: killLeader,
  },
];
