import { ChevronDown, ChevronUp, ListFilter, Send } from "lucide-preact";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { OutputOf } from "../../../api/api.ts";
import { deadLetterIn } from "../../../api/dead-letter.ts";
import { exact } from "../../../api/format.ts";
import { COLUMNS_MAX, type FieldPath, type RecordDetail, type RecordPosition } from "../../../api/records.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { whyBlocked } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { CopyButton } from "../../ui/code.tsx";
import { SidePanel } from "../../ui/dialog.tsx";
import { Facts } from "../../ui/page.tsx";
import { Loading, Notice, ProblemNotice } from "../../ui/states.tsx";
import { Name, Time } from "../../ui/values.tsx";
import { celPath, headerCondition, narrowed } from "./cel-text.ts";
import {
  deadLetterFacts,
  GoneSourceNotice,
  goneEvidence,
  OmissionNotice,
  sourceClaimOf,
  UnverifiedSourceNotice,
} from "./dead-letter.tsx";
import { FieldPreview } from "./field-preview.tsx";
import { FieldSection } from "./field-section.tsx";
import type { FieldActions } from "./json-view.tsx";
import { ResendDialog, type ResentRecord } from "./produce-dialogs.tsx";
import { markedText } from "./record-list.tsx";
import { TRANSACTION_NOTES } from "./transaction-notes.ts";
import { columnsParameter, positionText, type View } from "./view.ts";

function actionsFor(view: View): FieldActions {
  const onColumn = (path: FieldPath): void => {
    const others = view.columns.filter((column) => celPath(column) !== celPath(path));
    setParameters({ columns: columnsParameter([...others, path]) });
  };
  return {
    marked: markedText(view),
    onFilter: (condition) =>
      setParameters({ q: narrowed(view.query.filter, condition), cel: "1", record: null }, { isStep: true }),
    onColumn: view.columns.length < COLUMNS_MAX ? onColumn : null,
  };
}

function Headers({ record, actions }: { record: RecordDetail; actions: FieldActions }): VNode {
  const { headers, headerCount } = record;
  return (
    <div class="record-field">
      <div class="row">
        <h3>Headers</h3>
        {headerCount === 0 && <span class="muted">none</span>}
        {headerCount > headers.length && (
          <span class="muted">{`first ${headers.length} of ${exact(headerCount)}`}</span>
        )}
      </div>
      {headers.length > 0 && (
        <dl class="record-headers">
          {headers.map(({ name, value }, at) => (
            <div key={at}>
              <dt>
                <Name text={name} />
              </dt>
              <dd>
                <span>
                  <FieldPreview field={value} marked={actions.marked} />
                </span>
                {value.kind === "text" && !value.isTruncated && (
                  <Button
                    kind="quiet"
                    icon={ListFilter}
                    label="Filter by this header"
                    onClick={() => actions.onFilter(headerCondition(record, { name, text: value.text }))}
                  />
                )}
              </dd>
            </div>
          ))}
        </dl>
      )}
    </div>
  );
}

function Details({ record, view }: { record: OutputOf<"records.describe">; view: View }): VNode {
  const { topicId, partition, offset, timestampMs, transaction } = record;
  const address = { topic: view.query.topic, topicId, partition, offset };
  const letter = deadLetterIn(record);
  const actions = actionsFor(view);
  const time = <Time atMs={timestampMs < 0 ? null : timestampMs} hasMs />;
  return (
    <>
      {(transaction === "aborted" || transaction === "pending") && <Notice>{TRANSACTION_NOTES[transaction]}</Notice>}
      <OmissionNotice letter={letter} />
      <Facts
        facts={[
          [record.isLogAppendTime ? "Log append time" : "Create time", time],
          ["Compression", record.compression],
          ...(transaction === "committed" ? [["Transaction", "committed"] as const] : []),
          ...(letter === null ? [] : deadLetterFacts(letter, timestampMs)),
        ]}
      />
      <FieldSection field={record.key} part={{ ...address, part: "key" }} actions={actions} />
      <FieldSection field={record.value} part={{ ...address, part: "value" }} actions={actions} />
      <Headers record={record} actions={actions} />
    </>
  );
}

interface PanelProps {
  readonly view: View;
  readonly position: RecordPosition;
  readonly rows: readonly RecordPosition[];
  readonly onResent: (topic: string) => void;
}

export function RecordPanel({ view, position, rows, onResent }: PanelProps): VNode {
  const address = { topic: view.query.topic, ...position };
  const claim = sourceClaimOf(parameter("record"));
  const input = { ...address, topicId: claim?.topicId ?? undefined };
  const { data, problem, reload } = useCall("records.describe", input, { keepsData: true });
  // The dialog has its own copy, because Back changes the open record behind it.
  const [resent, setResent] = useState<ResentRecord | null>(null);
  const index = rows.findIndex(
    ({ partition, offset }) => partition === position.partition && offset === position.offset,
  );
  const step = (by: number) => {
    const row = index < 0 ? undefined : rows[index + by];
    return { isDisabled: row === undefined, onClick: () => setParameters({ record: row ? positionText(row) : null }) };
  };
  const showInContext = (): void => {
    const place = { start: "offset", at: String(position.offset), partitions: String(position.partition) };
    setParameters({ ...place, q: null, live: null, ...(problem === null ? {} : { record: null }) }, { isStep: true });
  };
  const isCurrent = data !== null && positionText(data) === positionText(position);
  const gone = goneEvidence(claim, { problem, record: isCurrent ? data : null });
  const shown = problem === null && gone === null ? data : null;
  const title = `Partition ${position.partition}, offset ${position.offset}`;
  return (
    <SidePanel title={title} onClose={() => setParameters({ record: null })}>
      <div class="row">
        <Button
          icon={Send}
          isDisabled={!isCurrent || shown === null}
          blocked={whyBlocked({ operation: "WRITE", resource: "topic", name: address.topic }, null)}
          onClick={() =>
            setResent(shown && { from: { ...address, topicId: shown.topicId }, letter: deadLetterIn(shown) })
          }
        >
          Resend
        </Button>
        <CopyButton text={location.origin + paths.record(address)} label="Copy link">
          Copy link
        </CopyButton>
        <Button onClick={showInContext}>List from here</Button>
        <div class="row push record-field-tools">
          <Button kind="quiet" icon={ChevronUp} label="Previous record" {...step(-1)} />
          <Button kind="quiet" icon={ChevronDown} label="Next record" {...step(1)} />
        </div>
      </div>
      {gone !== null && <GoneSourceNotice evidence={gone} position={position} />}
      {problem !== null && gone === null && <ProblemNotice problem={problem} onRetry={reload} />}
      {problem === null && data === null && <Loading />}
      {shown !== null && (
        <div class="stack record-details" aria-busy={!isCurrent}>
          {claim?.topicId === null && <UnverifiedSourceNotice />}
          <Details record={shown} view={view} />
        </div>
      )}
      {resent !== null && <ResendDialog {...resent} onClose={() => setResent(null)} onWritten={onResent} />}
    </SidePanel>
  );
}
