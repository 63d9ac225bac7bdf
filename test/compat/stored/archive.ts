import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { IDENTITY_FILE, type Identity, readIdentity } from "../../../cli/local/cluster-file.ts";
import { API_VERSION } from "../../../operator/resources/fields.ts";

interface Directory {
  readonly folder: string;
}

export function unpack(fixture: string, { folder }: Directory): void {
  execFileSync("tar", ["-xzf", fixture, "-C", folder]);
}

/** The option `-f` with a Cluster that has no settings. Fixtures lack `run/`, so their first start needs a Cluster. */
export function plainClusterOption({ folder }: Directory): string[] {
  const { name, ports } = readIdentity(path.join(folder, IDENTITY_FILE)) as Identity;
  const cluster = {
    apiVersion: API_VERSION,
    kind: "Cluster",
    metadata: { name },
    spec: { replicas: ports.kafka.length },
  };
  const file = path.join(folder, "plain-cluster.yaml");
  writeFileSync(file, JSON.stringify(cluster));
  return ["-f", file];
}

/** Saves a stopped cluster's data directory, or an object store, as the fixture `name`. */
export function archive({ folder }: Directory, name: string, { keepsToken = false } = {}): void {
  const excluded = ["--exclude=./logs", "--exclude=./run", ...(keepsToken ? [] : ["--exclude=./token"])];
  execFileSync("tar", ["-czf", path.join(import.meta.dirname, name), "-C", folder, ...excluded, "."]);
}
