import type { VNode } from "preact";
import type { OutputOf } from "../../../api/api.ts";
import { exact } from "../../../api/format.ts";
import type { VersionView } from "../../../api/schemas.ts";
import { topicNamed } from "../../lib/cluster.ts";
import { parameter, setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { useCall } from "../../lib/use-call.ts";
import { SelectField } from "../../ui/fields.tsx";
import { Facts, Page, Section } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { Name } from "../../ui/values.tsx";
import { Changes } from "./changes.tsx";
import { PARENT, REFRESH_MS, SchemaText, VersionLinks } from "./parts.tsx";

type Subject = OutputOf<"schemas.subject">;

/** Null if the query parameter is not a version number. */
function versionIn(name: string): number | null {
  const text = parameter(name) ?? "";
  return /^[1-9]\d{0,9}$/.test(text) ? Number(text) : null;
}

function VersionField(props: {
  label: string;
  subject: Subject;
  value: number;
  onChange: (to: string) => void;
}): VNode {
  const { versions, deletedVersions } = props.subject;
  const deleted = new Set(deletedVersions);
  const options = versions
    .toReversed()
    .map((version) => [String(version), `${version}${deleted.has(version) ? " (soft-deleted)" : ""}`] as const);
  return <SelectField label={props.label} value={String(props.value)} options={options} onChange={props.onChange} />;
}

function ChangesSection({ subject, shown }: { subject: Subject; shown: VersionView }): VNode | null {
  const version = versionIn("from") ?? subject.versions.findLast((one) => one < shown.version) ?? null;
  const before = useCall("schemas.version", version === null ? null : { subject: shown.subject, version });
  if (version === null) return null;
  return (
    <Section title="Changes">
      <div class="row">
        <VersionField
          label="Compare with version"
          subject={subject}
          value={version}
          onChange={(from) => setParameters({ from })}
        />
      </div>
      <Loaded from={before} rows={2}>
        {(data) => <Changes before={data} after={shown} />}
      </Loaded>
    </Section>
  );
}

/** @param props.subject  Null if the viewer may not read the other versions. */
function Version({ name, version, subject }: { name: string; version: number; subject: Subject | null }): VNode {
  return (
    <Loaded from={useCall("schemas.version", { subject: name, version })}>
      {(shown) => (
        <>
          <Facts
            facts={[
              ...(subject === null ? [["Version", version] as const] : []),
              ["Schema id", shown.id],
              ["Type", shown.format],
              ["References", <VersionLinks key="references" versions={shown.references} />],
            ]}
          />
          {subject !== null && <ChangesSection subject={subject} shown={shown} />}
          <Section title="Schema">
            <SchemaText schema={shown} />
          </Section>
        </>
      )}
    </Loaded>
  );
}

function Versions({ name, subject }: { name: string; subject: Subject }): VNode {
  const { versions, deletedVersions, level, topic } = subject;
  const deleted = new Set(deletedVersions);
  const live = versions.filter((one) => !deleted.has(one));
  const version = versionIn("version") ?? live.at(-1) ?? versions.at(-1) ?? 1;
  const topicFacts =
    topic === null || topicNamed(topic) === undefined
      ? []
      : [["Topic", <Name key="topic" text={topic} href={paths.topic(topic)} />] as const];
  return (
    <>
      <Facts facts={[["Versions", exact(live.length)], ["Compatibility", level], ...topicFacts]} />
      <div class="row">
        <VersionField
          label="Version"
          subject={subject}
          value={version}
          onChange={(to) => setParameters({ version: to, from: null }, { isStep: true })}
        />
      </div>
      <Version name={name} version={version} subject={subject} />
    </>
  );
}

export function SubjectPage({ name }: { name: string }): VNode {
  const subject = useCall("schemas.subject", { subject: name }, { refreshMs: REFRESH_MS });
  // A reference grants access to one version, but not to its subject.
  const referenced = subject.problem?.kind === "denied" ? versionIn("version") : null;
  return (
    <Page title={name} parent={PARENT}>
      {referenced === null ? (
        <Loaded from={subject}>{(data) => <Versions name={name} subject={data} />}</Loaded>
      ) : (
        <Version name={name} version={referenced} subject={null} />
      )}
    </Page>
  );
}
