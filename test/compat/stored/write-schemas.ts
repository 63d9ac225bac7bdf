import { writeFileSync } from "node:fs";
import path from "node:path";
import { RegistryScene } from "../../../broker/registry/testing/registry-scene.ts";
import { CHANGES, READS } from "./schemas.ts";

/* Writes schemas.json: the batches of `__tidemark_schemas` with every kind of entry, and the responses to reads. */

const scene = await RegistryScene.start();
for (const request of CHANGES) {
  const response = await scene.respond(request);
  if (!response.ok) throw new Error(response.message);
}
const batches = scene.log.map(({ bytes }) => Buffer.from(bytes).toString("base64"));
const responses: unknown[] = [];
for (const request of READS) responses.push(await scene.ask(request));
writeFileSync(path.join(import.meta.dirname, "schemas.json"), `${JSON.stringify({ batches, responses }, null, 2)}\n`);
