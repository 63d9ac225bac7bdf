import { type Failed, type Login, type LoginStep, MALFORMED, AUTHZID_MISMATCH } from "../login.ts";
import type { TokenOutcome } from "./token-issuer.ts";

/** Stands before and behind each pair of a first message, which ends with one more. Source: RFC 7628, 3.1. */
const SEPARATOR = "\u0001";
/** No channel binding, and maybe a name to act as. */
const HEADER = /^n,(?:a=([^,]*))?,$/;
const BEARER = /^auth=Bearer +([\w.-]+)$/i;
/** With it the client gives up by a last message, and is then told that its login has failed. */
const INVALID_TOKEN = Buffer.from('{"status":"invalid_token"}');

export type CheckToken = (token: string) => Promise<TokenOutcome>;

/** The server's side of one login by OAUTHBEARER. Source: RFC 7628. */
export class OauthLogin implements Login {
  readonly #check: CheckToken;
  #refusal: Failed | null = null;

  constructor(check: CheckToken) {
    this.#check = check;
  }

  async take(token: Uint8Array): Promise<LoginStep> {
    if (this.#refusal !== null) return this.#refusal;
    const [header = "", ...pairs] = Buffer.from(token).toString("utf8").split(SEPARATOR);
    const [start, actsAs = ""] = HEADER.exec(header) ?? [];
    const bearers = pairs.flatMap((pair) => BEARER.exec(pair)?.[1] ?? []);
    const [bearer] = bearers;
    const isWhole = pairs.length >= 3 && pairs.at(-1) === "" && pairs.at(-2) === "";
    if (start === undefined || bearer === undefined || bearers.length > 1 || !isWhole) return MALFORMED;
    const outcome = await this.#check(bearer);
    if ("kind" in outcome) return outcome.kind === "failed" ? this.#refuse(outcome) : outcome;
    const name = actsAs.replaceAll("=2C", ",").replaceAll("=3D", "=");
    if (name !== "" && name !== outcome.user) return this.#refuse({ ...AUTHZID_MISMATCH, user: outcome.user });
    return { kind: "done", token: new Uint8Array(0), proven: outcome };
  }

  #refuse(refusal: Failed): LoginStep {
    this.#refusal = refusal;
    return { kind: "next", token: INVALID_TOKEN, failure: refusal };
  }
}
