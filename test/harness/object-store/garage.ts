import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { ACCESS_KEY, HOST, installed, REGION, run, S3Server } from "./s3-server.ts";

/** Installs Garage if necessary, and starts it with its data in `directory`. It ignores conditional writes. */
export async function startGarage(directory: string): Promise<S3Server> {
  const program = await installed("garage", "garage=2.2.0");
  const [port = 0, rpcPort] = await freePorts(HOST, 2);
  const config = path.join(directory, "garage.toml");
  mkdirSync(directory, { recursive: true });
  const lines = [
    `metadata_dir = ${JSON.stringify(path.join(directory, "metadata"))}`,
    `data_dir = ${JSON.stringify(path.join(directory, "data"))}`,
    'db_engine = "sqlite"',
    "replication_factor = 1",
    `rpc_bind_addr = "${HOST}:${rpcPort}"`,
    `rpc_public_addr = "${HOST}:${rpcPort}"`,
    `rpc_secret = "${"2".repeat(64)}"`,
    "[s3_api]",
    `s3_region = "${REGION}"`,
    `api_bind_addr = "${HOST}:${port}"`,
  ];
  writeFileSync(config, `${lines.join("\n")}\n`);
  const garage = async (...args: string[]): Promise<string> => (await run(program, ["-c", config, ...args])).stdout;
  const { accessKeyId, secretAccessKey } = ACCESS_KEY;
  const steps = [
    async () => garage("layout", "assign", "-z", "a", "-c", "100G", (await garage("node", "id", "-q")).slice(0, 64)),
    () => garage("layout", "apply", "--version", "1"),
    () => garage("key", "import", "--yes", "-n", "test", accessKeyId, secretAccessKey),
    () => garage("key", "allow", "--create-bucket", accessKeyId),
  ];
  const server = new S3Server({ directory, port, program, args: ["-c", config, "server"] });
  await server.start(async () => {
    for (; steps[0] !== undefined; steps.shift()) await steps[0]();
  });
  return server;
}
