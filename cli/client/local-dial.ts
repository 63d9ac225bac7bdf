import path from "node:path";
import { CLUSTER_FILE, readClusterFile } from "../local/cluster-file.ts";
import { brokerLiveness } from "../local/process-liveness.ts";
import { NOWHERE_PORT } from "../../client/network/probing-dial.ts";
import type { Dial } from "../../client/network/dial.ts";

/**
 * Connects to the brokers of one data folder only. A command may run for hours, and another cluster may listen on a
 * port of theirs by then.
 */
export const localDial = (data: string): Dial => ({
  known: (address) => address,
  async find(address) {
    const brokers = readClusterFile(path.resolve(data, CLUSTER_FILE))?.brokers ?? [];
    const broker = brokers.find(({ kafka }) => kafka === `${address.host}:${address.port}`);
    const isOurs = broker !== undefined && (await brokerLiveness(data, broker)) === "ours";
    return isOurs ? address : { host: address.host, port: NOWHERE_PORT };
  },
});
