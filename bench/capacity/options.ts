import { Command, InvalidArgumentError } from "commander";
import { ATTEMPTS } from "../measurement/rounds.ts";
import { FULL_WARM_UP } from "../measurement/warm-up.ts";
import { DEFAULT_LIMITS, type VolumeLimits } from "../slow-disk/broker-volumes.ts";
import { CLIENTS, type ClientName } from "./driver-build.ts";
import { PARTITIONS } from "./driver.ts";
import { METHOD, productOf, SYSTEM_NAMES, variantOf, type SystemName } from "./result.ts";

export interface Options {
  readonly base?: string;
  readonly systems: readonly SystemName[];
  readonly clients: readonly ClientName[];
  readonly brokers: readonly number[];
  readonly rates: readonly number[];
  readonly search: boolean;
  readonly overload?: true;
  /** Undefined if any latency passes. */
  readonly p99MaxMs: number | undefined;
  readonly partitions: number;
  /** Undefined if the brokers share the machine's disk. */
  readonly limits: VolumeLimits | undefined;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUp: number;
  readonly kafkaWarmUp: number;
  readonly attempts: number;
  readonly stealMax: number;
  readonly pinMemory: boolean;
  readonly resume?: string;
  readonly publish?: string;
}

/** Such rounds include the background sync, and wrap the WAL. */
const VOLUME_DEFAULTS = { seconds: 90, brokers: [3] } as const;

const TOPICS = ["unsynced", "synced"] as const;

interface Given extends Omit<Options, "systems" | "limits" | "p99MaxMs">, VolumeLimits {
  readonly systems?: SystemName[];
  readonly synced?: true;
  readonly topics?: readonly (typeof TOPICS)[number][];
  readonly p99Max: number | "none";
}

type Parser<T> = (text: string) => T;

export function integer(least: number, greatest: number): Parser<number> {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= greatest) return Number(text);
    throw new InvalidArgumentError(`Use an integer from ${least} to ${greatest}.`);
  };
}

/** Adds the options of {@link VolumeLimits}. */
export const withLimitOptions = (command: Command): Command =>
  command
    .option("--iops <count>", "limit the writes per second of each volume", integer(50, 1e6), DEFAULT_LIMITS.iops)
    .option("--bandwidth <MB/s>", "limit the bandwidth of each volume", integer(1, 500), DEFAULT_LIMITS.bandwidth)
    .option("--fsync-delay <ms>", "add this time to each fsync", integer(0, 1000), DEFAULT_LIMITS.fsyncDelay);

function oneOf<T>(choices: readonly T[]): Parser<T> {
  return (text) => {
    const found = choices.find((choice) => String(choice) === text);
    if (found === undefined) throw new InvalidArgumentError(`Choose from ${choices.join(", ")}.`);
    return found;
  };
}

function listOf<T>(parse: Parser<T>): Parser<readonly T[]> {
  return (text) => [...new Set(text.split(",").map(parse))];
}

export function parseOptions(): Options {
  const rates: Parser<readonly number[]> = (text) => (text === "none" ? [] : listOf(integer(100, 1e6))(text));
  const p99Max: Parser<number | "none"> = (text) => (text === "none" ? text : integer(1, 60_000)(text));
  const seconds = integer(0, 3600);
  const command = withLimitOptions(new Command("make bench-capacity"))
    .description("Measure what one core carries, and at what latency. Lists are separated by commas.")
    .option("--base <commit>", "compare with this commit, or with the checkout at this path (BASE)")
    .option(
      "--systems <list>",
      `select from ${SYSTEM_NAMES.join(", ")} (default: tidemark, and base or else kafka)`,
      listOf(oneOf(SYSTEM_NAMES)),
    )
    .option(
      "--topics <list>",
      "select from unsynced, synced (default: both; unsynced with BASE or limited volumes)",
      listOf(oneOf(TOPICS)),
    )
    .option("--synced", "measure each system also with a synced topic, on limited volumes and in rounds of 90 s")
    .option("--partitions <count>", "set the partitions of the topic", integer(1, 10_000), PARTITIONS)
    .option("--clients <list>", `select from ${CLIENTS.join(", ")}`, listOf(oneOf(CLIENTS)), METHOD.clients)
    .option("--brokers <list>", "select cluster sizes", listOf(oneOf(METHOD.brokers)), METHOD.brokers)
    .option("--rates <list>", 'measure latency at these records per second, or "none"', rates, METHOD.rates)
    .option("--no-search", "omit the search for the highest rate")
    .option("--p99-max <ms>", 'limit the p99 of the highest rate, or "none"', p99Max, METHOD.p99MaxMs)
    .option("--overload", "measure the rate delivered under overload in every round, instead of searching")
    .option("--rounds <count>", "measure each rate this often", integer(1, 100), METHOD.rounds)
    .option("--seconds <seconds>", "set the window of a round", integer(1, 600), METHOD.seconds)
    .option("--warm-up <seconds>", "warm up Tidemark this long", seconds, FULL_WARM_UP.tidemarkMinimumMs / 1000)
    .option("--kafka-warm-up <seconds>", "warm up Kafka this long", seconds, FULL_WARM_UP.kafkaMinimumMs / 1000)
    .option("--attempts <count>", "limit the attempts at an undisturbed round", integer(1, 100), ATTEMPTS)
    .option("--steal-max <percent>", "treat a round with more steal time as disturbed", integer(0, 100), 10)
    .option("--no-pin-memory", "start sooner, but count the page faults of a hypervisor as the brokers' work")
    .option("--resume <file>", "save to this file, and measure only what it lacks or what was disturbed")
    .option("--publish <file>", "measure nothing; write the figures of this file to docs/ and README.md")
    .parse();
  return optionsOf(command);
}

function optionsOf(command: Command): Options {
  const given = command.opts<Given>();
  const { base, iops, bandwidth, fsyncDelay } = given;
  const named: readonly SystemName[] = given.systems ?? ["tidemark", base === undefined ? "kafka" : "base"];
  if (named.map(productOf).includes("base") && base === undefined) {
    command.error("error: the system base needs BASE=COMMIT");
  }
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === "cli";
  const hasVariant = named.some((system) => variantOf(system) !== undefined);
  const hasVolumes = given.synced === true || hasVariant || Object.keys(DEFAULT_LIMITS).some(isGiven);
  const topics = given.topics ?? (given.synced || (base === undefined && !hasVolumes) ? TOPICS : ["unsynced"]);
  const withTopics = (system: SystemName): SystemName[] =>
    topics.map((topic): SystemName => (topic === "synced" ? `${productOf(system)}-synced` : system));
  const systems = [...new Set(named.flatMap(withTopics))];
  const options = { ...given, systems, p99MaxMs: given.p99Max === "none" ? undefined : given.p99Max };
  if (!hasVolumes) return { ...options, limits: undefined };
  const defaults = Object.fromEntries(Object.entries(VOLUME_DEFAULTS).filter(([name]) => !isGiven(name)));
  return { ...options, ...defaults, limits: { iops, bandwidth, fsyncDelay } };
}
