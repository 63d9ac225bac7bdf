import type { ClusterClient } from "./cluster-client.ts";
import { Copier, type CopierOptions } from "./copier.ts";
import { ConsumerMember } from "./consumer-member.ts";
import type { GroupProtocol } from "./consumer-protocol.ts";
import { type GroupMember, type GroupObserver, SimulatedMember } from "./group-member.ts";
import type { PositionObserver } from "./assigned-copier.ts";
import { type GroupIdentity, TransactionalProducer, type TransactionalOptions } from "./transactional-producer.ts";

export interface MemberCopierOptions {
  readonly group: string;
  readonly partitionCount: number;
  readonly producer: TransactionalOptions;
  readonly copier: CopierOptions;
  readonly observer: PositionObserver;
  readonly groups: GroupObserver;
  /** It is a member of KIP-848. */
  readonly isNew: boolean;
  /** If it is not. */
  readonly classic: { readonly protocol: GroupProtocol; readonly rebalanceMs: number };
  readonly onOver: () => void;
}

/** So many transactions between two heartbeats. */
const COPIES = 3;

/** Copies the partitions that its group gives it: what a former owner has begun must not count any more. */
export class MemberCopier {
  readonly name: string;
  readonly #client: ClusterClient;
  readonly #options: MemberCopierOptions;
  readonly #producer: TransactionalProducer;
  readonly #copier: Copier;
  readonly #member: GroupMember;
  #isStopped = false;

  constructor(client: ClusterClient, options: MemberCopierOptions) {
    this.name = client.process.name;
    this.#client = client;
    this.#options = options;
    this.#producer = new TransactionalProducer(client, options.producer);
    this.#copier = new Copier(client, this.#producer, options.copier);
    const { group, partitionCount, observer, groups, copier, isNew, classic } = options;
    this.#member = new (isNew ? ConsumerMember : SimulatedMember)(this.name, client, {
      group,
      instanceId: null,
      topic: copier.input,
      partitionCount,
      observer: groups,
      ...classic,
      repeats: options.producer.repeats,
      work: {
        positioning: (partition) => observer.positioning(group, partition),
        work: (identity, positions) => this.#copyOn(identity, positions),
      },
    });
  }

  start(): void {
    this.#client.refreshSoon();
    void this.#producer.prepare().then((outcome) => {
      if (outcome === "done") this.#member.start();
      else this.#end();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#member.stopCommitting();
  }

  kill(): void {
    this.#client.process.end();
  }

  async #copyOn(identity: GroupIdentity, committed: Map<number, number>): Promise<boolean> {
    const owner = { identity, committed };
    for (let count = 0; count < COPIES; count++) {
      const result = this.#isStopped || committed.size === 0 ? "nothing" : await this.#copier.copy(owner);
      if (result === "nothing") return true;
      if (result === "over") this.#end();
      if (result !== "copied") return false;
    }
    return true;
  }

  /** It was fenced. Its session in the group ends by itself. */
  #end(): void {
    this.#options.onOver();
    this.#client.process.end();
  }
}
