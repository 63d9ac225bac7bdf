import { Braces, ChevronLeft, ChevronRight, SearchX } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { useMemo } from "preact/hooks";
import { counted, exact } from "../../../api/format.ts";
import { SUBJECTS_PER_PAGE, type SubjectSummary } from "../../../api/schemas.ts";
import { matcherFor } from "../../lib/filter.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { FilterInput } from "../../ui/fields.tsx";
import { Page } from "../../ui/page.tsx";
import { Empty, Loaded, ProblemNotice } from "../../ui/states.tsx";
import { Name, Unknown } from "../../ui/values.tsx";
import { REFRESH_MS } from "./parts.tsx";

interface Row {
  readonly subject: string;
  readonly summary: SubjectSummary | undefined;
}

const summarized =
  (cell: (summary: SubjectSummary) => ComponentChildren) =>
  ({ summary }: Row): ComponentChildren =>
    summary === undefined ? <Unknown /> : cell(summary);

const COLUMNS: readonly Column<Row>[] = [
  { label: "Subject", cell: ({ subject }) => <Name text={subject} href={paths.subject(subject)} /> },
  { label: "Type", widthRem: 9, cell: summarized(({ format }) => format) },
  { label: "Compatibility", widthRem: 14, cell: summarized(({ level }) => level) },
  { label: "Latest version", widthRem: 8, isNumeric: true, cell: summarized(({ latestVersion }) => latestVersion) },
];

function NoRows({ query }: { query: string }): VNode {
  return query.trim() === "" ? (
    <Empty icon={Braces} title="No subjects yet">
      <p>Producers register their schemas. This list shows the subjects of the topics that you may describe.</p>
    </Empty>
  ) : (
    <Empty icon={SearchX} title={`No subject matches "${query}"`}>
      <Button onClick={() => setParameters({ q: null })}>Clear the filter</Button>
    </Empty>
  );
}

function Pager({ page, pageCount }: { page: number; pageCount: number }): VNode {
  const go = (to: number) => (): void => setParameters({ page: String(to) }, { isStep: true });
  return (
    <nav class="row" aria-label="Pages of subjects">
      <Button icon={ChevronLeft} label="Previous page" isDisabled={page === 1} onClick={go(page - 1)} />
      <span class="number" role="status">{`Page ${exact(page)} of ${exact(pageCount)}`}</span>
      <Button icon={ChevronRight} label="Next page" isDisabled={page === pageCount} onClick={go(page + 1)} />
    </nav>
  );
}

function SubjectList({ all, isStale }: { all: readonly string[]; isStale: boolean }): VNode {
  const query = parameter("q") ?? "";
  const found = useMemo(() => all.filter(matcherFor(query)), [all, query]);
  const pageCount = Math.max(1, Math.ceil(found.length / SUBJECTS_PER_PAGE));
  const page = Math.min(pageCount, Math.max(1, Math.floor(Number(parameter("page"))) || 1));
  const subjects = found.slice((page - 1) * SUBJECTS_PER_PAGE, page * SUBJECTS_PER_PAGE);
  const { data, problem, reload } = useCall(
    "schemas.summaries",
    { subjects },
    { refreshMs: REFRESH_MS, keepsData: true },
  );
  const rows = subjects.map((subject) => ({ subject, summary: data?.find((one) => one.subject === subject) }));
  return (
    <>
      {problem !== null && !isStale && <ProblemNotice problem={problem} onRetry={reload} />}
      <div class="row">
        <FilterInput label="Filter subjects" value={query} onChange={(q) => setParameters({ q, page: null })} />
        <span class="muted number push" role="status">
          {counted(found.length, "subject")}
        </span>
        {pageCount > 1 && <Pager page={page} pageCount={pageCount} />}
      </div>
      {rows.length === 0 ? (
        <NoRows query={query} />
      ) : (
        <DataTable label="Subjects" columns={COLUMNS} rows={rows} keyOf={({ subject }) => subject} />
      )}
    </>
  );
}

export function SubjectsPage(): VNode {
  const subjects = useCall("schemas.subjects", { prefix: "" }, { refreshMs: REFRESH_MS });
  return (
    <Page title="Schemas">
      <Loaded from={subjects}>{(all) => <SubjectList all={all} isStale={subjects.problem !== null} />}</Loaded>
    </Page>
  );
}
