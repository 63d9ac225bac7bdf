import { amount } from "../../operator/reconcilers/cluster/plans/storage-plan.ts";
import type { VolumeWorld } from "../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { REPLACE_ANNOTATION, RETIRE_ANNOTATION } from "../../operator/specs/naming.ts";
import { MISTYPED, type Storage } from "./scenario.ts";

/** The parts of the Cluster that a scenario edits. */
export interface Manifest {
  readonly image: string;
  readonly replicas: number;
  readonly storage: Storage;
  readonly retired: readonly string[];
  readonly demotedBrokers: number[];
}

export const sizeOf = ({ size }: Storage): number => amount(String(size));

/** Edits the Cluster, and cordons its retired nodes as the manual says. */
export class Administrator {
  readonly #world: VolumeWorld;
  readonly #earlier: Manifest[] = [];
  #manifest: Manifest;
  #lost: { readonly broker: number; readonly volume: string | undefined } | null = null;

  constructor(world: VolumeWorld, { image = "", replicas, storage = {} }: ClusterSpec) {
    this.#world = world;
    this.#manifest = { image, replicas, storage, retired: [], demotedBrokers: [] };
  }

  get manifest(): Manifest {
    return this.#manifest;
  }

  edit(changes: Partial<Manifest>): void {
    this.#commit({ ...this.#manifest, ...changes, storage: { ...this.#manifest.storage, ...changes.storage } });
  }

  removeMaxSize(): void {
    const { maxSize: _, ...storage } = this.#manifest.storage;
    this.#commit({ ...this.#manifest, storage });
  }

  replaceVolume(broker: number): void {
    this.#lost = { broker, volume: this.#world.nodes.claim(broker)!.volume };
    this.#write();
  }

  /** Removes the annotation of a replacement once the volume is gone. */
  tidy(): void {
    if (this.#lost === null || this.#world.nodes.claim(this.#lost.broker)?.volume === this.#lost.volume) return;
    this.#lost = null;
    this.#write();
  }

  revert(): void {
    const previous = this.#earlier.at(-1);
    if (previous !== undefined && this.#apply(previous)) this.#earlier.pop();
  }

  /** Corrects only the mistyped values and ends the demotions, because any other edit could hide a stall. */
  correct(): void {
    const { image, storage, retired } = this.#manifest;
    const isSizeMistyped = storage.size === MISTYPED.tinySize || storage.size === MISTYPED.hugeSize;
    this.edit({
      image: image === MISTYPED.image ? "tidemark:4" : image,
      storage: {
        ...(storage.storageClass === MISTYPED.storageClass && { storageClass: "new", replaceOutdatedVolumes: true }),
        ...(isSizeMistyped && { size: "4Gi" }),
      },
      retired: retired.filter((node) => node !== MISTYPED.node),
      demotedBrokers: [],
    });
  }

  #commit(manifest: Manifest): void {
    const before = this.#manifest;
    if (this.#apply(manifest)) this.#earlier.push(before);
  }

  #apply(manifest: Manifest): boolean {
    if (!this.#isAdmitted(manifest.storage)) return false;
    const { nodes } = this.#world;
    const listed = manifest.retired;
    // An administrator does not list a node again that the autoscaler has removed.
    const retired = listed.filter((node) => [MISTYPED.node, ...nodes.names, ...this.#manifest.retired].includes(node));
    nodes.add(nodes.names.filter((node) => this.#manifest.retired.includes(node) && !retired.includes(node)));
    nodes.cordon(nodes.names.filter((node) => retired.includes(node)));
    const { replicas } = this.#manifest;
    const isAdopting = manifest.replicas > replicas && nodes.claim(replicas)?.temporaryFor !== undefined;
    nodes.wasBrokerAdoptedLate ||= isAdopting && this.#world.draining.some((broker) => broker < replicas);
    this.#manifest = { ...manifest, retired };
    this.#write();
    return true;
  }

  #write(): void {
    const { retired, ...spec } = this.#manifest;
    this.#world.edit(spec, {
      ...(retired.length > 0 && { [RETIRE_ANNOTATION]: retired.join() }),
      ...(this.#lost && { [REPLACE_ANNOTATION]: `${this.#lost.broker}@${this.#lost.volume}` }),
    });
  }

  /** The CRD's validation rules, which the simulated API server does not evaluate. */
  #isAdmitted(storage: Storage): boolean {
    const before = this.#manifest.storage;
    if (storage.maxSize !== undefined && sizeOf(storage) > amount(String(storage.maxSize))) return false;
    if (before.replaceOutdatedVolumes === true || storage.replaceOutdatedVolumes === true) return true;
    const largest = Math.max(...this.#world.nodes.claims.map(({ capacity }) => amount(capacity)));
    return storage.storageClass === before.storageClass && sizeOf(storage) >= Math.min(sizeOf(before), largest);
  }
}
