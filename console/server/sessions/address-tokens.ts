import { isOneOf } from "#adapters/token-match.ts";
import { digestOf, newSecret } from "./secrets.ts";

const UNUSED_TOKENS_MAX = 100;

/** The single-use tokens of printed addresses. They do not expire: `tidemark up` may print one days before its use. */
export class AddressTokens {
  /** Entitles its holder to new tokens. */
  readonly secret = newSecret();
  readonly #unused = new Set<string>();

  isSecret(candidate: string): boolean {
    return isOneOf(candidate, [this.secret]);
  }

  create(): string {
    const token = newSecret();
    this.#unused.add(digestOf(token));
    if (this.#unused.size > UNUSED_TOKENS_MAX) this.#unused.delete(this.#unused.values().next().value!);
    return token;
  }

  /** True once for each token. */
  redeem(token: string): boolean {
    return this.#unused.delete(digestOf(token));
  }
}
