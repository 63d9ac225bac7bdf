/* `tidemark` in the image: the command line, with the container's cluster as its default. */
import { existsSync } from "node:fs";
import { dataDefault } from "../terminal/data-default.ts";
import { exitWith, FAILED } from "../terminal/exit.ts";
import { dataDirectory, isBrokerDirectory } from "./data-directory.ts";

const args = process.argv.slice(2);
// A `tidemark up` that bypasses the entry point keeps its usual directory, and so do the commands beside it.
const hasOwnCluster = args[0] === "up" || existsSync(dataDefault.directory);
const data = dataDirectory();
// In a broker's pod, errors must not advise starting a cluster on the broker's volume.
if (!hasOwnCluster && !isBrokerDirectory(data)) Object.assign(dataDefault, { directory: data, isContainer: true });
// The health check runs every few seconds, so it does not load the other commands.
if (args.join() === "health") {
  const { health } = await import("../local/health.ts");
  await health({ data: dataDefault.directory }).catch((error: unknown) => exitWith(FAILED, error));
} else await import("../main.ts");
