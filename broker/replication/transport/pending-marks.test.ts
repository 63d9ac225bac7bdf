import { expect, test } from "@jest/globals";
import { NO_OFFSET, offset } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { PendingMarks } from "./pending-marks.ts";

function link({ hasReaders }: { hasReaders: boolean }) {
  const clock = new FakeClock();
  const channel = { isLive: true, replica: { highWatermark: offset(0) }, sentMark: offset(0), pendingMark: NO_OFFSET };
  const sent: number[] = [];
  const marks = new PendingMarks({ clock, followersServeReads: () => hasReaders }, () => {
    channel.sentMark = channel.replica.highWatermark;
    sent.push(channel.sentMark);
  });
  const pushAndCommit = (): void => {
    channel.sentMark = channel.replica.highWatermark;
    channel.replica.highWatermark = offset(channel.sentMark + 1);
    marks.add(channel);
  };
  return { clock, marks, sent, pushAndCommit };
}

test("the high watermark of a lone record is sent after 100 ms", async () => {
  const { clock, sent, pushAndCommit } = link({ hasReaders: false });
  pushAndCommit();
  await clock.advance(100);
  expect(sent).toEqual([1]);
});

test("a high watermark that is nearly due joins the records of another partition", async () => {
  const { clock, marks, sent, pushAndCommit } = link({ hasReaders: false });
  pushAndCommit();
  await clock.advance(40);
  marks.onPush();
  expect(sent).toEqual([]);
  await clock.advance(40);
  marks.onPush();
  expect(sent).toEqual([1]);
});

test("a busy partition sends only its last high watermark in a separate frame, within 200 ms", async () => {
  const { clock, sent, pushAndCommit } = link({ hasReaders: false });
  for (let count = 0; count < 20; count++) {
    await clock.advance(40);
    pushAndCommit();
  }
  await clock.advance(200);
  expect(sent).toEqual([20]);
});

test("consumers that fetch from followers get the newest high watermark within 10 ms", async () => {
  const { clock, sent, pushAndCommit } = link({ hasReaders: true });
  pushAndCommit();
  pushAndCommit();
  await clock.advance(10);
  expect(sent).toEqual([2]);
});
