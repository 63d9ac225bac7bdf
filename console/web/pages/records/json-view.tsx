import { ChevronDown, ChevronRight, Columns3, ListFilter } from "lucide-preact";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { printable } from "#base/printable.ts";
import { counted, exact } from "../../../api/format.ts";
import { type JsonNode, plainText } from "../../../api/json-tree.ts";
import { FILTER_LENGTH_MAX, type FieldPath } from "../../../api/records.ts";
import { Button } from "../../ui/button.tsx";
import { CopyButton } from "../../ui/code.tsx";
import { celLiteral, celPath } from "./cel-text.ts";
import { Marked } from "./field-preview.tsx";

export interface FieldActions {
  readonly marked: string | null;
  readonly onFilter: (condition: string) => void;
  /** Null if there is no room for another column. */
  readonly onColumn: ((path: FieldPath) => void) | null;
}

interface NodeProps {
  readonly node: JsonNode;
  readonly path: FieldPath;
  readonly actions: FieldActions;
  /** The path of the field whose buttons are shown. */
  readonly selection: readonly [string | null, (path: string | null) => void];
  /** How many fields may be shown at first, so that a large value opens quickly. */
  readonly budget: number;
}

const CHILDREN_STEP = 100;
const FIELDS_AT_FIRST = 600;

function NameOf({ path }: { path: FieldPath }): VNode | null {
  return path.length === 1 ? null : <bdi class="json-name">{`${printable(String(path.at(-1)))}: `}</bdi>;
}

function Leaf({ node, path, actions, selection: [selected, select] }: NodeProps): VNode {
  const name = celPath(path);
  const isSelected = selected === name;
  const isScalar = node.kind !== "object" && node.kind !== "array";
  const text = node.kind === "string" ? JSON.stringify(plainText(node)) : node.source;
  const condition = isSelected && isScalar ? `${name} == ${celLiteral(node)}` : null;
  const toggle = ({ detail: clickCount }: MouseEvent): void => {
    // A drag that selects text ends with a click. A key press has no click count.
    if (clickCount === 0 || getSelection()?.isCollapsed !== false) select(isSelected ? null : name);
  };
  return (
    <>
      <button type="button" class="json-line" aria-expanded={isSelected} onClick={toggle}>
        <NameOf path={path} />
        <bdi class={`json-${node.kind}`}>
          <Marked text={printable(text)} marked={actions.marked} />
        </bdi>
      </button>
      {isSelected && (
        <div class="row json-actions">
          {condition !== null && condition.length <= FILTER_LENGTH_MAX && (
            <Button icon={ListFilter} onClick={() => actions.onFilter(condition)}>
              Filter by this
            </Button>
          )}
          {actions.onColumn !== null && (
            <Button icon={Columns3} onClick={() => actions.onColumn?.(path)}>
              Add column
            </Button>
          )}
          <CopyButton text={plainText(node)} label="Copy the field" />
        </div>
      )}
    </>
  );
}

function Children({ node: { children }, path, budget, ...rest }: NodeProps): VNode {
  const [shown, setShown] = useState(CHILDREN_STEP);
  const branches = children.slice(0, shown).filter((child) => child.node.children.length > 0).length;
  const share = (budget - Math.min(shown, children.length)) / Math.max(1, branches);
  return (
    <ul class="json-children">
      {children.slice(0, shown).map(({ name, node }, at) => {
        const Part = node.children.length === 0 ? Leaf : Branch;
        return (
          <li key={at}>
            <Part {...rest} node={node} path={[...path, name]} budget={share} />
          </li>
        );
      })}
      {children.length > shown && (
        <li>
          <button type="button" class="json-line muted" onClick={() => setShown(shown + CHILDREN_STEP)}>
            {`Show more (${exact(children.length - shown)} left)`}
          </button>
        </li>
      )}
    </ul>
  );
}

function Branch(props: NodeProps): VNode {
  const { kind, children } = props.node;
  const [isOpen, setOpen] = useState(children.length <= props.budget);
  const Icon = isOpen ? ChevronDown : ChevronRight;
  return (
    <>
      <button type="button" class="json-line" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon size={12} aria-hidden="true" />
        <NameOf path={props.path} />
        <span class="muted">
          {kind === "array" ? `[${counted(children.length, "item")}]` : `{${counted(children.length, "field")}}`}
        </span>
      </button>
      {isOpen && <Children {...props} />}
    </>
  );
}

/** JSON as a tree, with numbers as they are written. A click on a field offers a filter or a column for it. */
export function JsonView(props: { root: JsonNode; part: "key" | "value"; actions: FieldActions }): VNode {
  const { root, part, actions } = props;
  const selection = useState<string | null>(null);
  const Part = root.children.length === 0 ? Leaf : Children;
  return (
    <div class="json">
      <Part node={root} path={[part]} actions={actions} selection={selection} budget={FIELDS_AT_FIRST} />
    </div>
  );
}
