import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { type BrokerAction, TEST_SETTINGS_VARIABLE, type TestSettings } from "../cli/local/test-cluster-messages.ts";
import { accessOf } from "./cluster-credentials.ts";
import type { ClusterOptions, TestCluster } from "./index.d.cts";
import { nodeProblem } from "./node-version.cjs";
import { SupervisorChannel } from "./supervisor-channel.ts";

const COMMAND = new URL("../cli/main.ts", import.meta.url);

/** Of the test runner and the npm around it; they would slow the cluster down, or make it look for another parent. */
const notForCluster = /^(?:NODE_OPTIONS|NODE_V8_COVERAGE|npm_lifecycle_.*)$/;

function environment({ topics, config }: TestSettings): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !notForCluster.test(name));
  return {
    NODE_COMPILE_CACHE: path.join(tmpdir(), "node-compile-cache"),
    ...Object.fromEntries(inherited),
    [TEST_SETTINGS_VARIABLE]: JSON.stringify({ topics, config }),
  };
}

function argumentsOf(options: ClusterOptions): string[] {
  const { brokers, file, http = false, schemas = false, secure = false, console = false } = options;
  return [
    ...["up", "--temporary", "--until-stdin-ends"],
    ...(brokers === undefined || brokers === null ? [] : ["--brokers", String(brokers)]),
    ...(secure ? ["--secure"] : []),
    ...(file === undefined ? [] : ["--file", file]),
    ...(http ? ["--http-port", "0"] : []),
    ...(schemas ? ["--schemas"] : []),
    ...(console ? ["--console"] : []),
  ];
}

/** What the cluster says once it is ready. */
function whenReady(cluster: ChildProcessWithoutNullStreams): Promise<string> {
  return new Promise((resolve, reject) => {
    let [said, complaints] = ["", ""];
    cluster.stdout.setEncoding("utf8").on("data", (text: string) => {
      said += text;
      if (said.includes("\n")) resolve(said);
    });
    cluster.stderr.setEncoding("utf8").on("data", (text: string) => (complaints += text));
    cluster.once("error", reject);
    cluster.once("close", (code) => {
      const reason = complaints.trim().split("\n").at(-1);
      reject(new Error(reason === "" ? `tidemark: the cluster exited with ${code} before it was ready` : reason));
    });
  });
}

/** Resolves to the console's address, or to the reason why there is none. */
function whenConsoleStarts(cluster: ChildProcessWithoutNullStreams): Promise<string | Error> {
  return new Promise((resolve) => {
    let output = "";
    cluster.stderr.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      const [, address, failure] = /^(?:console (\S+)|warning: (the console could not start.*))\n/m.exec(output) ?? [];
      if (address !== undefined) resolve(address);
      if (failure !== undefined) resolve(new Error(`tidemark: ${failure}`));
    });
    cluster.once("close", () => resolve(new Error("tidemark: the cluster exited before its console started")));
  });
}

const listIn = (said: string, name: string): string[] =>
  new RegExp(`  ${name} (\\S+)`).exec(said)?.[1]?.split(",") ?? [];

function brokerControlOf(channel: SupervisorChannel): Pick<TestCluster, `${BrokerAction}Broker` | "leaderOf"> {
  const method =
    (action: BrokerAction) =>
    async (broker: number): Promise<void> => {
      await channel.request({ action, broker });
    };
  return {
    stopBroker: method("stop"),
    killBroker: method("kill"),
    pauseBroker: method("pause"),
    resumeBroker: method("resume"),
    restartBroker: method("restart"),
    leaderOf: (topic, partition = 0) => channel.request({ action: "findLeader", topic, partition }),
  };
}

/** See `index.d.cts`, which users read. */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  if (nodeProblem !== null) throw new Error(nodeProblem);
  const cluster = spawn(process.execPath, [fileURLToPath(COMMAND), ...argumentsOf(options)], {
    env: environment(options),
    stdio: ["pipe", "pipe", "pipe", "ipc"],
  }) as ChildProcessWithoutNullStreams;
  const gone = once(cluster, "close");
  cluster.stdin.on("error", () => {});
  const consoleStart = options.console === true ? whenConsoleStarts(cluster) : null;
  const said = await whenReady(cluster);
  const address = await consoleStart;
  if (Error.isError(address)) {
    cluster.stdin.end();
    await gone;
    throw address;
  }
  // A test that forgets its cluster ends all the same. That ends the cluster's standard input, and the cluster with it.
  cluster.unref();
  for (const stream of [cluster.stdin, cluster.stdout, cluster.stderr])
    (stream as unknown as NodeJS.RefCounted).unref();
  const brokers = listIn(said, "bootstrap");
  const stop = async (): Promise<void> => {
    cluster.ref();
    cluster.channel?.ref();
    cluster.stdin.end();
    await gone;
  };
  const addresses = { brokers, bootstrap: brokers.join(","), http: listIn(said, "http"), console: address };
  const access = accessOf(/ {2}command-config (.+)/.exec(said)?.[1] ?? null);
  const schemaRegistry = listIn(said, "schemas")[0] ?? null;
  const control = brokerControlOf(new SupervisorChannel(cluster));
  return { ...addresses, schemaRegistry, ...access, ...control, stop, [Symbol.asyncDispose]: stop };
}
