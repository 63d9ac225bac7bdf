import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { HostedGroup } from "../../hosted-group.ts";
import { HostedShareGroup, type ShareStart } from "./hosted-share-group.ts";
import {
  validationErrorOf,
  JOINS,
  type ShareHeartbeat,
  type ShareHeartbeatAnswer,
  shareRefusal,
} from "./share-heartbeat.ts";

/** The groups among which share groups are. */
export interface GroupAccess {
  /** Calls `act` with 0 when everything that was written before is in the log: what `act` writes comes next. */
  inTurn(act: (errorCode: number) => void): void;
  find(id: string): HostedGroup | undefined;
  add(id: string): HostedShareGroup;
  /** The group's deadline may be another one, or nothing may be known of it any more. */
  settle(id: string): void;
  /** Deletes everything that is known of a group. */
  drop(id: string, done: (errorCode: number) => void): void;
}

/** What is asked of the share groups in one partition of `__consumer_offsets`. */
export class ShareGroups {
  readonly #groups: GroupAccess;

  constructor(groups: GroupAccess) {
    this.#groups = groups;
  }

  find(id: string): HostedShareGroup | undefined {
    const host = this.#groups.find(id);
    return host instanceof HostedShareGroup ? host : undefined;
  }

  /** `reply` comes once everything that the heartbeat has changed is committed. */
  heartbeat(id: string, request: ShareHeartbeat, reply: (answer: ShareHeartbeatAnswer) => void): void {
    const validationError = validationErrorOf(request);
    if (validationError !== null) return reply(shareRefusal(kafkaErrors.INVALID_REQUEST, validationError));
    this.#groups.inTurn((errorCode) => {
      if (errorCode !== 0) return reply(shareRefusal(errorCode));
      const host = this.#host(id, request.memberEpoch === JOINS);
      if (host === null) return reply(shareRefusal(kafkaErrors.GROUP_ID_NOT_FOUND, `${id} is not a share group`));
      host.heartbeat(request, reply);
      this.#groups.settle(id);
    });
  }

  /** Has a group without members begin at these offsets. There need not be such a group yet. */
  begin(id: string, starts: readonly ShareStart[], done: (errors: number | readonly number[]) => void): void {
    this.#groups.inTurn((errorCode) => {
      if (errorCode !== 0) return done(errorCode);
      const host = this.#host(id, true);
      if (host === null) return done(kafkaErrors.GROUP_ID_NOT_FOUND);
      host.begin(starts, done);
      this.#groups.settle(id);
    });
  }

  /** Has what a group without members has done in topics forgotten. Each topic has an error code of its own. */
  deleteStates(
    id: string,
    topics: ReadonlyMap<TopicId, string>,
    done: (errors: number | ReadonlyMap<TopicId, number>) => void,
  ): void {
    this.#groups.inTurn((errorCode) => {
      if (errorCode !== 0) return done(errorCode);
      const host = this.#host(id, false);
      if (host === null) done(kafkaErrors.GROUP_ID_NOT_FOUND);
      else if (!host.isEmpty) done(kafkaErrors.NON_EMPTY_GROUP);
      else host.deleteStates(topics, done);
    });
  }

  /**
   * Deletes a group without members: first what it has done, then the group. While the group is there, its coordinator
   * asks again for what has failed. Only to be called in turn.
   */
  delete(id: string, host: HostedShareGroup, done: (errorCode: number) => void): void {
    const drop = (): void =>
      this.#groups.inTurn((errorCode) => {
        if (errorCode !== 0) done(errorCode);
        else if (this.find(id) !== host) done(kafkaErrors.GROUP_ID_NOT_FOUND);
        else if (!host.isEmpty) done(kafkaErrors.NON_EMPTY_GROUP);
        else this.#groups.drop(id, done);
      });
    const topics = host.topicsWithStates;
    if (topics.size === 0) return drop();
    host.deleteStates(topics, (errors) => {
      const problem = [...errors.values()].find((errorCode) => errorCode !== 0);
      if (problem === undefined) drop();
      else done(problem);
    });
  }

  /** Null: there is no such group, or it is of another kind. */
  #host(id: string, mayBeNew: boolean): HostedShareGroup | null {
    const host = this.#groups.find(id);
    if (host === undefined) return mayBeNew ? this.#groups.add(id) : null;
    return host instanceof HostedShareGroup ? host : null;
  }
}
