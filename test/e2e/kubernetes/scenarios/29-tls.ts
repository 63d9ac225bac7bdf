import assert from "node:assert/strict";
import { killContainer } from "../containers.ts";
import { type Context, figuresOf } from "../context.ts";
import { roll } from "../roll.ts";

export const name = "refuse plaintext between processes, then lose the operator and roll";

/** Asks a broker for what only processes of the cluster may ask, with the token and without TLS. */
const ASK = `
const { readFileSync } = require("node:fs");
const headers = { "content-type": "application/json" };
headers.authorization = "Bearer " + readFileSync("/etc/tidemark-token/current", "utf8").trim();
const url = "http://" + process.env.POD_IP + ":8081/v1/controller";
fetch(url, { method: "POST", headers, body: "{}" }).then(({ status }) => console.log(status));
`;

/** Clients notice nothing when only TLS is left between brokers and operators, and all of them are replaced. */
export async function run(context: Context): Promise<string> {
  const { kube, cluster, operatorNamespace } = context;
  const statusWithoutTls = async (): Promise<string> => {
    const [broker] = await kube.brokerPods(cluster);
    const pod = broker?.metadata?.name ?? "";
    return (await kube.kubectl(["--namespace", cluster.namespace, "exec", pod, "--", "node", "-e", ASK])).trim();
  };
  const outcome = await context.underLoad(async (topic) => {
    assert.equal(await statusWithoutTls(), "401", "a new Cluster rejects plaintext on its internal port");
    await killContainer(await kube.activeOperator(operatorNamespace));
    await roll(context);
    await context.whole(topic);
    assert.equal(await statusWithoutTls(), "401", "a restarted broker rejects plaintext");
    return "requests without TLS were answered 401";
  });
  return `${outcome.told}; ${figuresOf(outcome)}`;
}
