import { spawn } from "node:child_process";
import { once } from "node:events";

export const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** A process that runs shell commands in reverse order when it is disposed, or when this process exits or is killed. */
export class Cleaner implements AsyncDisposable {
  /** It is detached, so that ctrl-C does not reach it. */
  readonly #child = spawn("sh", ["-c", "tac | sh"], { stdio: ["pipe", "inherit", "inherit"], detached: true });

  add(command: string): void {
    this.#child.stdin.write(`${command}\n`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.stdin.end();
    await once(this.#child, "exit");
  }
}
