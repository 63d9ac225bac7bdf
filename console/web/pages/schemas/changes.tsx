import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { printableLines } from "#base/printable.ts";
import { counted, exact } from "../../../api/format.ts";
import { DIFF_LINES_MAX, type DiffLine, lineDiff } from "../../../api/line-diff.ts";
import { prettySchema } from "../../../api/schema-text.ts";
import type { VersionView } from "../../../api/schemas.ts";
import { Notice } from "../../ui/states.tsx";

const LINE_LENGTH_MAX = 2000;
const LINE_FORMS = {
  same: { Tag: "span", mark: " " },
  removed: { Tag: "del", mark: "-" },
  added: { Tag: "ins", mark: "+" },
} as const;

/** A version can differ from another in its references alone. */
const comparedText = ({ text, references }: VersionView): string =>
  [
    ...references.map(({ name, subject, version }) => `Reference ${name}: ${subject}, version ${version}`),
    // A field that is appended would also change the comma of the line before it.
    prettySchema(text).replace(/,$/gm, ""),
  ].join("\n");

function Line({ line: { kind, text } }: { line: DiffLine }): VNode {
  const { Tag, mark } = LINE_FORMS[kind];
  const shown = text.length > LINE_LENGTH_MAX ? `${text.slice(0, LINE_LENGTH_MAX)}…` : text;
  return <Tag>{`${mark} ${printableLines(shown)}`}</Tag>;
}

export function Changes({ before, after }: { before: VersionView; after: VersionView }): VNode {
  const diff = useMemo(() => lineDiff({ before: comparedText(before), after: comparedText(after) }), [before, after]);
  const versions = `From version ${before.version} (id ${before.id}) to version ${after.version} (id ${after.id})`;
  const counts = `${counted(diff.addedCount, "line")} added, ${exact(diff.removedCount)} removed`;
  return (
    <>
      <p role="status">{`${versions}: ${diff.hunks.length === 0 ? "the texts and references are equal" : counts}`}</p>
      {!diff.isMinimal && <Notice>The versions differ too much to align. Unchanged lines may be marked too.</Notice>}
      {diff.isTruncated && <Notice>{`Only the first ${exact(DIFF_LINES_MAX)} lines are shown.`}</Notice>}
      {diff.hunks.length > 0 && (
        <div class="schema-changes" role="group" aria-label="Changed lines">
          {diff.hunks.map((lines, hunk) => (
            <pre key={hunk}>
              {lines.map((line, index) => (
                <Line key={index} line={line} />
              ))}
            </pre>
          ))}
        </div>
      )}
    </>
  );
}
