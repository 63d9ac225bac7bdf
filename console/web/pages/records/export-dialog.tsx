import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { counted } from "../../../api/format.ts";
import type { Extent, OffsetRange, RecordPosition, RecordQuery } from "../../../api/records.ts";
import { follow } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { CodeBlock } from "../../ui/code.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { Segmented } from "../../ui/fields.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { Bar } from "../../ui/values.tsx";
import { exportCommand, exportName, importCommand } from "./commands.ts";
import { Coverage } from "./coverage.ts";
import { Notes } from "./feed-status.tsx";
import { saveFile } from "./save-file.ts";

/** In each partition, from the first listed record to the last. */
function rangesOf(rows: readonly RecordPosition[]): OffsetRange[] {
  const ranges = new Map<number, OffsetRange>();
  for (const { partition, offset } of rows) {
    const { from = offset, to = offset } = ranges.get(partition) ?? {};
    ranges.set(partition, { partition, from: Math.min(from, offset), to: Math.max(to, offset + 1) });
  }
  return [...ranges.values()];
}

/** What the file lacks. */
function omissionsOf({ notes, tally, filterError }: Coverage): string[] {
  const unevaluated = `the filter has no result for ${counted(tally.unevaluated, "record")}: ${filterError}`;
  const undecodable = `${counted(tally.undecodable, "record")} could not be decoded for the filter`;
  return [...notes, ...(tally.unevaluated > 0 ? [unevaluated] : []), ...(tally.undecodable > 0 ? [undecodable] : [])];
}

interface ExportProps {
  readonly query: RecordQuery;
  /** The listed records. They are exported as offset ranges, so the list must have no gaps. */
  readonly rows: readonly RecordPosition[];
  readonly onClose: () => void;
}

export function ExportDialog({ query, onClose, ...props }: ExportProps): VNode {
  // The live tail changes the list while the dialog is open.
  const [rows] = useState(props.rows);
  const [scope, setScope] = useState<"all" | "listed">("all");
  const [progress, setProgress] = useState<{ count: number; share: number } | null>(null);
  const [omissions, setOmissions] = useState<readonly string[]>([]);
  const [closing] = useState(() => new AbortController());
  useEffect(() => () => closing.abort(), []);
  const run = async (): Promise<void> => {
    const extent: Extent = scope === "all" ? { kind: "all" } : { kind: "ranges", ranges: rangesOf(rows) };
    const [coverage, parts] = [new Coverage(), [] as Blob[]];
    let count = 0;
    setOmissions([]);
    await follow(
      "records.export",
      { ...query, extent },
      {
        signal: closing.signal,
        onEvent(event) {
          // A browser moves blobs to disk when they outgrow its memory.
          if ("text" in event) return void parts.push(new Blob([event.text]));
          coverage.add(event);
          count += event.exported;
          setProgress({ count, share: coverage.share });
        },
      },
    );
    saveFile(exportName(query.topic), parts);
    const missing = omissionsOf(coverage);
    if (missing.length > 0)
      return setOmissions([`the file was saved, but may be incomplete: ${missing[0]}`, ...missing.slice(1)]);
    showDone(`Exported ${counted(count, "record")}`);
    onClose();
  };
  const { commandOptions } = currentSession();
  const all = ["all", query.filter === null ? "All records" : "All matches"] as const;
  const listed = ["listed", `The ${counted(rows.length, "listed record")}`] as const;
  const command = scope === "all" ? exportCommand(query, commandOptions) : null;
  return (
    <FormDialog title="Export records" submitLabel="Export" command={command} onClose={onClose} onSubmit={run}>
      {rows.length > 0 && <Segmented label="Records" value={scope} options={[all, listed]} onChange={setScope} />}
      <p>
        Saves one JSON line for each record of the selected partitions, with its stored key, value, headers, partition
        and time. This command writes them to a topic:
      </p>
      <CodeBlock text={importCommand(query.topic, commandOptions)} what="import command" />
      {progress !== null && (
        <p class="row muted">
          <Bar share={progress.share} tone="accent" />
          {`${counted(progress.count, "record")} exported`}
        </p>
      )}
      <Notes notes={omissions} />
    </FormDialog>
  );
}
