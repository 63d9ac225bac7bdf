import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import { bytesText, capitalized, counted, exact } from "../../../api/format.ts";
import { sumOf } from "../../../api/records.ts";
import { timeText, zoneName } from "../../lib/time.ts";
import { Button } from "../../ui/button.tsx";
import { Notice, ProblemNotice } from "../../ui/states.tsx";
import { Bar } from "../../ui/values.tsx";
import { LIVE_ROWS_MAX, type RecordFeed } from "./record-feed.ts";
import { isNewestFirst } from "./view.ts";

function searchText(feed: RecordFeed): string {
  const { coverage, status } = feed;
  const { records, bytes } = coverage.tally;
  const { share, reachedMs } = coverage;
  const direction = isNewestFirst(feed.view) ? "back" : "up";
  const reached =
    reachedMs === null || reachedMs < 0 ? "" : `, ${direction} to ${timeText(reachedMs)} ${zoneName(reachedMs)}`;
  const found = `${exact(feed.rows.length)} found`;
  const ofAll = bytes > 0 && share > 0 ? ` of about ${bytesText(bytes / share)}` : "";
  if (status === "reading") return `Searching: ${bytesText(bytes)}${ofAll}${reached}, ${found}`;
  if (feed.canContinue) {
    return `Searched ${counted(records, "record")} (about ${Math.floor(share * 100)} %)${reached}: ${found}`;
  }
  const all = coverage.notes.length === 0 && records > 1 ? "all " : "";
  const partitions = counted(coverage.extent.size, "partition");
  return `Searched ${all}${counted(records, "record")} (${bytesText(bytes)}) in ${partitions}: ${found}`;
}

function statusText(feed: RecordFeed, isLive: boolean): string {
  const { coverage, live, rows } = feed;
  const parts: string[] = [];
  if (feed.status === "trimmed") parts.push(`The newest ${exact(LIVE_ROWS_MAX)} records`);
  else if (coverage.extent.size === 0) return "";
  else if (feed.view.query.filter !== null) parts.push(searchText(feed));
  else if (coverage.remaining.length === 0) parts.push(counted(rows.length, "record"));
  else
    parts.push(`${exact(rows.length)} of about ${counted(coverage.totalOffsets + feed.liveTally.records, "record")}`);
  const { undecodable } = sumOf(coverage.tally, feed.liveTally);
  if (undecodable > 0) parts.push(`${exact(undecodable)} undecodable`);
  if (live.skipped > 0) parts.push(`${exact(live.skipped)} skipped because they arrived too fast`);
  if (isLive && live.behind > 0) parts.push(`${exact(live.behind)} new records not searched yet`);
  return parts.join(", ");
}

/** What has been read or searched, and the button that stops or continues. */
export function FeedStatus({ feed, isLive }: { feed: RecordFeed; isLive: boolean }): VNode {
  const isSearch = feed.view.query.filter !== null;
  const isReading = feed.status === "reading";
  const canStop = isReading && (isSearch || feed.coverage.waitingFor !== null);
  const further = isNewestFirst(feed.view) ? "Search further back" : "Search further";
  return (
    <div class="row records-status" data-version={feed.version.value}>
      {isLive && <span class="records-live">{feed.live.isConnected ? "Following" : "Connecting"}</span>}
      {isSearch && isReading && <Bar share={feed.coverage.share} tone="accent" />}
      <span class="muted" role="status" aria-live={isLive ? "off" : "polite"} aria-busy={isReading}>
        {statusText(feed, isLive)}
      </span>
      {/* One button for both, so that it keeps the focus. */}
      {(canStop || feed.canContinue) && (
        <Button onClick={() => (canStop ? feed.stop() : feed.continue())}>
          {canStop ? "Stop" : isSearch ? further : "Load more"}
        </Button>
      )}
    </div>
  );
}

export function Notes({ notes }: { notes: readonly string[] }): VNode | null {
  if (notes.length === 0) return null;
  const [first = "", ...others] = notes.map((note) => printable(capitalized(note)));
  return (
    <Notice tone="warning">
      <p>{first}</p>
      {others.length > 0 && (
        <details>
          <summary>{`${others.length} more`}</summary>
          {others.map((note) => (
            <p key={note}>{note}</p>
          ))}
        </details>
      )}
    </Notice>
  );
}

/** Everything that makes the list incomplete. */
export function FeedNotices({ feed }: { feed: RecordFeed }): VNode {
  const { coverage, live, problem } = feed;
  const waitingFor = coverage.waitingFor ?? live.waitingFor;
  const { unevaluated } = sumOf(coverage.tally, feed.liveTally);
  const retry = (): void => (feed.canContinue ? feed.continue() : feed.load());
  return (
    <div class="stack records-notices" data-version={feed.version.value}>
      {problem !== null && (
        <ProblemNotice problem={problem} {...(problem.kind === "invalid" ? {} : { onRetry: retry })} />
      )}
      {problem === null && live.problem !== null && (
        <ProblemNotice problem={live.problem} onRetry={() => feed.load()} />
      )}
      {waitingFor !== null && <Notes notes={[`${waitingFor}; retrying`]} />}
      <Notes notes={coverage.notes} />
      {unevaluated > 0 && (
        <Notice>
          <p>
            {`The filter has no result for ${counted(unevaluated, "record")}, `}
            {`which ${unevaluated === 1 ? "is" : "are"} `}
            not listed. The first error: <code>{printable(coverage.filterError ?? "")}</code>
          </p>
        </Notice>
      )}
    </div>
  );
}
