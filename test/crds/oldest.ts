/* Installs the CRDs on the oldest Kubernetes that the chart accepts: CEL's functions and costs vary by version. */
import { readFileSync } from "node:fs";
import path from "node:path";
import { installFromConda } from "../harness/kubernetes/from-conda.ts";
import { cacheFolder } from "../harness/kubernetes/settings.ts";
import { ApiServer } from "../harness/kubernetes/api-server.ts";
import { largest } from "./cases/largest.ts";
import { installDefinitions, installPolicy } from "../harness/kubernetes/installed.ts";

const say = (line: string): void => void process.stdout.write(`${line}\n`);

const chart = readFileSync(new URL("../../charts/tidemark/Chart.yaml", import.meta.url), "utf8");
const version = /^kubeVersion: ">=(\d+\.\d+)/m.exec(chart)![1];
const directory = path.join(cacheFolder, `kubernetes-server-${version}`);
if (!(await installFromConda(directory, say, [`kubernetes-server=${version}`]))) {
  say(`cannot install Kubernetes ${version} from conda-forge; check that micromamba is installed`);
  process.exit(1);
}

for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
const server = await ApiServer.start(say, path.join(directory, "bin", "kube-apiserver"));
try {
  await installDefinitions(server);
  await installPolicy(server);
  const fault = await largest.judge(server);
  if (fault !== null) throw new Error(`${largest.says}: ${fault}`);
  say(`Kubernetes ${version} accepts the CRDs and enforces the admission policy`);
} finally {
  await server.stop();
}
