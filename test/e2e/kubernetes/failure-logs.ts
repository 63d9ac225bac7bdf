import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { inspect } from "node:util";
import { inNode } from "./cluster/docker.ts";
import { stateFolder } from "../../harness/kubernetes/settings.ts";
import { GROUP, type Kube } from "./kube.ts";
import { runningNodes } from "./nodes.ts";

const LINES_PER_CONTAINER = 2000;

export interface Failure {
  /** Names the directory. */
  readonly id: string;
  readonly error: unknown;
  readonly started: Date;
}

/** Saves the error, the objects, the Events and the logs of every kubelet and container. @returns their directory. */
export async function saveFailureLogs(kube: Kube, { id, error, started }: Failure): Promise<string> {
  const directory = path.join(stateFolder, "logs", `failed-${id}`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  // Whatever has failed may also keep a log from being read.
  const save = async (file: string, reading: Promise<string>): Promise<void> =>
    writeFileSync(path.join(directory, file), await reading.catch(String));
  const get = (...args: string[]): Promise<string> =>
    kube.kubectl(["get", "--all-namespaces", "--request-timeout=10s", ...args]);
  const journal = ["journalctl", "--no-pager", "--unit=kubelet", `--since=@${Math.floor(started.getTime() / 1000)}`];
  const containers = ["sh", "-c", `tail --verbose --lines=${LINES_PER_CONTAINER} /var/log/pods/*/*/*.log`];
  await Promise.all([
    save("error.txt", Promise.resolve(inspect(error))),
    save("objects.txt", get("nodes,pods,services,persistentvolumeclaims", "--output=wide")),
    save("resources.yaml", get(`clusters.${GROUP},topics.${GROUP},users.${GROUP},schemas.${GROUP}`, "--output=yaml")),
    save("events.txt", get("events", "--sort-by=.metadata.creationTimestamp")),
  ]);
  const nodes = await runningNodes();
  await Promise.all(
    nodes.flatMap((node) => [
      save(`${node}-kubelet.log`, inNode(node, journal)),
      save(`${node}-containers.log`, inNode(node, containers)),
    ]),
  );
  return directory;
}
