import { sleep } from "#base/clock.ts";
import { SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { RoundRequest } from "../../../broker/backup/points/round-messages.ts";
import { RoundParticipant as Original } from "../../../broker/backup/points/round-participant.ts";

export * from "../../../broker/backup/points/round-participant.ts";

type Arguments = ConstructorParameters<typeof Original>;
type Uploads = Arguments[1]["uploads"];

export class RoundParticipant extends Original {
  readonly #host: Arguments[0];
  readonly #uploads: Uploads;
  #early: ReturnType<Uploads["position"]> = null;

  constructor(...[host, parts]: Arguments) {
    super(host, parts);
    this.#host = host;
    this.#uploads = parts.uploads;
  }

  override respond(request: RoundRequest): object | Promise<object> | null {
    const uploads = this.#uploads;
    if (request.step === "offsets") {
      const replica = [...this.#host.replicas()].find(({ topic, isLeading }) => topic === SCHEMAS_TOPIC && isLeading);
      this.#early = replica === undefined ? null : uploads.position(replica);
    }
    // A delay that the correct order tolerates.
    if (request.step === "records") return sleep(this.#host.clock, 30).then(() => super.respond(request) ?? {});
    if (request.step !== "resume") return super.respond(request);
    const { position } = uploads;
    uploads.position = (replica) => (replica.topic === SCHEMAS_TOPIC ? this.#early : position.call(uploads, replica));
    const response = super.respond(request);
    uploads.position = position;
    return response;
  }
}
