import { TidemarkError } from "#base/errors.ts";
import { withAdmin } from "./client/with-admin.ts";
import { describeConfigs } from "../broker/wire/apis/32-describe-configs.ts";
import { incrementalAlterConfigs } from "../broker/wire/apis/44-incremental-alter-configs.ts";
import type { AdminClient } from "../client/admin/admin-client.ts";
import type { ClientOptions } from "./client/broker-access.ts";
import type { Address } from "../client/network/dial.ts";
import { endWithReader } from "./terminal/exit.ts";
import { assignments } from "./terminal/key-values.ts";
import { type Output, print } from "./terminal/table.ts";
import { missing } from "./topics.ts";

interface ConfigOptions extends ClientOptions {
  readonly output: Output;
  readonly topic?: string;
  /** A broker's id, or "all". */
  readonly broker?: string;
  readonly group?: string;
}

interface Resource {
  readonly resourceType: 2 | 4 | 32;
  readonly resourceName: string;
}

const TOPIC = 2;
const BROKER = 4;
const GROUP = 32;
/** Where a value comes from, by Kafka's number for it. */
const SOURCES: Readonly<Record<number, string>> = {
  1: "topic",
  2: "broker",
  3: "all brokers",
  4: "broker's start",
  5: "default",
  8: "group",
};
const DEFAULT_SOURCE = 5;
const SET = 0;
const DELETE = 1;

function resourceOf({ topic, broker, group }: ConfigOptions): Resource {
  if ([topic, broker, group].filter((one) => one !== undefined).length !== 1) {
    throw new TidemarkError("BAD_INPUT", "specify exactly one of --topic, --broker and --group");
  }
  if (group !== undefined) return { resourceType: GROUP, resourceName: group };
  if (topic !== undefined) return { resourceType: TOPIC, resourceName: topic };
  if (!/^([0-9]{1,10}|all)$/.test(broker!)) {
    throw new TidemarkError("BAD_INPUT", `--broker ${broker}: must be a broker id or all`);
  }
  return { resourceType: BROKER, resourceName: broker === "all" ? "" : broker! };
}

/** Only a broker itself knows its own configuration. Undefined if any broker can handle the resource. */
async function brokerFor(client: AdminClient, { resourceType, resourceName }: Resource): Promise<Address | undefined> {
  if (resourceType !== BROKER || resourceName === "") return undefined;
  const broker = (await client.cluster([])).brokers.get(Number(resourceName));
  if (broker !== undefined) return broker;
  throw new TidemarkError("PEER_UNREACHABLE", `broker ${resourceName} is down or does not exist`);
}

/** `tidemark configs show`: what is set, with `--all` what is in force. */
export async function showConfigs(options: ConfigOptions & { readonly all?: boolean }): Promise<void> {
  endWithReader();
  const resource = resourceOf(options);
  await withAdmin(options, async (client) => {
    const request = { resources: [{ ...resource, configurationKeys: null }] };
    const broker = await brokerFor(client, resource);
    const { results } = await client.call(
      (kafka) => kafka.request(describeConfigs, request, broker),
      missing(resource.resourceName),
    );
    const configs = (results[0]?.configs ?? [])
      .filter(({ configSource }) => options.all === true || configSource !== DEFAULT_SOURCE)
      .map(({ name, value, configSource, readOnly }) => ({
        key: name,
        value,
        source: SOURCES[configSource] ?? String(configSource),
        canChange: !readOnly,
      }))
      .sort((a, b) => (a.key < b.key ? -1 : 1));
    const rows = configs.map(({ key, value, source, canChange }) => [
      key,
      value ?? "-",
      source,
      canChange ? "yes" : "at start only",
    ]);
    print(options.output, { json: configs, rows: [["KEY", "VALUE", "SET BY", "CAN CHANGE"], ...rows] });
  });
}

async function change(
  options: ConfigOptions,
  configs: readonly (
    | { readonly name: string; readonly configOperation: typeof SET; readonly value: string }
    | { readonly name: string; readonly configOperation: typeof DELETE }
  )[],
): Promise<void> {
  const resource = resourceOf(options);
  await withAdmin(options, async (client) => {
    const request = {
      resources: [{ ...resource, configs: configs.map((one) => ({ value: null, ...one })) }],
      validateOnly: false,
    };
    const broker = await brokerFor(client, resource);
    await client.call(
      (kafka) => kafka.request(incrementalAlterConfigs, request, broker),
      missing(resource.resourceName),
    );
  });
  const rows = configs.map((one) => [
    one.configOperation === SET ? `${one.name}=${one.value}` : `${one.name} is unset`,
  ]);
  print(options.output, { json: { changed: configs.map(({ name }) => name) }, rows });
}

/** `tidemark configs set`: all of it, or nothing. */
export const setConfigs = (words: readonly string[], options: ConfigOptions): Promise<void> => {
  const values = Object.entries(assignments(words));
  return change(
    options,
    values.map(([name, value]) => ({ name, configOperation: SET, value })),
  );
};

/** `tidemark configs unset`: what is said elsewhere, or the default, counts again. */
export const unsetConfigs = (keys: readonly string[], options: ConfigOptions): Promise<void> =>
  change(
    options,
    keys.map((name) => ({ name, configOperation: DELETE })),
  );
