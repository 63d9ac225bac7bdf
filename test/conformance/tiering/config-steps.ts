import type { Session } from "./session.ts";
import type { Config } from "./tools.ts";

const KEYS = [
  "remote.storage.enable",
  "local.retention.ms",
  "local.retention.bytes",
  "remote.log.copy.disable",
  "remote.log.delete.on.disable",
  "remote.copy.lag.ms",
  "remote.copy.lag.bytes",
];

const limitsIn = (unit: string): Config[] => {
  const [total, local, lag] = [`retention.${unit}`, `local.retention.${unit}`, `remote.copy.lag.${unit}`];
  const noCopy = { "remote.log.copy.disable": true };
  return [
    { [total]: 1000, [local]: 1000 },
    { [total]: 1000, [local]: 1001 },
    { [total]: 1000, [local]: -1 },
    { [total]: -1, [local]: -1 },
    { [total]: -1, [local]: 1000 },
    { [local]: 0 },
    { [local]: -3 },
    { [local]: "soon" },
    { ...noCopy, [total]: 1000, [local]: 1000 },
    { ...noCopy, [total]: 1000, [local]: 999 },
    { ...noCopy, [total]: -1, [local]: 1000 },
    { [local]: 1000, [lag]: 1000 },
    { [local]: 1000, [lag]: 1001 },
    { [local]: 1000, [lag]: -1 },
    { [total]: 1000, [lag]: 1001 },
    { [total]: -1, [lag]: 1001 },
    { [lag]: -2 },
  ];
};

/** Valid and invalid, on both sides of each limit. */
const CONFIGS: readonly Config[] = [
  ...limitsIn("ms"),
  ...limitsIn("bytes"),
  { "remote.log.copy.disable": true },
  { "remote.log.copy.disable": "perhaps" },
  { "remote.log.delete.on.disable": "perhaps" },
  { "cleanup.policy": "compact" },
  { "cleanup.policy": "compact", "remote.log.copy.disable": true },
];

const textOf = (config: Config): string =>
  Object.entries(config)
    .map(([key, value]) => `${key}=${value}`)
    .join(" ");

/** Each configuration on a new tiered topic, on an existing tiered topic, and on a new topic that is not tiered. */
export async function configSteps(session: Session): Promise<void> {
  const { tools } = session;
  const tiered = { "remote.storage.enable": true };
  await tools.create("defaults", tiered);
  await session.untilConfig("defaults", "remote.storage.enable", true);
  for (const key of KEYS) await session.note(`describe ${key}`, tools.config("defaults", key));
  await session.note(
    "create remote.storage.enable=perhaps",
    tools.create("bad", { "remote.storage.enable": "perhaps" }),
  );
  for (const [index, config] of CONFIGS.entries()) {
    const [text, topic] = [textOf(config), `config-${index}`];
    await session.note(`create tiered: ${text}`, tools.create(`${topic}-new`, { ...tiered, ...config }));
    await session.note(`create untiered: ${text}`, tools.create(`${topic}-untiered`, config));
    await tools.create(topic, tiered);
    await session.untilConfig(topic, "remote.storage.enable", true);
    await session.note(`alter tiered: ${text}`, tools.alter(topic, config));
  }
}
