import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { shellWord } from "#base/shell-command.ts";
import { clientSettings, type PasswordLogin } from "#contract/client-access.ts";
import { propertiesText } from "#contract/client-properties.ts";
import { writeSecretFile } from "../local/files.ts";

const PROTOCOL = "SASL_PLAINTEXT";

/** A directory that only its owner can enter, and that is removed when the process exits. */
function temporaryDirectory(): string {
  let directory: string;
  try {
    directory = mkdtempSync(path.join(tmpdir(), "tidemark-client-"));
  } catch (cause) {
    const says = `cannot create a directory for the client files in ${tmpdir()}; set TMPDIR, or add --no-user`;
    throw new TidemarkError("DISK_FAILED", says, { cause });
  }
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  process.once("exit", remove);
  // These signals end the process without an exit event.
  for (const signal of ["SIGHUP", "SIGQUIT"] as const) {
    process.once(signal, () => {
      remove();
      process.kill(process.pid, signal);
    });
  }
  return directory;
}

/** Null if kcat would misread a value: its files have no escapes, and it trims each line. */
function kcatText(bootstrap: string, { mechanism, username, password }: PasswordLogin): string | null {
  if ([username, password].some((value) => /\p{Cc}/u.test(value) || value !== value.trim())) return null;
  return [
    `bootstrap.servers=${bootstrap}`,
    `security.protocol=${PROTOCOL}`,
    `sasl.mechanism=${mechanism}`,
    `sasl.username=${username}`,
    `sasl.password=${password}`,
  ].join("\n");
}

/**
 * Writes the settings of Java and kcat to temporary files, because terminals and command lines are not private.
 * @returns a line for each client, with a command that uses its file.
 * @throws TidemarkError DISK_FULL, DISK_FAILED
 */
export function writeClientFiles(bootstrap: string, login: PasswordLogin): string[] {
  const directory = temporaryDirectory();
  const written = (name: string, text: string): string => {
    const file = path.join(directory, name);
    writeSecretFile(file, text.trimEnd());
    return shellWord(file);
  };
  const java = propertiesText(clientSettings({ bootstrap, securityProtocol: PROTOCOL, authorities: null, login }));
  const javaFile = written("client.properties", java);
  const kcat = kcatText(bootstrap, login);
  return [
    `Java: kafka-topics.sh --bootstrap-server ${bootstrap} --command-config ${javaFile} --list`,
    kcat === null
      ? "kcat: no file, because the credentials have a control character, or a space at their start or end"
      : `kcat: kcat -F ${written("kcat.conf", kcat)} -L`,
  ];
}
