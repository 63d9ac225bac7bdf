import { kafkaErrors } from "#base/error-codes.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { BackupListing, PointReport, RemovalReport, RemovalRequest } from "#contract/backup-reports.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { restorePinName } from "#contract/restore.ts";
import { putMarker } from "../../remote/store/marked-store.ts";
import type { ResolvedPoint } from "../catalog/resolve.ts";
import { rejectIfRestoring, removeFromBackup } from "../erasure/removal.ts";
import { isPinName } from "../format/backup-keys.ts";
import { catchUp } from "./catch-up.ts";
import { type AdminHost, OwnBackups } from "./own-backups.ts";
import { invalid, notFound, outcomeOf, Rejection } from "./rejection.ts";
import { listingOf, pointReportOf } from "./reports.ts";
import { restoreTopic, type TopicRestoreRequest } from "./topic-restore.ts";
import { type VerificationState, Verifications } from "./verifications.ts";

const RESTORE_PIN_PREFIX = restorePinName("");

interface UsedPoint {
  readonly point: PointReport;
  readonly warnings: readonly string[];
}

const used = ({ ref, warnings }: ResolvedPoint): UsedPoint => ({ point: pointReportOf(ref), warnings });

/** The operations of `tidemark backup` that need the object store. They reject with errors for `outcomeOf`. */
export class BackupAdmin {
  readonly #host: AdminHost;
  readonly #backups: OwnBackups;
  readonly #verifications: Verifications;

  constructor(host: AdminHost) {
    this.#host = host;
    this.#backups = new OwnBackups(host);
    this.#verifications = new Verifications(host.tasks, this.#backups);
  }

  async list(): Promise<BackupListing[]> {
    return (await this.#backups.list()).map(listingOf);
  }

  verify(target: RestoreTarget, isQuick: boolean): Promise<VerificationState> {
    return this.#verifications.poll(target, isQuick);
  }

  async pin(name: string, target: RestoreTarget): Promise<UsedPoint> {
    if (name.startsWith(RESTORE_PIN_PREFIX)) {
      throw invalid(`names that start with ${RESTORE_PIN_PREFIX} are reserved for restores; choose another name`);
    }
    this.#backups.requireOwn(target.clusterId);
    const delay = await catchUp(this.#host, target);
    if (delay !== null) {
      const remedy = "retry, or pin an earlier state by its time or restore point";
      throw new Rejection(kafkaErrors.REQUEST_TIMED_OUT, `${delay}; ${remedy}`);
    }
    const resolved = await this.#backups.resolve(target);
    this.#backups.requireOwn(resolved.ref.clusterId);
    await resolved.backup.pin(name, resolved.point);
    return used(resolved);
  }

  async unpin(name: string, options: { clusterId?: string | undefined; isForced: boolean }): Promise<UsedPoint> {
    this.#backups.requireOwn(options.clusterId);
    const backup = await this.#backups.locate({ clusterId: options.clusterId, name });
    this.#backups.requireOwn(backup.id.clusterId);
    const [pin] = await backup.pins(name);
    if (pin === undefined) {
      throw notFound(`there is no pin ${isPinName(name) ? name : "of that name"}; see \`tidemark backup list\``);
    }
    if (name.startsWith(RESTORE_PIN_PREFIX)) this.#checkRestorePin(name, options);
    await rejectIfRestoring(this.#host.cluster, backup, [pin]);
    await backup.unpin(name);
    return { point: pointReportOf(backup.refOf(pin)), warnings: [] };
  }

  async remove(request: RemovalRequest): Promise<RemovalReport> {
    const { store, cluster, session, clock } = this.#host;
    for (const pin of request.pins) this.#checkRestorePin(pin.slice(pin.indexOf("/") + 1), { isForced: true });
    return await removeFromBackup({ store, cluster, clusterId: session.clusterId, nowMs: clock.now() }, request);
  }

  async restoreTopic(request: TopicRestoreRequest): Promise<UsedPoint> {
    // Unlike a pin, a restore is most needed when the cluster is unwell, and the user sees its result at once.
    const delay = await catchUp(this.#host, request.target);
    const { point, warnings } = used(await restoreTopic(this.#host, this.#backups, request));
    return { point, warnings: delay === null ? warnings : [...warnings, delay] };
  }

  /** Accepts that the store has lost objects. Every broker's next probe then succeeds. */
  async acceptStore(): Promise<object> {
    await putMarker(this.#host.store, this.#host.session.clusterId);
    return {};
  }

  /** For the handlers, which must not load this directory in a broker without an object store. */
  outcomeOf(error: unknown): Outcome {
    return outcomeOf(error);
  }

  #checkRestorePin(name: string, { isForced }: { isForced: boolean }): void {
    const { cluster, session } = this.#host;
    for (const { topicId, name: topic, restore } of cluster.topics()) {
      if (restore === undefined || name !== restorePinName(restore.scope === "topic" ? topicId : session.clusterId))
        continue;
      throw invalid(`topic ${topic} still needs the pin ${name}; it is removed when the restore has completed`);
    }
    if (isForced) return;
    throw invalid(`a restore may still need the pin ${name}; if that cluster or topic no longer exists, add --force`);
  }
}
