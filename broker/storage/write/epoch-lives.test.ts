import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { CHECKED_SUFFIX, EPOCHS_NAME } from "../files/file-names.ts";
import { FOLDER, type LogFixture, seededRandom } from "../testing/log-fixture.ts";
import type { CrashOptions } from "../testing/memory-disk.ts";
import { type Below, liveAndDie, MortalLog } from "../testing/mortal-log.ts";

const COPY = `${FOLDER}/${EPOCHS_NAME}${CHECKED_SUFFIX}`;
const SEEDS = Number(process.env["SEEDS"] ?? 300);

/** A synced log whose leader changes often, so most epochs have one batch or none. */
class ElectedLog extends MortalLog {
  /** The epoch of each batch. A batch has one record. */
  #epochs: number[] = [];
  /** The synced end that the broker's checkpoint records. */
  #recordedEnd = 0;
  #hasPageCache = false;
  #releaseSaves: () => void = () => undefined;

  constructor() {
    super({ flushMessages: 1 }, { keepsTail: true });
  }

  override async open(options: Parameters<LogFixture["open"]>[0] = {}): Promise<void> {
    const checkpoint = { recoveryPoint: offset(0), logStart: offset(0), syncedEnd: offset(this.#recordedEnd) };
    const afterCrash = options.isCleanStart === true ? {} : { checkpoint, hasPageCache: this.#hasPageCache };
    await super.open({ ...options, ...afterCrash, isOfThisVersion: true });
    if (!this.isDead) this.holdSaves();
  }

  /** A power loss always tears an unsynced overwrite of the copy. */
  override crash(options: CrashOptions): Promise<void> {
    const { disk } = this.fixture;
    this.#hasPageCache = !options.losesPageCache;
    const written = disk.contentOf(COPY)?.join();
    disk.crash({ losesPageCache: options.losesPageCache });
    const found = disk.contentOf(COPY);
    if (found !== null && found.length > 0 && found.join() !== written) disk.corrupt(COPY, 0);
    return super.crash(options);
  }

  override checkpoint(): void {
    super.checkpoint();
    if (!this.isDead) this.#recordedEnd = this.fixture.log.syncedEnd;
  }

  /** Lets the queued background saves run. Other logs then keep the later ones waiting. */
  holdSaves(): void {
    this.#releaseSaves();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#releaseSaves = resolve;
    void this.fixture.shared.epochSaves.pass(() => promise);
  }

  lead(): void {
    this.epoch += 2;
    this.fixture.log.startEpoch(leaderEpoch(this.epoch));
  }

  /** Appends a batch of the last batch's epoch, or of one up to the newest. */
  append(below: Below): Promise<void> {
    return this.living(async () => {
      const { log, clock } = this.fixture;
      if (below(2) === 0) this.lead();
      if (below(3) === 0) log.forgetEmptyEpochs();
      const latest = Math.max(1, log.epochAt(log.logEnd));
      const epoch = latest + below(2) * below(this.epoch - latest + 1);
      this.fixture.append(["abc"], { epoch });
      this.#epochs.push(epoch);
      if (below(4) > 0) await this.fixture.written();
      if (below(4) > 0) await clock.advance(0);
    });
  }

  truncateLast(): Promise<void> {
    const end = Math.max(0, this.#epochs.length - 1);
    this.#recordedEnd = Math.min(this.#recordedEnd, end);
    return this.living(async () => {
      await this.truncating(end, () => this.fixture.log.truncateTo(offset(end)));
      this.#epochs.length = end;
    });
  }

  setSynced(isSynced: boolean): void {
    this.fixture.log.configure({ ...this.fixture.config, flushMessages: isSynced ? 1 : Number.MAX_SAFE_INTEGER });
  }

  async check(): Promise<void> {
    const { log } = this.fixture;
    const found = Array.from({ length: log.logEnd }, (_, at) => log.epochAt(offset(at)));
    expect(found.slice(0, this.syncedEnd)).toEqual(this.#epochs.slice(0, this.syncedEnd));
    this.#epochs = found;
  }
}

async function doSomething(log: ElectedLog, below: Below): Promise<void> {
  const changes = [() => log.lead(), () => log.holdSaves(), () => log.checkpoint(), () => log.setSynced(below(3) > 0)];
  const waits = [() => log.flush(), () => log.restart(), () => log.truncateLast()];
  const choice = below(2 * (changes.length + waits.length));
  if (choice < changes.length) changes[choice]!();
  else await (waits[choice - changes.length]?.() ?? log.append(below));
}

test("every synced batch keeps its leader epoch through elections, kills and power losses", async () => {
  const fate = { deedsMax: 12, stepsToLive: (below: Below) => 1 + below(50), fatalRecoveryOneIn: 4, doSomething };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const failure = await liveAndDie(new ElectedLog(), seededRandom(seed), fate).then(() => null, String);
    expect({ seed, failure }).toEqual({ seed, failure: null });
  }
});
