import { SHIPPED } from "./checks.ts";
import { lineAt, type SourceFile, stripped } from "./source.ts";

/** The lists of brokers in a PartitionRow that Kafka does not have. */
const LIST = "(removed|surplus|lost|incomplete|uncompared|torn|declaredLost)";

/** The model of replica standings, and the codec that reads the lists by name. */
const OWNERS = [
  "common/contract/replica-standing.ts",
  "controller/machine/standing/",
  "common/contract/packed-partitions.ts",
];

/** The check does not know types, so it rejects every property of such a name, except on these variables. */
const OTHER_OBJECTS = "request|proposal|registration|restore|restorable|volumes";

const READS = [
  new RegExp(String.raw`\.(?<!\.\.|\b(?:${OTHER_OBJECTS})[!?]?\.)${LIST}\b(?!\()`, "g"),
  new RegExp(String.raw`\[(?<=\b[a-z]\w*(?:!|\?\.)?\[)"${LIST}"\]`, "g"),
  // Destructuring in a declaration, a loop or a parameter.
  new RegExp(String.raw`[{,]\s*${LIST}(?=(?:\s*[,:=][^{}();]*|\s*)\}(?: = | of |: |(?:, \w+)*\) =>))`, "g"),
];

/** Files that read a property of the same name from another type. */
const HOMONYMS: Readonly<Record<string, string>> = {
  "broker/backup/restore/restore-offer.ts": "lost",
  "broker/broker.ts": "torn",
  "broker/running-broker.ts": "torn",
  "broker/storage/directory/checkpoints.ts": "torn",
  "broker/storage/directory/data-folder.ts": "torn",
  "broker/storage/directory/decide/judgement.ts": "torn",
  "broker/storage/repair/prefix-rewrite.ts": "removed",
  "cli/doctor/bundle/bundle.ts": "incomplete",
  "common/contract/internal-topics.ts": "lost",
  "common/contract/security.ts": "removed",
  "console/api/cluster-update.ts": "removed",
  "console/api/line-diff.ts": "removed",
  "console/server/records/live-tail.ts": "surplus",
  "operator/reconcilers/cluster/observation/lost-volumes.ts": "lost",
  "operator/reconcilers/cluster/plans/hold-plan.ts": "removed",
  "tools/kind-faults.ts": "lost",
};

/** Product code asks for a replica's standing, and does not derive it (docs/architecture.md#replica-standings). */
export const brokerListBreaks = (files: readonly SourceFile[]): string[] =>
  files
    .filter(({ path }) => SHIPPED.test(path) && !OWNERS.some((owner) => path.startsWith(owner)))
    .filter(({ text }) => new RegExp(LIST).test(text))
    .flatMap(({ path, text }) => {
      const code = stripped(text, { keepStrings: true });
      return READS.flatMap((pattern) => [...code.matchAll(pattern)])
        .filter(([, list]) => HOMONYMS[path] !== list)
        .map(
          (match) =>
            `${path}:${lineAt(code, match.index)} reads ${match[1]}: ask common/contract/replica-standing.ts, ` +
            "or list the file in test/tidy/broker-lists.ts if the object is no PartitionRow",
        );
    });
