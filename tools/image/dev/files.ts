/* What the development image adds to the production image: a shell, tools, and scripts at the paths of Kafka's. */
import { readFileSync } from "node:fs";
import path from "node:path";
import { IMPLEMENTED_SCRIPTS, REPLACED_SCRIPTS } from "../../../cli/kafka-scripts/names.ts";
import { bundle } from "../../../package/bundle.ts";
import type { Architecture } from "../builders.ts";
import { inTemporaryDirectory } from "../commands.ts";
import type { DebianPackages } from "../debian-packages.ts";
import { DEV_CONFIG, USER_ID } from "../runtime-config.ts";
import { linkEntry, type TarEntry } from "../tar.ts";
import { toolFiles } from "./tools.ts";

/** They are bundled apart from the package's programs, so the production image does not have them. */
const PROGRAMS = ["cli/kafka-scripts/main.ts", "cli/kafka-scripts/ready-line.ts"];
const KAFKA_SCRIPT = "/app/kafka-scripts/kafka-script.sh";
const RUN = "/etc/kafka/docker/run";
const CONFLUENT = "etc/confluent/docker";

const script = (at: string, source: string): TarEntry => ({
  path: at.replace(/^\//, ""),
  kind: "file",
  mode: 0o755,
  content: readFileSync(path.join(import.meta.dirname, source)),
});

/** Apache's and Bitnami's images have the scripts with `.sh`, and Confluent's images without. */
const kafkaScriptLinks = (): TarEntry[] =>
  [...IMPLEMENTED_SCRIPTS, ...Object.keys(REPLACED_SCRIPTS)].flatMap((name) => [
    linkEntry(`usr/bin/${name}`, KAFKA_SCRIPT),
    ...(name.startsWith("kafka-") ? ["usr/bin", "opt/kafka/bin", "opt/bitnami/kafka/bin"] : []).map((directory) =>
      linkEntry(`${directory}/${name}.sh`, KAFKA_SCRIPT),
    ),
  ]);

/** Testcontainers edits these files as the container's user, also with `sed -i`, which replaces a file. */
const confluentHooks = (): TarEntry[] => [
  { path: CONFLUENT, kind: "folder", mode: 0o755, uid: USER_ID },
  ...["bash-config", "configure", "ensure"].map(
    (name): TarEntry => ({
      path: `${CONFLUENT}/${name}`,
      kind: "file",
      mode: 0o755,
      uid: USER_ID,
      content: Buffer.from("#!/bin/bash\n"),
    }),
  ),
];

export async function devFiles(root: string, architecture: Architecture): Promise<DebianPackages> {
  const { modules } = await bundle(root, PROGRAMS);
  const tools = await inTemporaryDirectory((directory) => toolFiles(architecture, directory));
  const entries = [
    ...tools.entries,
    ...modules.map(
      ({ path: file, contents }): TarEntry => ({
        path: `app/kafka-scripts/${path.basename(file)}`,
        kind: "file",
        mode: 0o644,
        content: Buffer.from(contents),
      }),
    ),
    script(DEV_CONFIG.Entrypoint[0], "entrypoint.sh"),
    script(KAFKA_SCRIPT, "kafka-script.sh"),
    ...kafkaScriptLinks(),
    script(RUN, "run.sh"),
    script(`${CONFLUENT}/run`, "confluent-run.sh"),
    linkEntry(`${CONFLUENT}/launch`, RUN),
    linkEntry("opt/bitnami/scripts/kafka/run.sh", RUN),
    ...confluentHooks(),
  ];
  return { entries, components: tools.components };
}
