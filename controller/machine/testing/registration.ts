import { brokerId, type Incarnation, type StorageId } from "#base/ids.ts";
import { ABILITIES } from "#contract/abilities.ts";
import { CONTRACT_VERSION, type Predecessor, type Registration } from "#contract/control.ts";

/** The first registration of a broker of the current version, with a new data directory. */
export const registrationOf = (id: number, different: Partial<Registration> = {}): Registration => ({
  type: "register",
  contractVersion: CONTRACT_VERSION,
  clusterId: "",
  brokerId: brokerId(id),
  incarnation: `${id}a` as Incarnation,
  storageId: `disk-${id}` as StorageId,
  endpoints: [{ listener: "PLAINTEXT", host: "h", port: 9000 + id }],
  http: { host: "h", port: 8000 + id },
  rack: null,
  bootId: "boot-1",
  device: "sda",
  mountId: "1",
  cleanStopOf: null,
  predecessors: [],
  hasIoErrorMark: false,
  damaged: [],
  metadataVersion: null,
  abilities: ABILITIES,
  ...different,
});

type Process = Pick<Registration, "incarnation" | "storageId" | "bootId" | "device" | "mountId">;

/** What the data directory of a new process records about the broker's earlier processes. */
export const predecessorsOf = (next: Process, earlier: readonly Process[]): Predecessor[] =>
  earlier
    .filter(({ incarnation, storageId }) => incarnation !== next.incarnation && storageId === next.storageId)
    .map(({ incarnation, bootId, device, mountId }) => ({
      incarnation,
      hasPageCache: bootId === next.bootId && device === next.device && mountId === next.mountId,
    }));
