import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { InputOf } from "../../../api/api.ts";
import { counted } from "../../../api/format.ts";
import type { Extent, PartitionerName, RecordPosition } from "../../../api/records.ts";
import { follow } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { useAction } from "../../lib/use-call.ts";
import { CodeBlock } from "../../ui/code.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { Segmented, SelectField } from "../../ui/fields.tsx";
import { Notice, ProblemNotice } from "../../ui/states.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { Bar } from "../../ui/values.tsx";
import { exportCommand, exportName, importCommand } from "./commands.ts";
import { Coverage, rangesOf } from "./coverage.ts";
import { Notes } from "./feed-status.tsx";
import { COPY_PARTITIONERS, PARTITIONER_HINT } from "./partitioners.ts";
import { saveFile } from "./save-file.ts";
import { extentOf, type View } from "./view.ts";

/** What the file lacks. */
function omissionsOf({ notes, tally, filterError }: Coverage): string[] {
  const unevaluated = `the filter has no result for ${counted(tally.unevaluated, "record")}: ${filterError}`;
  const undecodable = `${counted(tally.undecodable, "record")} could not be decoded for the filter`;
  return [...notes, ...(tally.unevaluated > 0 ? [unevaluated] : []), ...(tally.undecodable > 0 ? [undecodable] : [])];
}

interface Progress {
  readonly count: number;
  readonly share: number;
}

/** Saves no file if `signal` is aborted, which also stops the server's work. */
async function saveExport(
  input: InputOf<"records.export">,
  { signal, onProgress }: { signal: AbortSignal; onProgress: (progress: Progress) => void },
): Promise<{ count: number; missing: string[] }> {
  const [coverage, parts] = [new Coverage(), [] as Blob[]];
  let count = 0;
  await follow("records.export", input, {
    signal,
    onEvent(event) {
      // A browser moves blobs to disk when they outgrow its memory.
      if ("text" in event) return void parts.push(new Blob([event.text]));
      coverage.add(event);
      count += event.exported;
      onProgress({ count, share: coverage.share });
    },
  });
  saveFile(exportName(input.topic), parts);
  return { count, missing: omissionsOf(coverage) };
}

function ImportCommand({ topic }: { topic: string }): VNode {
  const [partitioner, setPartitioner] = useState<PartitionerName>("java");
  return (
    <>
      <CodeBlock text={importCommand(topic, partitioner, currentSession().commandOptions)} what="import command" />
      <SelectField
        label="Partitioner of the import"
        value={partitioner}
        options={COPY_PARTITIONERS}
        onChange={setPartitioner}
        hint={PARTITIONER_HINT}
      />
    </>
  );
}

interface ExportProps {
  readonly view: View;
  /** The listed records. They are exported as offset ranges, so the list must have no gaps. */
  readonly rows: readonly RecordPosition[];
  readonly onClose: () => void;
}

export function ExportDialog({ onClose, ...props }: ExportProps): VNode {
  // The live tail and the browser's Back button change the list while the dialog is open.
  const [{ view, rows }] = useState(props);
  const { query } = view;
  const [scope, setScope] = useState<"all" | "listed">("all");
  const [progress, setProgress] = useState<Progress | null>(null);
  const [omissions, setOmissions] = useState<readonly string[]>([]);
  // FormDialog cannot be closed during its own action. An export changes nothing, so closing cancels it.
  const { run, isBusy, problem } = useAction();
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);
  const save = async (): Promise<void> => {
    const extent: Extent = scope === "all" ? extentOf(view) : { kind: "ranges", ranges: rangesOf(rows) };
    setOmissions([]);
    setProgress(null);
    const { signal } = closing;
    const { count, missing } = await saveExport({ ...query, extent }, { signal, onProgress: setProgress });
    if (missing.length > 0)
      return setOmissions([`the file was saved, but may be incomplete: ${missing[0]}`, ...missing.slice(1)]);
    showDone(`Exported ${counted(count, "record")}`);
    onClose();
  };
  const { commandOptions, hasRegistry } = currentSession();
  const all = ["all", query.filter === null ? "All records" : "All matches"] as const;
  const listed = ["listed", `The ${counted(rows.length, "listed record")}`] as const;
  const command = scope === "all" ? exportCommand(view, commandOptions) : null;
  return (
    <FormDialog
      title="Export records"
      submitLabel="Export"
      command={command}
      canSubmit={!isBusy}
      onClose={onClose}
      onSubmit={async () => run(save)}
    >
      {rows.length > 0 && <Segmented label="Records" value={scope} options={[all, listed]} onChange={setScope} />}
      <p>
        Saves one JSON line for each record of the selected range and partitions, with its stored key, value, headers,
        partition and time. This command writes them to the topic that you name in place of TOPIC:
      </p>
      <ImportCommand topic={query.topic} />
      {!query.isCommittedOnly && (
        <Notice tone="warning">Records of aborted and open transactions are exported too, without a mark.</Notice>
      )}
      {progress !== null && problem === null && (
        <p class="row muted">
          <Bar share={progress.share} tone="accent" />
          {`${counted(progress.count, "record")} exported`}
        </p>
      )}
      <Notes notes={omissions} />
      {problem !== null && <ProblemNotice problem={problem} />}
      {problem !== null && <p>No file was saved.</p>}
      {command !== null && query.filter !== null && hasRegistry && (
        <p class="muted">
          The filter sees decoded records, so add this console's <code>--schema-registry</code> to the following
          command.
        </p>
      )}
    </FormDialog>
  );
}
