/* The scripts that start steps and health checks of Kafka's images call. */
import { randomBytes } from "node:crypto";
import { parseOptions, positiveInteger, reject } from "./options.ts";
import { CLIENT_OPTIONS, withCluster } from "./with-cluster.ts";

const FORMAT_OPTIONS = {
  "cluster-id": "value",
  t: "value",
  config: "value",
  c: "value",
  "ignore-formatted": "flag",
  g: "flag",
  standalone: "flag",
} as const;

/** kafka-storage.sh. Testcontainers for Go formats the storage before it starts the broker. */
export function storage([action, ...args]: readonly string[]): string[] {
  if (action === "random-uuid" && args.length === 0) return [randomBytes(16).toString("base64url").replace(/^-/, "A")];
  if (action !== "format") reject("only format and random-uuid are supported; use `tidemark verify DIRECTORY`");
  const advice = (option: string): string => (/^(add-scram|S)$/.test(option) ? "tidemark users" : "tidemark up");
  parseOptions(args, { accepted: FORMAT_OPTIONS, advice: (option) => `${advice(option)} --help` });
  return ["Nothing to format: Tidemark initializes its data directory and chooses its cluster id at the first start."];
}

/** kafka-cluster.sh. */
export function cluster([action, ...args]: readonly string[]): Promise<string[]> {
  if (action !== "cluster-id") reject("only cluster-id is supported; use `tidemark status`");
  const options = parseOptions(args, { accepted: CLIENT_OPTIONS, advice: () => "tidemark status" });
  return withCluster(options, async (client) => {
    const { clusterId } = await client.call((kafka) => kafka.metadata([]));
    return [`Cluster ID: ${clusterId}`];
  });
}

/** `cub kafka-ready` of Confluent's images, whose two arguments may precede or follow its options. */
export function cub([action, ...args]: readonly string[]): Promise<string[]> {
  const numbers = args.filter((word) => /^\d+$/.test(word));
  if (action !== "kafka-ready" || numbers.length !== 2) {
    reject("only `cub kafka-ready -b HOST:PORT BROKERS SECONDS` is supported; use `tidemark health`");
  }
  const [brokers, seconds] = numbers.map((text) => positiveInteger(text, { name: "an argument", max: 2 ** 31 - 1 }));
  const words = args.filter((word) => !numbers.includes(word));
  const options = parseOptions(words, { accepted: CLIENT_OPTIONS, advice: () => "tidemark health" });
  return withCluster(options, async () => [], { brokers: brokers!, timeoutMs: seconds! * 1000 });
}
