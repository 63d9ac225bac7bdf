import type { BrokerId } from "#base/ids.ts";
import type { ByteStream } from "#ports/network.ts";
import type { Following } from "../follower/following.ts";
import { LinkToFollower, type LinkToFollowerHost } from "./link-to-follower.ts";
import { LinkToLeader, type LinkToLeaderHost } from "./link-to-leader.ts";

/** This broker's replication streams: those that its followers have opened, and one to each of its leaders. */
export class ReplicationLinks {
  readonly #host: LinkToFollowerHost & LinkToLeaderHost;
  readonly #toFollowers = new Set<LinkToFollower>();
  readonly #toLeaders = new Map<BrokerId, LinkToLeader>();
  /** A property, so that the push moderator can call it without a wrapper. */
  readonly hasPushInFlight = (): boolean => this.#toFollowers.values().some((link) => link.unackedBytes > 0);

  constructor(host: LinkToFollowerHost & LinkToLeaderHost) {
    this.#host = host;
  }

  all(): (LinkToFollower | LinkToLeader)[] {
    return [...this.#toFollowers, ...this.#toLeaders.values()];
  }

  acceptFollower(stream: ByteStream): void {
    this.#toFollowers.add(new LinkToFollower(this.#host, stream, (link) => this.#toFollowers.delete(link)));
  }

  follow(following: Following): void {
    const { leader } = following;
    let link = this.#toLeaders.get(leader);
    if (link === undefined) {
      link = new LinkToLeader(this.#host, leader);
      this.#toLeaders.set(leader, link);
    }
    link.follow(following);
  }

  unfollow(following: Following): void {
    this.#toLeaders.get(following.leader)?.unfollow(following);
  }

  reportLogStart(following: Following): void {
    this.#toLeaders.get(following.leader)?.reportLogStart(following);
  }

  /** The rows of brokers have changed. */
  onBrokers(): void {
    for (const link of this.#toLeaders.values()) link.onBrokers();
  }

  stop(): void {
    for (const link of this.#toLeaders.values()) link.stop();
    for (const link of [...this.#toFollowers]) link.close();
  }
}
