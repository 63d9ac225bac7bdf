import type { Failed } from "../../../ports/kubernetes.ts";

export interface NodeState {
  readonly name: string;
  /** Null without `spec.rack`. */
  readonly rack: string | null;
  readonly acceptsBrokers: boolean;
}

export interface NodesObserved {
  /** Null unless the Nodes were read. */
  readonly all: readonly NodeState[] | null;
  /** Uids of the PVCs whose volumes are local to a retired node. */
  readonly retiredClaims: ReadonlySet<string>;
  /** Names of the PVCs whose volumes are local to a node that no longer exists. Known only during a retirement. */
  readonly lostClaims?: readonly string[];
  /** Names of the brokers' PVCs whose volumes are local to an unknown node. Known only during a retirement. */
  readonly unlocatedClaims?: readonly string[];
  /** The listed nodes that this operator has seen. The status lacks them if its write has failed. */
  readonly seenRetiredNodes?: readonly string[];
  /** An earlier reconcile has read the Nodes, so one may have been removed since. */
  readonly isCached?: boolean;
  /** Why a Node or a PersistentVolume could not be read. */
  readonly failure: Failed | null;
}
