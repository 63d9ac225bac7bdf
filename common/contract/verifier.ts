import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import {
  ITERATIONS_MIN,
  type ScramMechanism,
  scramMechanismNames,
  scramMechanisms,
  type UserRow,
  type Verifier,
  type VerifierChange,
} from "./users.ts";

const SALT_LENGTH = 26;

/** A salt as Kafka's tools make them: digits and small letters. `hex`: 128 random bits, or more. */
export const saltFrom = (hex: string): string => BigInt(`0x1${hex}`).toString(36).slice(-SALT_LENGTH);

export interface SaltedPassword {
  readonly salt: Uint8Array;
  readonly iterations: number;
  readonly saltedPassword: Uint8Array;
}

/** A password as clients send it when they set one (KIP-554). Takes about a millisecond. */
export function saltedPasswordOf(mechanism: ScramMechanism, password: string, salt: string): SaltedPassword {
  const { hash, bytes } = scramMechanisms[mechanism];
  const saltedPassword = pbkdf2Sync(password, salt, ITERATIONS_MIN, bytes, hash);
  return { salt: Buffer.from(salt), iterations: ITERATIONS_MIN, saltedPassword };
}

/** What is stored of it. Source: RFC 5802, 3. */
export function verifierFrom(
  mechanism: ScramMechanism,
  { saltedPassword, salt, iterations }: SaltedPassword,
): Verifier {
  const { hash } = scramMechanisms[mechanism];
  const keyed = (name: string): Buffer => createHmac(hash, saltedPassword).update(name).digest();
  return {
    salt: Buffer.from(salt).toString("base64"),
    iterations,
    storedKey: createHash(hash).update(keyed("Client Key")).digest("base64"),
    serverKey: keyed("Server Key").toString("base64"),
  };
}

/**
 * Gives a user this password by every mechanism. With the same salt the verifiers are the same each time, so it may be
 * asked for again and again.
 */
export const passwordChanges = (user: string, password: string, salt: string): VerifierChange[] =>
  scramMechanismNames.map((mechanism) => ({
    user,
    mechanism,
    verifier: verifierFrom(mechanism, saltedPasswordOf(mechanism, password, salt)),
  }));

/** Whether the verifiers of all mechanisms are those that `passwordChanges` gives for this password and their salt. */
export const isPasswordOf = (verifiers: UserRow["verifiers"], password: string): boolean =>
  scramMechanismNames.every((mechanism) => {
    const stored = verifiers[mechanism];
    if (stored === undefined) return false;
    const salted = saltedPasswordOf(mechanism, password, Buffer.from(stored.salt, "base64").toString());
    return verifierFrom(mechanism, salted).storedKey === stored.storedKey;
  });
