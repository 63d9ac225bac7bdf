/* Single values. Null is shown as a dash: the value is not known. */
import "./values.css";
import { ArrowRightLeft, CircleSlash, CircleX, TriangleAlert, Wrench } from "lucide-preact";
import type { ComponentChildren, VNode } from "preact";
import { bytesParts, countParts, durationText, exact, nameText } from "../../api/format.ts";
import type { ShownHealth } from "../../api/shown-health.ts";
import { clockTick, timeText, zoneName } from "../lib/time.ts";

export const Unknown = (): VNode => (
  <span class="muted" role="img" aria-label="not known">
    –
  </span>
);

/** Text that a user or client chose, such as a group id. Control characters are shown as escapes. */
export function Name({ text, href }: { text: string; href?: string }): VNode {
  const shown = nameText(text);
  const name = <bdi title={shown.length > 24 ? shown.slice(0, 1000) : undefined}>{shown}</bdi>;
  return href === undefined ? name : <a href={href}>{name}</a>;
}

interface Amount {
  readonly value: number | null;
  /** The value is a sum with unknown parts. */
  readonly isPartial?: boolean | undefined;
}

function Quantity(props: { parts: readonly [string, string]; title: string } & Pick<Amount, "isPartial">): VNode {
  const { parts, title, isPartial } = props;
  const [digits, unit] = parts;
  return (
    <span class="number" title={isPartial ? `At least ${title}: some partitions are not known` : title}>
      {isPartial ? `≥ ${digits}` : digits}
      {unit !== "" && <span class="unit"> {unit}</span>}
    </span>
  );
}

/** Three significant digits: "12.4 k", or "12.4 k/s" with `per="s"`. */
export function Count({ value, per, isPartial }: Amount & { per?: string }): VNode {
  if (value === null) return <Unknown />;
  const [digits, unit] = countParts(value);
  const parts = [digits, per === undefined ? unit : `${unit}/${per}`] as const;
  return <Quantity parts={parts} title={exact(value)} isPartial={isPartial} />;
}

export function Bytes({ value, isPartial }: Amount): VNode {
  if (value === null) return <Unknown />;
  return <Quantity parts={bytesParts(value)} title={`${exact(value)} bytes`} isPartial={isPartial} />;
}

export function Duration({ ms }: { ms: number | null }): VNode {
  return ms === null ? <Unknown /> : <span class="number">{durationText(ms)}</span>;
}

const fullTime = (atMs: number): string => `${timeText(atMs, { hasMs: true })} ${zoneName(atMs)}`;

/** Omit the zone only where a column's heading names it. */
export function Time(props: { atMs: number | null; hasMs?: boolean; hasDate?: boolean; hasZone?: boolean }): VNode {
  const { atMs, hasMs = false, hasDate = true, hasZone = true } = props;
  if (atMs === null) return <Unknown />;
  return (
    <span class="number" title={fullTime(atMs)}>
      {timeText(atMs, { hasMs, hasDate })}
      {hasZone && <span class="unit"> {zoneName(atMs)}</span>}
    </span>
  );
}

/** "14 s ago", kept up to date. */
export function Ago({ atMs }: { atMs: number }): VNode {
  const ageMs = Math.max(clockTick.value, Date.now()) - atMs;
  return (
    <span class="number" title={fullTime(atMs)}>
      {ageMs < 1000 ? "just now" : `${durationText(ageMs)} ago`}
    </span>
  );
}

export type Tone = "plain" | "accent" | "warning" | "bad";

export function Badge({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }): VNode {
  return <span class={`badge badge-${tone}`}>{children}</span>;
}

const HEALTH_BADGES = {
  reassigning: { label: "Reassigning", tone: "accent", Icon: ArrowRightLeft },
  "under-replicated": { label: "Under-replicated", tone: "warning", Icon: TriangleAlert },
  damaged: { label: "Damaged", tone: "warning", Icon: Wrench },
  "under-min-isr": { label: "Below min ISR", tone: "bad", Icon: CircleSlash },
  offline: { label: "Offline", tone: "bad", Icon: CircleX },
} as const;

export const healthLabel = (health: ShownHealth): string =>
  health === "healthy" ? "In sync" : HEALTH_BADGES[health].label;

export function HealthBadge({ health }: { health: ShownHealth }): VNode {
  if (health === "healthy") return <span class="muted">{healthLabel(health)}</span>;
  const { label, tone, Icon } = HEALTH_BADGES[health];
  return (
    <Badge tone={tone}>
      <Icon size={12} aria-hidden="true" />
      {label}
    </Badge>
  );
}

/** A bar for a share from 0 to 1. It is decoration: show the number beside it. */
export function Bar({ share, tone = "plain" }: { share: number; tone?: Tone }): VNode {
  return (
    <span class={`bar bar-${tone}`} aria-hidden="true">
      <span style={{ width: `${Math.min(1, Math.max(0, share || 0)) * 100}%` }} />
    </span>
  );
}
