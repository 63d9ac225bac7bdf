import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";
import { isStoreRecorded, recordedStore } from "../tiering/broker-store.ts";

/** A broker's object store has failed, or works again. Only a registration can change its location. */
export function decideStoreReported(state: State, event: Extract<Event, { kind: "storeReported" }>): Decision {
  const { broker, epoch, store } = event;
  const record = state.brokers.get(broker);
  if (record?.epoch !== epoch || record.objectStore?.location !== store.location) return decided([]);
  if (isStoreRecorded(record.objectStore, store)) return decided([]);
  return decided([{ kind: "broker", broker: { ...record, objectStore: recordedStore(store, record.objectStore) } }]);
}
