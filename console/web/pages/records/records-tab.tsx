import "./records.css";
import { Download, Inbox, Plus, RotateCw, SearchX } from "lucide-preact";
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { topicNamed } from "../../lib/cluster.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { commandFor, whyBlocked } from "../../lib/session.ts";
import { Button } from "../../ui/button.tsx";
import { CodeBlock } from "../../ui/code.tsx";
import { Checkbox } from "../../ui/fields.tsx";
import { Empty, Loading } from "../../ui/states.tsx";
import { ExportDialog } from "./export-dialog.tsx";
import { FeedNotices, FeedStatus } from "./feed-status.tsx";
import { ProduceDialog } from "./produce-dialogs.tsx";
import { QueryBar } from "./query-bar.tsx";
import { RecordFeed } from "./record-feed.ts";
import { RecordList } from "./record-list.tsx";
import { RecordPanel } from "./record-panel.tsx";
import { positionOf, type View, viewOf } from "./view.ts";

function useFeed(view: View, isLive: boolean): RecordFeed {
  const feed = useMemo(() => new RecordFeed(view), [JSON.stringify(view)]);
  useLayoutEffect(() => {
    feed.load();
    return () => feed.close();
  }, [feed]);
  useEffect(() => {
    // A browser allows six connections to a host for all of its tabs.
    const update = (): void => feed.setLive(isLive && !document.hidden);
    update();
    document.addEventListener("visibilitychange", update);
    return () => document.removeEventListener("visibilitychange", update);
  }, [feed, isLive]);
  return feed;
}

function NoRecords({ feed, isLive }: { feed: RecordFeed; isLive: boolean }): VNode | null {
  const { query, start } = feed.view;
  if (feed.problem !== null) return null;
  if (feed.status === "reading") return <Loading rows={10} />;
  if (query.filter !== null) {
    const isWhole = start === "newest" || start === "oldest";
    const searchAll = (): void => setParameters({ start: null, at: null, partitions: null }, { isStep: true });
    return (
      <Empty icon={SearchX} title={feed.canContinue ? "No record has matched so far" : "No record matches"}>
        {isLive && <p>New records that match appear here.</p>}
        {(!isWhole || query.partitions !== null) && <Button onClick={searchAll}>Search the whole topic</Button>}
      </Empty>
    );
  }
  if (feed.coverage.notes.length > 0 || feed.canContinue) return <Empty icon={Inbox} title="No records were read" />;
  if ((start !== "newest" && start !== "oldest") || query.partitions !== null) {
    const showAll = (): void => setParameters({ start: null, at: null, partitions: null }, { isStep: true });
    return (
      <Empty icon={Inbox} title="No records in this range">
        <Button onClick={showAll}>Show the newest records</Button>
      </Empty>
    );
  }
  if (topicNamed(query.topic)?.mirror) return <Empty icon={Inbox} title="No records have been copied yet" />;
  return (
    <Empty icon={Inbox} title={isLive ? "Waiting for records" : "No records yet"}>
      <p>Produce one here, or from a terminal:</p>
      <CodeBlock text={`echo hello | ${commandFor(["produce"], [query.topic])}`} what="command" />
    </Empty>
  );
}

export function RecordsTab({ topic }: { topic: string }): VNode {
  const wanted = viewOf(topic, parameter);
  const isLive = parameter("live") !== null && wanted.start === "newest";
  const feed = useFeed(wanted, isLive);
  const { view } = feed;
  const state = topicNamed(topic);
  const open = positionOf(parameter("record"));
  const [dialog, setDialog] = useState<"produce" | "export" | null>(null);
  const showWritten = (to: string): void => {
    if (to === topic && view.start === "newest" && view.query.filter === null && !isLive) feed.load();
  };
  const setUncommitted = (isChecked: boolean): void => setParameters({ uncommitted: isChecked ? "1" : null });
  return (
    <div class="stack records" data-version={feed.version.value}>
      <QueryBar
        view={view}
        isLive={isLive}
        partitionCount={state?.partitions.length ?? 0}
        onRepeat={() => feed.load()}
      />
      <div class="row records-tools">
        <FeedStatus feed={feed} isLive={isLive} />
        <div class="row push">
          <Checkbox label="Include uncommitted" isChecked={!view.query.isCommittedOnly} onChange={setUncommitted} />
          <Button icon={RotateCw} label="Refresh" onClick={() => feed.load()} />
          <Button icon={Download} onClick={() => setDialog("export")}>
            <span class="records-label">Export</span>
          </Button>
          {state?.isInternal !== true && !state?.mirror && (
            <Button
              icon={Plus}
              blocked={whyBlocked({ operation: "WRITE", resource: "topic", name: topic }, state?.operations)}
              onClick={() => setDialog("produce")}
            >
              <span class="records-label">Produce</span>
            </Button>
          )}
        </div>
      </div>
      <FeedNotices feed={feed} />
      {feed.rows.length === 0 && feed.live.held.length === 0 ? (
        <NoRecords feed={feed} isLive={isLive} />
      ) : (
        <RecordList feed={feed} open={open} />
      )}
      {open !== null && <RecordPanel view={view} position={open} rows={feed.rows} onResent={showWritten} />}
      {dialog === "produce" && <ProduceDialog topic={topic} onClose={() => setDialog(null)} onWritten={showWritten} />}
      {dialog === "export" && (
        <ExportDialog view={view} rows={feed.mayHaveGaps ? [] : feed.rows} onClose={() => setDialog(null)} />
      )}
    </div>
  );
}
