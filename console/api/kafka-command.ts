import { shellWord } from "#base/shell-command.ts";
import { principalOf } from "#contract/users.ts";
import type { SessionInfo } from "./session.ts";

export type CommandTarget = Pick<SessionInfo, "commandOptions" | "bootstrap" | "principal">;

/** Null if the cluster needs no settings. Where the console knows no file, the user supplies one. */
function propertiesFileOf({ commandOptions, principal }: CommandTarget): string | null {
  const valueOf = (flag: string): string | undefined => commandOptions.find((_, at) => commandOptions[at - 1] === flag);
  const data = valueOf("--data");
  const usual = data === undefined ? "client.properties" : `${data}/client.properties`;
  return valueOf("--command-config") ?? (principal === principalOf("ANONYMOUS") ? null : usual);
}

/** A command of one of Kafka's tools, such as `kafka-acls.sh`, that reaches the cluster and authenticates. */
export function kafkaCommand(tool: string, words: readonly string[], target: CommandTarget): string {
  const file = propertiesFileOf(target);
  const connection = ["--bootstrap-server", target.bootstrap, ...(file === null ? [] : ["--command-config", file])];
  return [tool, ...connection, ...words].map(shellWord).join(" ");
}
