import { ArrowRightLeft, Crown, Layers, RefreshCw, Server, Wrench } from "lucide-preact";
import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import type { ClusterState, TimelineEntry } from "../../../api/cluster-state.ts";
import { capitalized } from "../../../api/format.ts";
import { sharedZone } from "../../lib/time.ts";
import { Section } from "../../ui/page.tsx";
import { Time } from "../../ui/values.tsx";
import { pointingAt } from "./partition-map.tsx";

const ICONS = {
  broker: Server,
  election: Crown,
  isr: RefreshCw,
  reassignment: ArrowRightLeft,
  repair: Wrench,
  topic: Layers,
} as const;
const TONES = { info: "muted", warning: "warning", error: "bad" } as const;
const DAY_MS = 86_400_000;
const TOPICS_NAMED = 3;

function Entry({ entry, hasZone }: { entry: TimelineEntry; hasZone: boolean }): VNode {
  const { atMs, kind, severity, cause, effect, partitions } = entry;
  const Icon = ICONS[kind];
  const names = partitions.map(({ topic }) => topic).filter((topic) => !topic.startsWith("__"));
  return (
    <li {...(partitions.length === 0 ? {} : pointingAt({ partitions }))}>
      <Icon size={16} class={TONES[severity]} aria-hidden="true" />
      <div>
        <p>{printable(cause === null ? effect : capitalized(cause))}</p>
        {cause !== null && partitions.length > 0 && <p class="timeline-effect">{printable(effect)}</p>}
        <p class="timeline-meta">
          <Time atMs={atMs} hasDate={Date.now() - atMs > DAY_MS} hasZone={hasZone} />
          {names.length > 0 &&
            ` · ${names.slice(0, TOPICS_NAMED).join(", ")}${names.length > TOPICS_NAMED ? ", …" : ""}`}
        </p>
      </div>
    </li>
  );
}

export function Timeline({ state: { timeline, hasCauses, isMeasured } }: { state: ClusterState }): VNode {
  const zone = sharedZone(timeline.map(({ atMs }) => atMs));
  return (
    <Section title="Timeline" actions={<span class="timeline-meta">{zone}</span>}>
      <div class="card timeline" role="group" aria-label="Recent changes" tabIndex={0}>
        {timeline.length === 0 ? (
          <p class="muted">No changes yet. Elections, ISR changes, reassignments and repairs appear here.</p>
        ) : (
          <ol>
            {timeline.map((entry) => (
              <Entry key={entry.id} entry={entry} hasZone={zone === null} />
            ))}
          </ol>
        )}
        {isMeasured && !hasCauses && (
          <p class="timeline-meta">These brokers report no causes, so only observed changes are listed.</p>
        )}
      </div>
    </Section>
  );
}
