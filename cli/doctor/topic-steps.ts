import { shellCommand } from "#base/shell-command.ts";
import type { TopicFacts } from "./broker-facts.ts";
import type { Step } from "./fix.ts";

/* The steps that change several topics. */

interface Setting {
  readonly key: string;
  readonly value: string;
}

/** How the platform sets a key of these topics so that it stays. */
export type SetTopicConfig = (text: string, topics: readonly TopicFacts[], setting: Setting) => Step;

const COMMANDS_MAX = 5;

/** A step with the first few of these commands. */
export function stepForSome(text: string, commands: readonly string[]): Step {
  const omitted = commands.length - COMMANDS_MAX;
  const more = omitted > 0 ? ` Repeat this for the other ${omitted}, or run doctor again for their commands.` : "";
  return { text: `${text}${more}`, commands: commands.slice(0, COMMANDS_MAX) };
}

export const configsSet = (topic: string, { key, value }: Setting): string =>
  shellCommand(["configs", "set", "--topic", topic, `${key}=${value}`]);

export const setLocalTopicConfig: SetTopicConfig = (text, topics, setting) => ({
  ...stepForSome(
    text,
    topics.map(({ name }) => configsSet(name, setting)),
  ),
  note: "If a Topic in a file of -f sets the same key, change it there too: otherwise the next start reverts it.",
});
