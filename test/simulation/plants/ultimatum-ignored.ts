import { HandOverWatch as Original } from "../../../broker/replication/leader/hand-over.ts";

export class HandOverWatch extends Original {
  override start(...[{ ultimatum: _, ...message }, ...rest]: Parameters<Original["start"]>): void {
    super.start(message, ...rest);
  }
}
