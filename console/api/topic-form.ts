import { topicNameProblem } from "#contract/topic-name.ts";
import { exact } from "./format.ts";
import { type EnteredValue, enteredValue } from "./setting-values.ts";
import { type NewTopic, PARTITIONS_MAX, REPLICAS_MAX } from "./topics.ts";

/** The fields of the form that creates a topic. An empty field selects the brokers' default. */
export interface TopicForm {
  readonly name: string;
  readonly partitions: string;
  readonly replicationFactor: string;
  readonly cleanupPolicy: string;
  readonly retention: string;
  /** One `key=value` on each line. */
  readonly settings: string;
}

/** Null unless the text is an integer from `least` to `most`. */
export function integerIn(text: string, { least, most }: { least: number; most: number }): number | null {
  const value = Number(text);
  return /^\d+$/.test(text.trim()) && value >= least && value <= most ? value : null;
}

export const retentionIn = ({ retention }: TopicForm): EnteredValue =>
  enteredValue("retention.ms", retention, { needsUnit: true });

/** The lines of the field for other settings. */
export function settingsIn({ settings }: TopicForm): (readonly [key: string, entered: EnteredValue])[] {
  const lines = settings.split("\n").map((line) => line.trim());
  return lines
    .filter((line) => line !== "")
    .map((line) => {
      const at = line.indexOf("=");
      if (at < 1) return [line, { value: "", problem: "A setting must have the form key=value" }];
      const key = line.slice(0, at).trim();
      return [key, enteredValue(key, line.slice(at + 1))];
    });
}

function configsIn(form: TopicForm): Map<string, string> | string {
  const retention = retentionIn(form);
  if (retention.problem !== undefined) return `Retention: ${retention.problem}`;
  const fields = [
    ["cleanup.policy", form.cleanupPolicy],
    ["retention.ms", retention.value],
  ] as const;
  const configs = new Map<string, string>(fields.filter(([, value]) => value !== ""));
  for (const [key, { value, problem }] of settingsIn(form)) {
    if (configs.has(key)) return `The setting ${key} is given twice`;
    if (problem !== undefined) return `The setting "${key}": ${problem}`;
    configs.set(key, value);
  }
  return configs;
}

/** The topic, or a sentence that says what is wrong with the form. */
export function topicIn(form: TopicForm): NewTopic | string {
  const name = form.name.trim();
  const problem = topicNameProblem(name);
  if (problem !== null) return problem;
  const partitions = integerIn(form.partitions, { least: 1, most: PARTITIONS_MAX });
  if (partitions === null && form.partitions.trim() !== "") {
    return `Partitions must be an integer from 1 to ${exact(PARTITIONS_MAX)}`;
  }
  const replicationFactor = integerIn(form.replicationFactor, { least: 1, most: REPLICAS_MAX });
  if (replicationFactor === null && form.replicationFactor.trim() !== "") {
    return "The replication factor must be an integer from 1 to the number of brokers";
  }
  const configs = configsIn(form);
  if (typeof configs === "string") return configs;
  return { name, partitions, replicationFactor, configs: Object.fromEntries(configs) };
}
