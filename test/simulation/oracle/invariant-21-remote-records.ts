import { commit } from "./committed-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { lossyElectionsAfter } from "./lossy-elections.ts";
import { openTransactions } from "./open-transactions.ts";
import { GONE } from "./record-names.ts";
import type { MirroredManifest } from "./remote-records.ts";

/* The store has a prefix of the committed log, with its leader epochs, and no record of an open transaction. */

/** A manifest describes its remote segments, and they have only what leaders wrote. */
export function checkManifest(facts: Facts, partition: PartitionFacts, { key, manifest, batches }: MirroredManifest) {
  const fail = (what: string): void => facts.fail(21, `${partition.name}: the manifest ${key.slice(-40)} ${what}`);
  let next: number = manifest.segments[0]?.baseOffset ?? manifest.endOffset;
  for (const { baseOffset, count, leaderEpoch, ids } of batches) {
    if (baseOffset !== next) return fail(`has offset ${baseOffset} where ${next} must follow`);
    next += count;
    if (next <= manifest.logStart) continue;
    const first = Math.max(baseOffset, manifest.logStart);
    const listed = manifest.epochs.findLast(({ startOffset }) => startOffset <= first)?.epoch;
    if (listed !== leaderEpoch) return fail(`lists epoch ${listed} for offset ${first} of epoch ${leaderEpoch}`);
    const written = partition.names.get(leaderEpoch);
    if (ids.some((id, place) => id !== GONE && written?.[baseOffset + place] !== id)) {
      return fail(`has a batch at ${baseOffset} that no leader wrote`);
    }
  }
  if (next !== manifest.endOffset) fail(`ends at ${manifest.endOffset}, but its batches end at ${next}`);
}

/** The records of a manifest that can be confirmed are committed, so every ISR and ELR member must hold them. */
export function commitManifest(facts: Facts, partition: PartitionFacts, { batches }: MirroredManifest): void {
  for (const { baseOffset, ids } of batches) {
    for (const [place, id] of ids.entries()) {
      const offset = baseOffset + place;
      const known = partition.committed[offset];
      if (id === GONE || known === id) continue;
      if (known === undefined) commit(facts, partition, { offset, id, isAcked: false });
      else return facts.fail(21, `${partition.name}: the store has another record at ${offset} than the committed log`);
    }
  }
}

/** `broker` has uploaded the manifest. A transaction may span its end, but the broker must have the marker. */
export function checkStable(facts: Facts, partition: PartitionFacts, at: { broker: number; end: number }): void {
  const mirror = partition.mirrors.get(at.broker);
  if (mirror === undefined) return;
  if (partition.row?.leader !== at.broker || partition.torn.has(at.broker) || partition.damage.has(at.broker)) return;
  for (const [producerId, firstOffset] of openTransactions(mirror, mirror.end)) {
    if (firstOffset >= at.end || firstOffset < partition.goneTo) continue;
    // The marker may have been lost after the upload.
    if (lossyElectionsAfter(partition, mirror.epochAt(firstOffset) ?? -1).length > 0) continue;
    const what = `has records up to ${at.end}; producer ${producerId} has a transaction open since ${firstOffset}`;
    facts.fail(21, `${partition.name}: the store ${what}`);
  }
}

/** A leader that may have lost records starts to serve. Its log must continue the newest manifest. */
export function checkContinues(facts: Facts, partition: PartitionFacts, leader: number): void {
  const mirror = partition.mirrors.get(leader);
  // A fault may have deleted the only, empty segment. Then only `remote-state` has the local log start.
  const start = mirror?.files.length === 0 ? mirror.copyStart : (mirror?.start ?? 0);
  const from = Math.max(start, partition.goneTo);
  for (const { baseOffset, ids } of partition.remote?.newest?.batches ?? []) {
    const place = ids.findIndex((id, at) => {
      const held = mirror?.idAt(baseOffset + at);
      const isOther = held !== id && held !== GONE && (id !== GONE || held === undefined);
      return baseOffset + at >= from && isOther && !partition.isMissing(leader, baseOffset + at);
    });
    if (place < 0) continue;
    return facts.fail(21, `${partition.name}: broker ${leader} leads without the store's offset ${baseOffset + place}`);
  }
}
