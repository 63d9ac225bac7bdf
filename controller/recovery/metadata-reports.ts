import type { BrokerId } from "#base/ids.ts";
import { keptVersionOf, type Registration } from "#contract/control.ts";
import { isNewer, type MetadataVersion } from "#contract/rows.ts";
import type { ByteStream } from "#ports/network.ts";
import { isOldBroker } from "../machine/old-brokers.ts";
import { Session } from "../sessions/session.ts";

/**
 * Receives brokers while the metadata store is lost or damaged. It notes the newest metadata version that they were
 * told, and refuses them. They keep serving, and try again.
 */
export class MetadataReports {
  readonly #reason: () => string;
  readonly #onNewest: () => void;
  readonly #open = new Set<Session>();
  readonly #old = new Set<BrokerId>();
  #newest: MetadataVersion | null = null;
  #hasHeardBroker = false;

  constructor(options: { reason: () => string; onNewest: () => void }) {
    this.#reason = options.reason;
    this.#onNewest = options.onNewest;
  }

  /** Null when no broker has said that it was told anything. */
  get newest(): MetadataVersion | null {
    return this.#newest;
  }

  /** Brokers have registered, and none of them has any metadata. */
  get areBrokersNew(): boolean {
    return this.#hasHeardBroker && this.#newest === null;
  }

  /** The brokers whose last registration was of an unsupported release. */
  get oldBrokers(): BrokerId[] {
    return [...this.#old];
  }

  accept(stream: ByteStream): void {
    const session = new Session(stream, {
      onMessage: (from, message) => {
        if (message.type === "register") this.#hear(message);
        from.send({ type: "refused", code: "NOT_READY", reason: this.#reason(), controller: null });
        from.close();
      },
      onClose: (from) => void this.#open.delete(from),
    });
    this.#open.add(session);
  }

  stop(): void {
    for (const session of this.#open) session.break("the controller is stopping");
    this.#open.clear();
  }

  #hear(registration: Registration): void {
    this.#hasHeardBroker = true;
    if (isOldBroker(registration)) this.#old.add(registration.brokerId);
    else this.#old.delete(registration.brokerId);
    const version = keptVersionOf(registration);
    if (version === null || !isNewer(version, this.#newest)) return;
    this.#newest = version;
    this.#onNewest();
  }
}
