import { existsSync } from "node:fs";
import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { withoutControls } from "#base/printable.ts";
import { entriesOf } from "../local/files.ts";
import { runUp } from "../up/command.ts";
import { ADVERTISED_FILE_VARIABLE, advertisedListenersIn } from "./advertised-file.ts";
import { dataDirectory, IMAGE_VOLUME, isBrokerDirectory } from "./data-directory.ts";
import { translateKafkaVariables } from "./kafka-variables.ts";

const RESOURCE_DIRECTORY = "/etc/tidemark";
/** apache/kafka reads this file. It can have security settings, so ignoring it is unsafe. */
const KAFKA_PROPERTIES = "/mnt/shared/config/server.properties";

const log = (line: string): void => void process.stderr.write(`${withoutControls(line)}\n`);

function startProblem(args: readonly string[], data: string): string | null {
  const option = args.find((word) => /^--(data(=|$)|temporary$)/.test(word));
  if (option !== undefined) {
    return `${option} would hide the cluster from the health check; remove it, and set TIDEMARK_DATA if necessary`;
  }
  if (existsSync(KAFKA_PROPERTIES)) {
    return `${KAFKA_PROPERTIES} is not supported; remove the mount, and set its configs as KAFKA_* variables`;
  }
  if (!isBrokerDirectory(data)) return null;
  const advice = "mount an empty volume, and copy the topics from the running Kafka broker with `tidemark mirror run`";
  return `${data} has the data of a Kafka broker (meta.properties), which Tidemark cannot use; ${advice}`;
}

/** Files that are named explicitly replace the files of the default directory. */
function resourceOptions(args: readonly string[]): string[] {
  if (process.env["TIDEMARK_FILE"] || args.some((word) => /^(-f|--file)/.test(word))) return [];
  const names = entriesOf(RESOURCE_DIRECTORY).filter((name) => /^[^.].*\.ya?ml$/.test(name));
  return names.sort().flatMap((name) => ["--file", path.join(RESOURCE_DIRECTORY, name)]);
}

/**
 * Runs the container's cluster until it is stopped.
 * @param args  Options of `tidemark up`.
 * @throws TidemarkError BAD_INPUT, before anything is written.
 */
export async function startCluster(args: readonly string[]): Promise<void> {
  const { env } = process;
  const data = dataDirectory();
  const problem = startProblem(args, data);
  if (problem !== null) throw new TidemarkError("BAD_INPUT", problem);
  const file = env[ADVERTISED_FILE_VARIABLE];
  if (file) {
    log(`waiting for the advertised listeners in ${file}`);
    env["TIDEMARK_ADVERTISED_LISTENERS"] = await advertisedListenersIn(file, nodeClock);
  }
  const { variables, config, withoutEffect } = translateKafkaVariables(env, data);
  Object.assign(env, variables);
  if (withoutEffect.length > 0) log(`ignoring settings without effect: ${withoutEffect.join(", ")}`);
  if (data !== IMAGE_VOLUME) log(`using the data directory ${data}`);
  await runUp([...resourceOptions(args), ...args], { data, config });
}
