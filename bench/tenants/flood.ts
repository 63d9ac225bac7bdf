/* A worker thread, so that the flood does not delay the event loop that measures. It runs until it is terminated. */
import { workerData } from "node:worker_threads";
import { openConnection } from "../../test/harness/protocol/access.ts";
import { produce, recordBatch } from "../../test/harness/protocol/requests.ts";
import { ScramUser } from "../../test/harness/protocol/scram-login.ts";

export interface Flood {
  readonly host: string;
  readonly port: number;
  /** Each writes to the topic that has its name. */
  readonly users: readonly string[];
  readonly password: string;
}

const { host, port, users, password } = workerData as Flood;
const batch = recordBatch({ count: 16, valueBytes: 1024, timestampMs: Date.now() });
const IN_FLIGHT = 5;

await Promise.all(
  users.map(async (name) => {
    const access = { propertiesFile: "", ca: null, user: new ScramUser(name, password) };
    const connection = await openConnection({ host, port, access });
    const sendForever = async (): Promise<never> => {
      for (;;) {
        const code = await produce(connection, { topic: name, partition: 0, batch });
        if (code !== 0) throw new Error(`a produce of ${name} failed with error code ${code}`);
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, sendForever));
  }),
);
