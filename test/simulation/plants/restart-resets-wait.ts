import { ReplicaWaits as Original } from "../../../controller/healing/replica-waits-state.ts";

export * from "../../../controller/healing/replica-waits-state.ts";

export class ReplicaWaits extends Original {
  override onCommitted(...[changes, commit, nowMs]: Parameters<Original["onCommitted"]>): void {
    super.onCommitted(changes, commit, nowMs);
    for (const change of changes) {
      if (change.kind !== "broker") continue;
      for (const wait of this.byBroker.get(change.broker.id)?.values() ?? []) Object.assign(wait, { sinceMs: nowMs });
    }
  }
}
