import { EventHistory } from "#contract/event-history.ts";

/** About 10,000 small events. */
const KEPT_BYTES = 4 * 1024 * 1024;

/** The cluster events that controllers have sent to this process (docs/adr/0046). */
export class ReceivedEvents extends EventHistory {
  constructor() {
    super(KEPT_BYTES);
  }
}
