import { spawn } from "node:child_process";
import { once } from "node:events";
import { networkInterfaces, userInfo } from "node:os";
import { docker, dockerEnvironment } from "./cluster/docker.ts";
import { CLUSTER_LABEL, CLUSTER_NAME, CONTROL_PLANE, SERVICE_RANGE } from "../../harness/kubernetes/settings.ts";
import { HarnessError } from "../../harness/kubernetes/shell.ts";
import { addressOf, nodeImage } from "./nodes.ts";
import type { Routes } from "./routes.ts";

/*
 * Test clients connect to pods, Services and load balancers, and routes to those on the machine would need root. So the
 * scenarios run in a container on kind's network, as the calling user and with the machine's files as their root.
 */

const CONTAINER = `${CLUSTER_NAME}-scenarios`;
/** The variables by which the scenarios find programs, caches and Docker. */
const PASSED_VARIABLES = /^(?:HOME|TMPDIR|DEBUG|JAVA_HOME|PROMETHEUS|GO[A-Z]+|(?:DOCKER|TIDEMARK|XDG)_\w+)$/;

/** Runs as root in the node image. Arguments: the Services' range, its gateway, the program, and chroot's arguments. */
const ENTRY_POINT = `
[ -x "/machine$3" ] || { echo "e2e: Docker cannot see $3: use Docker Engine on this machine" >&2; exit 1; }
ip route add "$1" via "$2"
shift 3
exec chroot "$@"`;

/** Runs Node in the container, with the directory `programs` on its PATH. @returns the exit code. */
export async function runInContainer(nodeArguments: readonly string[], programs: string): Promise<number> {
  await docker(["rm", "--force", "--volumes", CONTAINER]);
  const { uid, gid } = userInfo();
  const env = { ...process.env, ...dockerEnvironment() };
  const passed = Object.entries(env).filter(([name]) => PASSED_VARIABLES.test(name));
  const variables = [...passed.map((pair) => pair.join("=")), `PATH=${programs}:${env["PATH"]}`];
  const args = [
    ...["run", "--rm", "--interactive", `--name=${CONTAINER}`, `--label=${CLUSTER_LABEL}`],
    ...["--network=kind", "--cap-add=NET_ADMIN"],
    // The machine's /proc shows only the processes of the machine's PID namespace.
    ...["--volume=/:/machine", "--pid=host", "--security-opt=label=disable", "--entrypoint=sh", await nodeImage()],
    ...["-ec", ENTRY_POINT, "sh", SERVICE_RANGE, await addressOf(CONTROL_PLANE), process.execPath],
    ...[`--userspec=${uid}:${gid}`, `--groups=${process.getgroups?.().join()}`, "/machine"],
    ...["/usr/bin/env", "--ignore-environment", `--chdir=${process.cwd()}`, ...variables],
    ...[process.execPath, ...nodeArguments],
  ];
  const client = spawn("docker", args, { env, stdio: ["pipe", "inherit", "inherit"] });
  const [code] = (await once(client, "exit")) as [number | null];
  return code ?? 1;
}

/** For the process in the container: exits when its standard input closes, which means that the caller has ended. */
export function exitWithCaller(): void {
  process.stdin.on("end", () => process.exit(1)).resume();
}

/** The container's address, at which pods reach the servers that scenarios start. */
export function ownAddress(): string {
  const address = networkInterfaces()["eth0"]?.find(({ family }) => family === "IPv4")?.address;
  if (address === undefined) throw new HarnessError("the scenarios' container has no IPv4 address");
  return address;
}

export async function replaceRoutes(routes: Routes): Promise<void> {
  const input = [...routes].map(([destination, node]) => `route replace ${destination} via ${node}\n`).join("");
  await docker(["exec", "--interactive", CONTAINER, "ip", "-batch", "-"], { input });
}
