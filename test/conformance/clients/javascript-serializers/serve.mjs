/* What both drivers share. test/conformance/serializer.ts describes the session and the tasks. */
import { readFileSync } from "node:fs";
import { Agent } from "node:https";
import { createInterface } from "node:readline";

export const session = JSON.parse(process.argv[2]);
export const httpsAgent = session.access && new Agent({ ca: readFileSync(session.access.authorities) });

export async function serve(newClient, verbs) {
  try {
    for await (const line of createInterface({ input: process.stdin })) {
      const task = JSON.parse(line);
      process.stdout.write(`${JSON.stringify(await verbs[task.verb](newClient(), task))}\n`);
    }
  } catch (error) {
    process.stderr.write(`${error.stack ?? JSON.stringify(error)}\n`, () => process.exit(1));
  }
}
