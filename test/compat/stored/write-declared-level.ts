import { writeFileSync } from "node:fs";
import path from "node:path";
import { RegistryScene } from "../../../broker/registry/testing/registry-scene.ts";

/* Writes declared-level.json: batches of `__tidemark_schemas` with the field `declared`, which 0.8.0 has added. */

const scene = await RegistryScene.start();
await scene.ask({ operation: "setConfig", subject: "orders", level: "FORWARD" });
await scene.ask({ operation: "declareLevel", subject: "orders", namespace: "shop", level: "FULL" });
const batches = scene.log.map(({ bytes }) => Buffer.from(bytes).toString("base64"));
writeFileSync(path.join(import.meta.dirname, "declared-level.json"), `${JSON.stringify({ batches }, null, 2)}\n`);
