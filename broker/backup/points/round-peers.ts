import type { BrokerId } from "#base/ids.ts";
import { backupRound } from "#protocol/apis/32005-backup-round.ts";
import type { BackupHost } from "../backup-host.ts";
import {
  COVER_POLL_MS,
  decodeMessage,
  encodeMessage,
  type RequestOf,
  type ResponseOf,
  type Step,
} from "./round-messages.ts";

const RESPONSE_MS_MAX = COVER_POLL_MS + 2000;

/** Sends the backup coordinator's requests to brokers, including its own. */
export class RoundPeers {
  readonly #host: Pick<BackupHost, "me" | "ask">;
  readonly #generation: string;

  constructor(host: Pick<BackupHost, "me" | "ask">, generation: string) {
    this.#host = host;
    this.#generation = generation;
  }

  /** Null if the broker did not respond, or rejected the request. */
  async ask<Name extends Step>(
    broker: BrokerId,
    step: Name,
    request: RequestOf<Name>,
  ): Promise<ResponseOf<Name> | null> {
    const message = encodeMessage({ ...request, step, generation: this.#generation, coordinator: this.#host.me });
    const question = { api: backupRound, version: 0, body: { message }, timeoutMs: RESPONSE_MS_MAX, lane: "backup" };
    const asked = await this.#host.ask(broker, question);
    if (asked.kind !== "answered" || asked.body.errorCode !== 0) return null;
    return decodeMessage(asked.body.message) as ResponseOf<Name> | null;
  }

  /** Resolves when every request has ended. The result lacks the brokers for which `ask` gives null. */
  async askAll<Name extends Step>(
    brokers: Iterable<BrokerId>,
    step: Name,
    request: RequestOf<Name>,
  ): Promise<Map<BrokerId, ResponseOf<Name>>> {
    const responses = await Promise.all(
      Array.from(brokers, async (broker) => [broker, await this.ask(broker, step, request)] as const),
    );
    return new Map(responses.flatMap(([broker, response]) => (response === null ? [] : [[broker, response]])));
  }
}
