import { useComputed } from "@preact/signals";
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { ClusterState } from "../../api/cluster-state.ts";
import { exact } from "../../api/format.ts";
import { cluster } from "../lib/cluster.ts";
import { navigate } from "../lib/location.ts";
import { paths } from "../lib/paths.ts";
import { useModal } from "../ui/dialog.tsx";
import { Name } from "../ui/values.tsx";
import { sections } from "./sections.ts";

interface Match {
  readonly kind: string;
  readonly name: string;
  readonly href: () => string;
}

const SHOWN_MAX = 50;

/** Everything whose name contains all words of `text`: equal names first, then those that start with it. */
function matches(text: string, state: ClusterState | null): Match[] {
  const wanted = text.trim().toLowerCase();
  const words = wanted.split(/\s+/);
  const { topics = [], groups = [], brokers = [] } = state ?? {};
  const all: Match[] = [
    ...sections().map(({ label, href }) => ({ kind: "Page", name: label, href: () => href })),
    { kind: "Page", name: "Open transactions", href: () => paths.transactions },
    ...topics
      .toSorted((a, b) => Number(a.isInternal) - Number(b.isInternal))
      .map(({ name }) => ({ kind: "Topic", name, href: () => paths.topic(name) })),
    ...groups.map(({ id }) => ({ kind: "Group", name: id, href: () => paths.group(id) })),
    ...brokers.map(({ id }) => ({ kind: "Broker", name: `Broker ${id}`, href: () => paths.broker(id) })),
  ];
  const ranks: [Match[], Match[], Match[]] = [[], [], []];
  for (const match of all) {
    const name = match.name.toLowerCase();
    if (!words.every((word) => name.includes(word))) continue;
    ranks[name === wanted ? 0 : name.startsWith(wanted) ? 1 : 2].push(match);
  }
  return ranks.flat();
}

export function NameSearch({ onClose }: { onClose: () => void }): VNode {
  const dialog = useModal();
  const [text, setText] = useState("");
  const [position, setPosition] = useState(0);
  // The matches do not change under the keyboard, except that groups arrive after the first state.
  const isMeasured = useComputed(() => cluster.value?.isMeasured).value;
  const found = useMemo(() => matches(text, cluster.peek()), [text, isMeasured]);
  const shown = found.slice(0, SHOWN_MAX);
  const active = Math.min(position, shown.length - 1);
  useEffect(() => document.getElementById(`match-${active}`)?.scrollIntoView({ block: "nearest" }), [active, text]);
  const open = (match: Match | undefined): void => {
    if (match === undefined) return;
    onClose();
    navigate(match.href());
  };
  const press = (event: KeyboardEvent): void => {
    if (event.key === "Enter") open(shown[active]);
    else if (event.key === "ArrowDown") setPosition((active + 1) % shown.length || 0);
    else if (event.key === "ArrowUp") setPosition((active + shown.length - 1) % shown.length || 0);
    else return;
    event.preventDefault();
  };
  const closeOnBackdrop = ({ target }: Event): void => {
    if (target === dialog.current) onClose();
  };
  return (
    <dialog ref={dialog} class="dialog name-search" aria-label="Search" onClose={onClose} onClick={closeOnBackdrop}>
      <input
        type="text"
        role="combobox"
        aria-label="Search by name"
        aria-expanded={shown.length > 0}
        aria-controls="matches"
        aria-activedescendant={active < 0 ? undefined : `match-${active}`}
        placeholder="Topic, group, broker or page"
        autocomplete="off"
        spellcheck={false}
        value={text}
        onKeyDown={press}
        onInput={(event) => {
          setText(event.currentTarget.value);
          setPosition(0);
        }}
      />
      <ul id="matches" role="listbox" aria-label="Matches" hidden={shown.length === 0}>
        {shown.map((match, index) => (
          <li
            key={index}
            id={`match-${index}`}
            role="option"
            aria-selected={index === active}
            onClick={() => open(match)}
          >
            <Name text={match.name} />
            <span class="muted">{match.kind}</span>
          </li>
        ))}
      </ul>
      <p class="muted" role="status">
        {found.length === 0 && (isMeasured === true ? "No name matches" : "Loading")}
        {found.length > SHOWN_MAX && `The first ${SHOWN_MAX} of ${exact(found.length)} matches`}
      </p>
    </dialog>
  );
}
