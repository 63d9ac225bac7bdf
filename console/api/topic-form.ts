import { topicNameProblem } from "#contract/topic-name.ts";
import { exact } from "./format.ts";
import { plainValue } from "./setting-values.ts";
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

function configsIn(form: TopicForm): Map<string, string> | string {
  const fields = [
    ["cleanup.policy", form.cleanupPolicy],
    ["retention.ms", plainValue("retention.ms", form.retention)],
  ] as const;
  const configs = new Map<string, string>(fields.filter(([, value]) => value !== ""));
  for (const line of form.settings.split("\n").map((one) => one.trim())) {
    if (line === "") continue;
    const at = line.indexOf("=");
    if (at < 1) return `The setting "${line}" must have the form key=value`;
    const key = line.slice(0, at).trim();
    if (configs.has(key)) return `The setting ${key} is given twice`;
    configs.set(key, plainValue(key, line.slice(at + 1)));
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
