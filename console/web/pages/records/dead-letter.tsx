/* A dead letter in the record panel, and the record that its link leads to. */
import type { VNode } from "preact";
import type { DeadLetter } from "#contract/dead-letter-headers.ts";
import type { Problem } from "../../../api/problem.ts";
import type { RecordDetail, RecordPosition } from "../../../api/records.ts";
import { setParameters } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { Button } from "../../ui/button.tsx";
import { Notice } from "../../ui/states.tsx";
import { Name } from "../../ui/values.tsx";
import { integerOf, positionText } from "./view.ts";

/**
 * What a dead letter knows of its source, besides the position: the topic's id, or else its own time. It follows the
 * position in the parameter `record`, so it ends when another record is opened.
 */
interface SourceClaim {
  readonly topicId: string | null;
  readonly letterAtMs: number | null;
}

const claimText = ({ topicId }: DeadLetter, letterAtMs: number): string =>
  topicId === null ? `@time:${letterAtMs}` : `@id:${topicId}`;

/** Null unless the parameter `record` comes from the link of a dead letter. */
export function sourceClaimOf(record: string | null): SourceClaim | null {
  const [, topicId, time] = /@(?:id:([\w-]{22})|time:(.*))$/.exec(record ?? "") ?? [];
  return topicId === undefined && time === undefined ? null : { topicId: topicId ?? null, letterAtMs: integerOf(time) };
}

export function deadLetterFacts(letter: DeadLetter, letterAtMs: number): (readonly [label: string, value: VNode])[] {
  const { topic, partition, offset, group } = letter;
  const href = paths.record(letter) + claimText(letter, letterAtMs);
  return [
    ["Source record", <Name text={`${topic}-${partition}, offset ${offset}`} href={href} />],
    ...(group === null ? [] : [["Share group", <Name text={group} href={paths.group(group)} />] as const]),
  ];
}

export function OmissionNotice({ letter }: { letter: DeadLetter | null }): VNode | null {
  if (letter === null || letter.omission === null) return null;
  return <Notice tone="warning">This dead letter lacks {letter.omission.text}.</Notice>;
}

export function UnverifiedSourceNotice(): VNode {
  return (
    <Notice tone="warning">
      The dead letter has no topic id. If this topic was deleted and created again since, this is an unrelated record.
    </Notice>
  );
}

const GONE_TEXTS = {
  otherId:
    "The source is gone: the dead letter came from an earlier topic with this name. " +
    "The current topic has the same record only if it is a restored or mirrored copy.",
  newerRecord:
    "The source is probably gone: the record at this offset is newer than the dead letter, which has no topic id. " +
    "The topic was deleted and created again, or the record has a timestamp in the future.",
} as const;

type Evidence = keyof typeof GONE_TEXTS;

/** Null unless the response shows that the record at the position is not the dead letter's source. */
export function goneEvidence(
  claim: SourceClaim | null,
  { problem, record }: { problem: Problem | null; record: RecordDetail | null },
): Evidence | null {
  if (problem !== null) return problem.kind === "gone" ? "otherId" : null;
  const letterAtMs = claim?.letterAtMs ?? Number.POSITIVE_INFINITY;
  return record !== null && record.timestampMs > letterAtMs ? "newerRecord" : null;
}

export function GoneSourceNotice(props: { evidence: Evidence; position: RecordPosition }): VNode {
  const open = (): void => setParameters({ record: positionText(props.position) }, { isStep: true });
  return (
    <div class="stack" role="alert">
      <Notice tone="warning">{GONE_TEXTS[props.evidence]}</Notice>
      <div>
        <Button onClick={open}>Open this offset of the current topic</Button>
      </div>
    </div>
  );
}
