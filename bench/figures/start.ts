import { residentBytes, sleep } from "../measurement/machine.ts";
import type { Running } from "../systems/system.ts";

/** The mean resident memory of the brokers after five idle seconds, in megabytes. */
export async function idleMegabytes({ brokers }: Running): Promise<number> {
  await sleep(5000);
  return brokers.reduce((sum, { pid }) => sum + residentBytes(pid), 0) / brokers.length / 1e6;
}
