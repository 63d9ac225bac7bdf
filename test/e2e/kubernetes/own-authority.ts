import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { run as runToEnd } from "../../harness/kubernetes/shell.ts";

/** An authority of a person's own, which signs as many certificates as are wanted. */
export class OwnAuthority {
  readonly #folder = mkdtempSync(path.join(tmpdir(), "authority-"));
  readonly #names: readonly string[];

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  #at(file: string): string {
    return path.join(this.#folder, file);
  }

  async begin(): Promise<void> {
    const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", this.#at("ca.key")];
    const out = ["-subj", `/CN=${path.basename(this.#folder)}`, "-days", "30", "-out", this.#at("ca.crt")];
    await runToEnd("openssl", ["req", "-x509", ...key, ...out]);
  }

  /** A new key with its certificate, as a Secret of type kubernetes.io/tls has them. */
  async sign(): Promise<Readonly<Record<string, string>>> {
    const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", this.#at("tls.key")];
    await runToEnd("openssl", ["req", ...key, "-subj", "/CN=kafka", "-out", this.#at("tls.csr")]);
    writeFileSync(this.#at("names"), `subjectAltName=${this.#names.map((one) => `DNS:${one}`).join(",")}\n`);
    const authority = ["-CA", this.#at("ca.crt"), "-CAkey", this.#at("ca.key"), "-CAcreateserial"];
    const out = ["-days", "10", "-extfile", this.#at("names"), "-out", this.#at("tls.crt")];
    await runToEnd("openssl", ["x509", "-req", "-in", this.#at("tls.csr"), ...authority, ...out]);
    const files = ["ca.crt", "tls.crt", "tls.key"];
    return Object.fromEntries(files.map((file) => [file, readFileSync(this.#at(file), "utf8")]));
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true });
  }
}
