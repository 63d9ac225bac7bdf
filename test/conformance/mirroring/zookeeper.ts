import { writeFileSync } from "node:fs";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { KAFKA_HOST, propertiesOf } from "#testing/kafka.ts";
import { type Command, Program } from "../../harness/program.ts";

const LIMIT_MS = 900_000;

export interface ZooKeeper {
  readonly address: string;
  restart(): Promise<void>;
}

/** One server, from Kafka's jars. Neither a start nor a restart waits until it is ready, because Kafka does. */
export async function startZooKeeper(java: Command, directory: string): Promise<ZooKeeper> {
  const [port] = await freePorts(KAFKA_HOST, 1);
  const file = path.join(directory, "zookeeper.properties");
  const settings = {
    dataDir: path.join(directory, "zookeeper"),
    clientPortAddress: KAFKA_HOST,
    clientPort: port!,
    "admin.enableServer": "false",
    forceSync: "no",
  };
  writeFileSync(file, propertiesOf(settings));
  const start = (): Program => new Program(java, ["org.apache.zookeeper.server.ZooKeeperServerMain", file], LIMIT_MS);
  let server = start();
  return {
    address: `${KAFKA_HOST}:${port}`,
    async restart() {
      server.kill();
      await server.end();
      server = start();
    },
  };
}
