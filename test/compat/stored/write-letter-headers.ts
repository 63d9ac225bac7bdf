import { writeFileSync } from "node:fs";
import path from "node:path";
import { DEAD_LETTER_COPY_KEY } from "#contract/keys/dead-letter-keys.ts";
import { LetterScene } from "../../../broker/dead-letters/testing/letter-scene.ts";

/* Writes letter-headers.json: dead letters with the headers that 0.8.0 has added. */

const scene = new LetterScene({ hasAcls: true });
const large = "x".repeat(1000);
scene.addTopic({ config: { "max.message.bytes": "1000" } });
scene.configure({ [DEAD_LETTER_COPY_KEY]: "true" });
scene.allow(["WRITE", "dlq.g"], ["READ", "t"]);
await scene.reject(["complete", { value: "v", headers: [{ key: "trace", value: large }] }, large]);
scene.allow(["WRITE", "dlq.g"]);
await scene.reject(["secret"]);
const batches = scene.destination!.kept.map(({ bytes }) => Buffer.from(bytes).toString("base64"));
writeFileSync(path.join(import.meta.dirname, "letter-headers.json"), `${JSON.stringify({ batches }, null, 2)}\n`);
