import { BackgroundSync as Original } from "../../../broker/storage/write/background-sync.ts";

export * from "../../../broker/storage/write/background-sync.ts";

export class BackgroundSync extends Original {
  override start(): void {}
}
