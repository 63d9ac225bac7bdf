import type { Breaks } from "./checks.ts";
import { lineAt, type SourceFile, stripped } from "./source.ts";

/** Phrases that have no correct use in text for users, and the terms of Kafka and Kubernetes that replace them. */
const replacements: readonly (readonly [phrase: RegExp, instead: string])[] = [
  [/\banew\b/gi, "again, restart, recreate or recompress"],
  [/(?<!certificate |\.)\bauthorit(?:y|ies)\b(?!\.pem)/gi, "CA or CA certificate"],
  [/\bstands? still\b/gi, "stalls or does not advance"],
  [/\b(?:holds?|held|holding) back\b/gi, "throttle or delay"],
  [/\b(?:shuts?|shutting) out\b/gi, "fence or disconnect"],
  [/\bin force\b/gi, "applied or in effect"],
  [/\b(?:is|are|was|were) away\b/gi, "is down or is unavailable"],
  [/\b(?:shares?|shared|sharing) out\b/gi, "assign"],
  [/\bunder way\b/gi, "in progress or in flight"],
  [/\bby turns\b/gi, "alternately or round-robin"],
  [/\bprocessor time\b/gi, "CPU time"],
  [/\btime-outs?\b/gi, "timeout"],
  [/(?<!Grafana )\bfolders?\b/gi, "directory"],
  [/\bmend(?:s|ed|ing)?\b/gi, "fix or repair"],
  [/\bplayed brokers?\b/gi, "simulated broker"],
  [/\bis no (?:JSON|YAML|number|quota)\b/g, "is not a, or is not valid"],
  [/\b(?:whoever|somebody|everybody|nobody)\b/gi, "the actor: a broker, the operator, a client"],
];

const PRODUCT = /^(?:broker|cli|client|common|console|controller|mirror|operator|package|tools)\/.*\.tsx?$/;
const TEST_CODE = /\.test\.ts$|\/testing\//;

const blank = (text: string): string => text.replace(/[^\n]/g, " ");

/** Code spans and link targets hold names, and released names stay. */
const proseOf = (markdown: string): string => markdown.replace(/```[\s\S]*?```|`[^`\n]*`|\]\([^)\n]*\)/g, blank);

/** The string literals that contain a space, without their placeholders. A single word is a key or a path. */
function messagesOf(source: string): string {
  const withStrings = stripped(source, { keepStrings: true });
  let messages = "";
  for (const { 0: literal, index } of stripped(source).matchAll(/(["'`])\s+\1/g)) {
    const text = withStrings.slice(index, index + literal.length);
    messages += blank(source.slice(messages.length, index));
    messages += text.includes(" ") ? text.replace(/\$\{[^}]*\}?/g, blank) : blank(text);
  }
  return messages;
}

function textForUsers({ path, text }: SourceFile): string {
  if (path.endsWith(".md")) return proseOf(text);
  return PRODUCT.test(path) && !TEST_CODE.test(path) ? messagesOf(text) : "";
}

/** Checks the docs, and the messages and help texts of the product. */
export const wordingBreaks = (files: readonly SourceFile[]): Breaks =>
  files.flatMap((file) => {
    const text = textForUsers(file);
    return replacements.flatMap(([phrase, instead]) =>
      [...text.matchAll(phrase)].map(
        (match) => `${file.path}:${lineAt(text, match.index)} says "${match[0]}": write ${instead}`,
      ),
    );
  });
