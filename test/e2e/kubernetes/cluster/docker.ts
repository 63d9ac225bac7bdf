/* The Docker Engine on which the cluster runs: the tests' own if one runs in the state directory, or the machine's. */
import { findEngine } from "../../../harness/docker/engine.ts";
import { stateFolder } from "../../../harness/kubernetes/settings.ts";
import { run, type RunOptions, tryRun } from "../../../harness/kubernetes/shell.ts";

/** The variables with which `docker` and `kind` use that engine. */
export const dockerEnvironment = (): Readonly<Record<string, string>> => findEngine(stateFolder)?.environment ?? {};

/** The prefix that runs a command in the engine's network, where the API server and the nodes are reachable. */
export const enterPrefix = (): readonly string[] => findEngine(stateFolder)?.enter ?? [];

export async function usesOwnEngine(): Promise<boolean> {
  if (findEngine(stateFolder) !== null || process.env["OWN_ENGINE"] === "1") return true;
  return (await tryRun("docker", ["info"])) === null;
}

const withEngine = (options: RunOptions): RunOptions => ({
  ...options,
  environment: { ...dockerEnvironment(), ...options.environment },
});

/** Runs a command in the engine's network. */
export function inNetwork(command: readonly string[], options: RunOptions = {}): Promise<string> {
  const [program = "", ...args] = [...enterPrefix(), ...command];
  return run(program, args, withEngine(options));
}

export const docker = (args: readonly string[], options: RunOptions = {}): Promise<string> =>
  run("docker", args, withEngine(options));

export const inNode = (name: string, command: readonly string[], options: RunOptions = {}): Promise<string> =>
  docker(["exec", ...(options.input === undefined ? [] : ["--interactive"]), name, ...command], options);

/** The address at which nodes and pods reach a server in the engine's network. */
export async function hostAddress(): Promise<string> {
  const gateways = await docker(["network", "inspect", "kind", "--format={{range .IPAM.Config}}{{.Gateway}} {{end}}"]);
  return gateways.split(" ").find((address) => address.includes("."))!;
}
