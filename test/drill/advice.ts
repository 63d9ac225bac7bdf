import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import type { Site } from "./site.ts";
import { runInTerminal } from "./terminal.ts";

/** What an administrator takes from runbooks, besides their read-only commands. */
export interface RunbookSteps {
  /** Each pattern selects commands that change the cluster. */
  readonly mitigations?: readonly RegExp[];
  /** The values of placeholders such as TOPIC. A pattern finds the value in the output of the earlier commands. */
  readonly values?: Readonly<Record<string, string | RegExp>>;
  /** Each pattern matches the commands or their output. */
  readonly transcript?: readonly RegExp[];
}

const CLUSTER_OPTION = /--data DIR|--cluster (apps\/shop|"\$ns\/\$cluster"|NAMESPACE\/NAME)/;
const READ_ONLY = /^tidemark \S+ (show|list|status|hanging) | --help$/;
const PLACEHOLDER = /(?<=[ =])[A-Z][A-Z,]*(?= |$)|"\$topic"/g;
const VALUES = { TOPIC: "orders", '"$topic"': "orders", N: "0" };

/** The commands in backticks or on lines of their own. A single word, as in `tidemark status`, only names a command. */
export const commandsIn = (text: string): string[] =>
  Array.from(text.matchAll(/(?:`|^ *)(tidemark [a-z-]+ [^`#\n]+)/gm), ([, command]) => command!.trim());

function runbookOf(alert: string): string {
  const name = alert.replaceAll(/(?<=.)[A-Z]/g, "-$&").toLowerCase();
  return readFileSync(path.join(import.meta.dirname, `../../docs/runbooks/${name}.md`), "utf8");
}

/** Runs every command in `printed`, and those of the alerts' runbooks. Read-only commands run first. */
export async function followAdvice(
  site: Site,
  advice: RunbookSteps & { printed: string; alerts: readonly string[] },
): Promise<{ failures: string[]; transcript: string }> {
  const { mitigations = [] } = advice;
  const values: NonNullable<RunbookSteps["values"]> = { ...VALUES, ...advice.values };
  const documented = advice.alerts.map(runbookOf).flatMap(commandsIn);
  // The drill has no consumer groups.
  const diagnoses = documented.filter((one) => READ_ONLY.test(one) && !one.includes(" GROUP "));
  const selected = documented.filter((one) => mitigations.some((pattern) => pattern.test(one)));
  const commands = [...diagnoses, ...commandsIn(advice.printed), ...selected];
  const failures: string[] = [];
  const done = new Set<string>();
  let transcript = "";
  const fill = (name: string): string => {
    const value = values[name] ?? name;
    return typeof value === "string" ? value : (value.exec(transcript)?.[0] ?? name);
  };
  using directory = mkdtempDisposableSync(path.join(tmpdir(), "tidemark-drill-"));
  for (const text of commands.sort((a, b) => Number(READ_ONLY.test(b)) - Number(READ_ONLY.test(a)))) {
    const command = text.replace(CLUSTER_OPTION, '--bootstrap "$BOOTSTRAP"').replaceAll(PLACEHOLDER, fill);
    if (!CLUSTER_OPTION.test(text) && !text.endsWith(" --help")) failures.push(`\`${text}\` selects no cluster`);
    else if (!done.has(command)) {
      done.add(command);
      const { isAccepted, output } = await runInTerminal(site, command, { cwd: directory.path });
      transcript += `$ ${command}\n${output}`;
      if (!isAccepted) failures.push(`\`${text}\` was rejected: ${output}`);
    }
  }
  const missing = [
    ...mitigations.filter((pattern) => !selected.some((one) => pattern.test(one))),
    ...(advice.transcript ?? []).filter((pattern) => !pattern.test(transcript)),
  ];
  if (missing.length > 0) failures.push(`no match for ${missing.join(" and ")} in\n${transcript}`);
  return { failures, transcript };
}
