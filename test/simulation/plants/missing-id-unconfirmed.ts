import { RegistryPartition as Original } from "../../../broker/registry/registry-partition.ts";

export * from "../../../broker/registry/registry-partition.ts";

export class RegistryPartition extends Original {
  override whenNewest(done: (errorCode: number) => void): void {
    done(0);
  }
}
