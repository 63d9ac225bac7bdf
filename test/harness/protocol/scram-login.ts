import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { saslAuthenticate } from "#protocol/apis/36-sasl-authenticate.ts";
import type { Connection } from "./connection.ts";
import { ask } from "./ask.ts";

const MECHANISM = "SCRAM-SHA-256";
const HASH = "sha256";

const keyed = (key: Uint8Array, text: string): Buffer => createHmac(HASH, key).update(text).digest();

interface Keys {
  readonly client: Buffer;
  readonly stored: Buffer;
}

/**
 * A user who logs in over and over. Clients keep what they have worked out of a password, and so does this one: its
 * own hashing would be what is measured otherwise.
 */
export class ScramUser {
  readonly name: string;
  readonly password: string;
  readonly #keys = new Map<string, Keys>();
  #logins = 0;

  constructor(name: string, password: string) {
    this.name = name;
    this.password = password;
  }

  /** @throws Error when the broker does not let the user in. */
  async logIn(connection: Connection): Promise<void> {
    await ask(connection, saslHandshake, 1, { mechanism: MECHANISM });
    const first = `n=${this.name},r=bench${++this.#logins}`;
    const question = await this.#send(connection, `n,,${first}`);
    const [, nonce = "", salt = "", iterations = ""] = /^r=([^,]*),s=([^,]*),i=(\d+)$/.exec(question) ?? [];
    const { client, stored } = this.#keysFor(salt, Number(iterations));
    const final = `c=biws,r=${nonce}`;
    const signature = keyed(stored, `${first},${question},${final}`);
    const proof = Buffer.from(client.map((byte, at) => byte ^ signature[at]!)).toString("base64");
    await this.#send(connection, `${final},p=${proof}`);
  }

  async #send(connection: Connection, text: string): Promise<string> {
    const answer = await ask(connection, saslAuthenticate, 1, { authBytes: Buffer.from(text) });
    if (answer.errorCode !== 0) throw new Error(`authentication failed: ${answer.errorMessage}`);
    return Buffer.from(answer.authBytes).toString();
  }

  #keysFor(salt: string, iterations: number): Keys {
    let keys = this.#keys.get(salt);
    if (keys === undefined) {
      const salted = pbkdf2Sync(this.password, Buffer.from(salt, "base64"), iterations, 32, HASH);
      const client = keyed(salted, "Client Key");
      keys = { client, stored: createHash(HASH).update(client).digest() };
      this.#keys.set(salt, keys);
    }
    return keys;
  }
}
