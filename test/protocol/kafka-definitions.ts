import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import path from "node:path";
import { kafkaJars } from "../harness/systems/jars.ts";
import { unzip } from "./zip.ts";

const inJar = /^common\/message\/.*\.json$/;

/** A field as Kafka's own definitions write it down. */
export interface KafkaField {
  readonly name: string;
  readonly type: string;
  readonly versions: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly tag?: number;
  readonly default?: string | number | boolean;
  readonly ignorable?: boolean;
  readonly fields?: readonly KafkaField[];
}

export interface KafkaMessage {
  readonly name: string;
  readonly apiKey?: number;
  readonly type: string;
  readonly validVersions: string;
  readonly flexibleVersions: string;
  readonly fields: readonly KafkaField[];
  readonly commonStructs?: readonly { readonly name: string; readonly fields: readonly KafkaField[] }[];
}

export type Definitions =
  | { readonly ok: true; readonly from: string; readonly messages: readonly KafkaMessage[] }
  | { readonly ok: false; readonly reason: string };

/**
 * Kafka's message definitions: from `given`, a folder of them or a kafka-clients jar, or else from the release that
 * test/harness/systems/kafka/pom.xml names.
 */
export async function kafkaDefinitions(given: string | undefined): Promise<Definitions> {
  const source = given === undefined ? await fetchedJar() : { ok: true as const, file: given };
  if (!source.ok) return source;
  if (!existsSync(source.file)) return { ok: false, reason: `${source.file} does not exist` };
  const texts = statSync(source.file).isDirectory() ? textsOfFolder(source.file) : textsOfJar(source.file);
  const messages = texts.map(parse).filter(({ type }) => type === "request" || type === "response");
  if (messages.length === 0) return { ok: false, reason: `${source.file} holds no message definitions` };
  return { ok: true, from: source.file, messages };
}

const textsOfJar = (file: string): string[] => [...unzip(readFileSync(file), (name) => inJar.test(name)).values()];

const textsOfFolder = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => name.endsWith(".json"))
    .map((name) => readFileSync(path.join(folder, name), "utf8"));

/** The definitions are JSON with whole lines of comment. */
const parse = (text: string): KafkaMessage => JSON.parse(text.replaceAll(/^\s*\/\/.*$/gmu, "")) as KafkaMessage;

async function fetchedJar(): Promise<{ ok: true; file: string } | { ok: false; reason: string }> {
  const jars = await kafkaJars();
  if (!jars.ok) return jars;
  const name = readdirSync(jars.folder).find((one) => /^kafka-clients-[\d.]+\.jar$/.test(one));
  return { ok: true, file: path.join(jars.folder, name!) };
}
