import { higherOffset, NO_EPOCH } from "#base/ids.ts";
import { encodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { ProducerStates } from "../../storage/producers/producer-state.ts";
import { BadObjectError } from "../../remote/format/bad-object.ts";
import type { Manifest } from "../../remote/format/manifest.ts";
import { remoteStateOf } from "../../remote/format/manifest-codec.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { isPrefixOf } from "../../remote/upload/log-agreement.ts";
import { lostMarkers } from "./lost-markers.ts";
import type { RepairParts, SegmentRepair } from "./segment-repair.ts";

export interface CheckParts extends RepairParts {
  readonly repair: SegmentRepair;
}

/**
 * The check of a leader whose row has `awaitsStore`. Afterwards the highest manifest is this leader's, and is a prefix
 * of its log, and no local transaction that begins in it is open. Resolves to false if the check must be repeated.
 */
export async function checkStore(term: LeaderTerm, parts: CheckParts): Promise<boolean> {
  const { session } = parts;
  session.close();
  const { manifest, damagedKey } = await session.claim();
  // The damaged manifest may name records that no replica has. Giving them up is an administrator's decision.
  if (damagedKey !== null) throw new BadObjectError(damagedKey, "is damaged");
  const { log } = term.replica;
  const lacked = manifest === null || isPrefixOf(log, manifest) ? null : manifest;
  if (lacked !== null && isOfThisCluster(term, lacked)) {
    // An administrator may skip the check at any moment. The session must not continue a manifest that the log lacks.
    if (!(await adopt(term, parts, lacked).finally(() => session.close()))) return false;
    await session.open((await session.claim()).manifest);
  } else {
    if (lacked !== null) {
      const fields = {
        ...term.names,
        generation: lacked.id.generation,
        logEnd: log.logEnd,
        manifestEnd: lacked.endOffset,
      };
      term.context.logger.warn("an earlier generation has records that the leader lacks; they are not served", fields);
    }
    await session.open(manifest);
  }
  // The log may start below the first remote segment. A successor would take an entry for that range as uploaded.
  await parts.repair.run(parts);
  await session.commit();
  return await endTransactions(term, parts);
}

/** Every check repeats this, so a crash after a restart of the log leaves no transaction open. */
async function endTransactions(term: LeaderTerm, { session, segments }: CheckParts): Promise<boolean> {
  if (!term.replica.log.producers.hasOpenTransaction) return true;
  const manifest = await session.confirmed();
  if (manifest === null) return false;
  // The mirror copies the lost markers again. Local markers would take the offsets of the source's records.
  if (term.replica.mirror !== null && term.replica.mirror.state !== "checking") return true;
  const ends = await lostMarkers(term, { manifest, segments });
  if (ends.length === 0) return true;
  term.check();
  const isRestored = await term.replicaTerm.prepare((log) => log.restoreMarkers(ends, term.context.clock.now()));
  if (isRestored !== true) return false;
  const aborted = ends.filter(({ isCommit }) => !isCommit).length;
  const fields = { ...term.names, committed: ends.length - aborted, aborted };
  term.context.logger.warn("ended transactions whose markers were lost in an election", fields);
  return true;
}

/** Restarts the log at the manifest's end. */
async function adopt(term: LeaderTerm, { session, segments }: CheckParts, found: Manifest): Promise<boolean> {
  const last = found.segments.at(-1);
  const producerSnapshot = (await segments.producersAfter(last)) ?? encodeSnapshot(new ProducerStates());
  // The replica relies only on remote segments that this leader has confirmed. A manifest without any is not copied:
  // only its writer's epoch tells that the log does not continue it.
  if (last !== undefined) session.edit({ from: found, to: found });
  await session.commit();
  const manifest = last === undefined ? found : await session.confirmed();
  if (manifest === null) return false;
  term.check();
  const remote = remoteStateOf(manifest);
  const logStart = higherOffset(manifest.logStart, remote.startOffset);
  const point = { offset: manifest.endOffset, logStart, remote, producerSnapshot };
  return (await term.replicaTerm.prepare((log) => log.adoptRemote(point))) === true;
}

/**
 * An inherited generation may have the records that the original wrote after this cluster was copied from it. So its
 * manifest replaces a log only if the replica's own state names it, or if the replica has nothing at all.
 */
function isOfThisCluster({ replica: { log }, tiering, leaderEpoch }: LeaderTerm, manifest: Manifest): boolean {
  if (manifest.id.generation === tiering.generation) return true;
  if ((manifest.epochs.at(-1)?.epoch ?? NO_EPOCH) >= leaderEpoch) return false;
  return log.remote === null ? log.logEnd === 0 : isSameManifest(log.remote.manifest, manifest.id);
}
