import { pbkdf2 } from "node:crypto";
import { promisify } from "node:util";
import { FairSemaphore } from "#base/fair-semaphore.ts";
import { type ScramMechanism, scramMechanismNames, scramMechanisms, type Verifier } from "#contract/users.ts";
import { verifierFrom } from "#contract/verifier.ts";
import { type Credentials, decoyVerifier, hmac, isSameSecret, validVerifiers } from "./credentials.ts";
import { networkOf } from "./host.ts";
import {
  TOO_MANY_LOGINS,
  type Login,
  type LoginStep,
  MALFORMED,
  type ProvenByPassword,
  AUTHZID_MISMATCH,
  WRONG_PASSWORD,
} from "./login.ts";

const saltedPasswordOf = promisify(pbkdf2);

/** Passwords that were right lately: clients that all come back at once cost one hash each. */
const REMEMBERED_MAX = 10_000;
/** Passwords of one network that may wait. Those behind them would wait for seconds. */
const WAITING_MAX = 1000;

/** What a client says of itself, and its address. */
export interface Claim {
  readonly user: string;
  readonly password: string;
  readonly host: string;
  /** The SCRAM credentials that may verify the password. Default: any. */
  readonly mechanisms?: readonly ScramMechanism[];
}

/** Checks passwords that come as they are against the verifiers of SCRAM, as it would be done for RFC 4616. */
export class Passwords {
  readonly #credentials: Credentials;
  /** Of this process only: what is remembered is of no use elsewhere. */
  readonly #key: string;
  readonly #remembered = new Set<string>();
  /**
   * Of the threads that hash passwords and write to disks, no more than one is taken from the disks. Clients from
   * elsewhere have their turn however many passwords somebody tries.
   */
  readonly #turns: FairSemaphore;

  constructor(credentials: Credentials, { key, waitingMax = WAITING_MAX }: { key: string; waitingMax?: number }) {
    this.#credentials = credentials;
    this.#key = key;
    this.#turns = new FairSemaphore(waitingMax);
  }

  /**
   * Null when the password is wrong, or nobody has the name; both take equally long. "crowded": it was not looked at,
   * because too many clients from there wait already.
   */
  async check({ user, password, host, mechanisms }: Claim): Promise<ProvenByPassword | null | "crowded"> {
    const known = this.#verifierOf(user, mechanisms);
    const mechanism = known?.mechanism ?? mechanisms?.[0] ?? "SCRAM-SHA-256";
    const verifier = known?.verifier ?? decoyVerifier(this.#credentials.decoyKey, user, mechanism);
    const memoryOf = ({ storedKey }: Verifier): string =>
      hmac("sha256", this.#key, `${storedKey} ${password}`).toString("base64");
    const remembered = (): Verifier | undefined =>
      validVerifiers(verifier).find((one) => this.#remembered.has(memoryOf(one)));
    const hashed = async (): Promise<Verifier | undefined> => {
      // Others may have shown the same password while this one waited.
      const shown = remembered();
      if (shown !== undefined) return shown;
      const right = await verifierFitting(password, { mechanism, verifier });
      if (right !== undefined && known !== null) this.#remember(memoryOf(right));
      return right;
    };
    const right = remembered() ?? (await this.#turns.pass(networkOf(host), hashed));
    if (right === null) return "crowded";
    return right === undefined || known === null ? null : { user, mechanism, verifier: right };
  }

  knows(user: string): boolean {
    return this.#verifierOf(user) !== null;
  }

  #verifierOf(
    user: string,
    mechanisms: readonly ScramMechanism[] = scramMechanismNames,
  ): { mechanism: ScramMechanism; verifier: Verifier } | null {
    for (const mechanism of mechanisms) {
      const verifier = this.#credentials.verifierOf(user, mechanism);
      if (verifier !== undefined) return { mechanism, verifier };
    }
    return null;
  }

  #remember(memory: string): void {
    if (this.#remembered.size === REMEMBERED_MAX) this.#remembered.clear();
    this.#remembered.add(memory);
  }
}

/** Of the user's passwords that are valid, the one that this is. */
async function verifierFitting(
  password: string,
  { mechanism, verifier }: { mechanism: ScramMechanism; verifier: Verifier },
): Promise<Verifier | undefined> {
  const { hash, bytes } = scramMechanisms[mechanism];
  const { iterations } = verifier;
  const salt = Buffer.from(verifier.salt, "base64");
  const saltedPassword = await saltedPasswordOf(password, salt, iterations, bytes, hash);
  const found = Buffer.from(verifierFrom(mechanism, { saltedPassword, salt, iterations }).storedKey, "base64");
  return validVerifiers(verifier).find(({ storedKey }) => isSameSecret(found, Buffer.from(storedKey, "base64")));
}

/** The server's side of one login by PLAIN: everything comes in one message. Source: RFC 4616. */
export class PlainLogin implements Login {
  readonly #passwords: Passwords;
  readonly #host: string;

  /** @param host  the client's address. */
  constructor(passwords: Passwords, host: string) {
    this.#passwords = passwords;
    this.#host = host;
  }

  async take(token: Uint8Array): Promise<LoginStep> {
    const [actsAs, user = "", password = "", ...others] = Buffer.from(token).toString("utf8").split("\0");
    if (user === "" || password === "" || others.length > 0) return MALFORMED;
    if (actsAs !== "" && actsAs !== user) return AUTHZID_MISMATCH;
    const proven = await this.#passwords.check({ user, password, host: this.#host });
    if (proven === "crowded") return TOO_MANY_LOGINS;
    if (proven !== null) return { kind: "done", token: new Uint8Array(0), proven };
    return this.#passwords.knows(user) ? { ...WRONG_PASSWORD, user } : WRONG_PASSWORD;
  }
}
