import { writeFileSync } from "node:fs";
import path from "node:path";
import { ADMIN, RegistryScene } from "../../../broker/registry/testing/registry-scene.ts";

/* Writes subject-creators.json: batches of `__tidemark_schemas` with the field `madeIn`, which 0.8.0 has added. */

const tenant = { ...ADMIN, creatingNamespace: () => "shop" };
const scene = await RegistryScene.start();
await scene.register("version", '"int"', tenant);
await scene.ask({ operation: "setConfig", subject: "level", level: "FULL" }, tenant);
await scene.ask({ operation: "setMode", subject: "mode", mode: "READONLY" }, tenant);
await scene.register("foreign", '"int"');
const batches = scene.log.map(({ bytes }) => Buffer.from(bytes).toString("base64"));
writeFileSync(path.join(import.meta.dirname, "subject-creators.json"), `${JSON.stringify({ batches }, null, 2)}\n`);
