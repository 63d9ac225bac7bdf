import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { type ScramMechanism, scramMechanisms, type Verifier } from "#contract/users.ts";
import { verifierFrom } from "#contract/verifier.ts";

/** A verifier as a client has it set. */
export function verifierOf(mechanism: ScramMechanism, password: string, iterations = 4096): Verifier {
  const salt = Buffer.from(`salt of ${password}`);
  const { hash, bytes } = scramMechanisms[mechanism];
  const saltedPassword = pbkdf2Sync(password, salt, iterations, bytes, hash);
  return verifierFrom(mechanism, { saltedPassword, salt, iterations });
}

/** The client's side of RFC 5802, with everything that a test may want to say otherwise. */
export class ScramClient {
  readonly #mechanism: ScramMechanism;
  readonly #password: string;
  readonly first: string;
  readonly #header: string;

  constructor(
    mechanism: ScramMechanism,
    {
      user,
      password,
      header = "n,,",
      extensions = "",
    }: {
      user: string;
      password: string;
      header?: string;
      extensions?: string;
    },
  ) {
    this.#mechanism = mechanism;
    this.#password = password;
    this.#header = header;
    this.first = `${header}n=${user.replaceAll("=", "=3D").replaceAll(",", "=2C")},r=client${extensions}`;
  }

  /** The last message: the proof for whatever is said in it, `before` in front of the nonces. */
  final(
    question: string,
    said: { before?: string; nonce?: string; binding?: string; extensions?: string } = {},
  ): string {
    const [, nonce = "", salt = "", iterations = ""] = /^r=([^,]*),s=([^,]*),i=(\d+)$/.exec(question) ?? [];
    const { hash, bytes } = scramMechanisms[this.#mechanism];
    const salted = pbkdf2Sync(this.#password, Buffer.from(salt, "base64"), Number(iterations), bytes, hash);
    const clientKey = createHmac(hash, salted).update("Client Key").digest();
    const storedKey = createHash(hash).update(clientKey).digest();
    const binding = said.binding ?? Buffer.from(this.#header).toString("base64");
    const withoutProof = `c=${binding},r=${said.before ?? ""}${said.nonce ?? nonce}${said.extensions ?? ""}`;
    const all = `${this.first.slice(this.#header.length)},${question},${withoutProof}`;
    const signature = createHmac(hash, storedKey).update(all).digest();
    const proof = clientKey.map((byte, at) => byte ^ signature[at]!);
    return `${withoutProof},p=${Buffer.from(proof).toString("base64")}`;
  }
}
