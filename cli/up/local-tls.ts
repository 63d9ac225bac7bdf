import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { renewTls, tlsFolderOf } from "../local/tls-files.ts";

export interface TlsStart {
  readonly isRunning: boolean;
  readonly name: string;
  /** The advertised hosts, for the certificate. */
  readonly hosts: readonly string[];
}

/** The TLS of a cluster on this machine. */
export class LocalTls {
  readonly #folder: string;
  readonly #say: (line: string) => void;
  /** Null: the cluster does not speak TLS. */
  #name: string | null = null;
  #advertisedHosts: readonly string[] = [];
  #lastRenewal: Promise<void> = Promise.resolve();

  constructor(folder: string, say: (line: string) => void) {
    this.#say = say;
    this.#folder = folder;
  }

  /**
   * A cluster that was started with TLS once speaks it from then on.
   * @param asks  what asks for TLS, for messages; null: nothing does.
   * @throws TidemarkError FOLDER_IN_USE for running processes without TLS. DISK_FULL, DISK_FAILED.
   */
  async begin({ isRunning, name, hosts }: TlsStart, asks: string | null): Promise<void> {
    const isKnown = tlsFolderOf(this.#folder) !== null;
    if (!isKnown && asks === null) return;
    if (!isKnown && isRunning) {
      const says = `is already running without TLS; stop its processes before you start it with ${asks}`;
      throw new TidemarkError("FOLDER_IN_USE", `the cluster in ${this.#folder} ${says}`);
    }
    this.#name = name;
    this.#advertisedHosts = hosts;
    await this.renew({ checksKey: true });
  }

  /** Renews certificates that are about to expire. @throws TidemarkError DISK_FULL, DISK_FAILED */
  renew(options: { checksKey: boolean }): Promise<void> {
    // Concurrent renewals would each replace a damaged CA with a different one.
    const next = (): Promise<void> => this.#renew(options);
    this.#lastRenewal = this.#lastRenewal.then(next, next);
    return this.#lastRenewal;
  }

  async #renew({ checksKey }: { checksKey: boolean }): Promise<void> {
    const options = { checksKey, advertisedHosts: this.#advertisedHosts };
    if (this.#name === null || !(await renewTls(this.#folder, this.#name, options))) return;
    const folder = path.join(this.#folder, "tls");
    this.#say(`warning: the CA in ${folder} was missing or damaged and has been replaced; give clients the new ca.crt`);
  }

  /** For the options of every process. */
  get processOptions(): { readonly tlsFolder?: string } {
    const folder = this.#name === null ? null : tlsFolderOf(this.#folder);
    return folder === null ? {} : { tlsFolder: folder };
  }

  /** For the options of each port for clients. */
  get listenerOptions(): { readonly tls?: true } {
    return this.#name === null ? {} : { tls: true };
  }

  /** For the URLs of the HTTP API. */
  get scheme(): "http" | "https" {
    return this.#name === null ? "http" : "https";
  }
}
