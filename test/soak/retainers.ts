/** V8's format, as in a `.heapsnapshot` file. Nodes and edges are flat lists of the fields that `meta` names. */
export interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: readonly string[];
      readonly node_types: readonly [readonly string[], ...unknown[]];
      readonly edge_fields: readonly string[];
      readonly edge_types: readonly [readonly string[], ...unknown[]];
    };
  };
  readonly nodes: readonly number[];
  readonly edges: readonly number[];
  readonly strings: readonly string[];
}

interface Edge {
  readonly type: string;
  readonly name: string;
  readonly target: number;
}

/** Stands for machine code, bytecode, type feedback and hidden classes, and for what only they refer to. */
export const COMPILED_CODE = "compiled code";
const ROOT = 0;

/** Reads a snapshot's nodes by their numbers. */
class HeapGraph {
  readonly #heap: HeapSnapshot;
  /** The number of each node's first edge, and then the number of edges. */
  readonly #firstEdges = [0];

  constructor(heap: HeapSnapshot) {
    this.#heap = heap;
    const nodeCount = heap.nodes.length / heap.snapshot.meta.node_fields.length;
    for (let node = 0; node < nodeCount; node++) {
      this.#firstEdges.push(this.#firstEdges[node]! + this.#field(node, "edge_count"));
    }
  }

  #field(node: number, name: string): number {
    const fields = this.#heap.snapshot.meta.node_fields;
    return this.#heap.nodes[node * fields.length + fields.indexOf(name)]!;
  }

  typeOf(node: number): string {
    return this.#heap.snapshot.meta.node_types[0][this.#field(node, "type")]!;
  }

  nameOf(node: number): string {
    return this.#heap.strings[this.#field(node, "name")]!;
  }

  bytesOf(node: number): number {
    return this.#field(node, "self_size");
  }

  *edgesOf(node: number): Generator<Edge> {
    const { snapshot, edges, strings } = this.#heap;
    const { edge_fields: fields, edge_types: types, node_fields: nodeFields } = snapshot.meta;
    for (let edge = this.#firstEdges[node]!; edge < this.#firstEdges[node + 1]!; edge++) {
      const field = (name: string): number => edges[edge * fields.length + fields.indexOf(name)]!;
      const type = types[0][field("type")]!;
      const name = type === "element" || type === "hidden" ? "" : strings[field("name_or_index")]!;
      yield { type, name, target: field("to_node") / nodeFields.length };
    }
  }
}

/** Null if the edge is neither a field of a class nor a variable of a closure or module. */
function retainerNameOf(graph: HeapGraph, node: number, edge: Edge): string | null {
  if (edge.type === "context") return `variable ${edge.name}`;
  if (graph.typeOf(node) !== "object" || edge.type !== "property") return null;
  const className = graph.nameOf(node);
  // V8 names a plain object after its properties, in braces.
  const isBuiltIn = className in globalThis || !/^\w+$/.test(className);
  return isBuiltIn ? null : `${className}.${edge.name}`;
}

/**
 * Divides the heap's bytes among retainers. An object belongs to the last class field (`Class.#field`) or captured
 * variable (`variable name`) on its shortest path from the roots. So a field includes the strings, plain objects and
 * nested collections in it. Paths through compiled code count only for objects that have no other path.
 */
export function sizesByRetainer(heap: HeapSnapshot): Map<string, number> {
  const graph = new HeapGraph(heap);
  const sizes = new Map<string, number>();
  const data = new Map([[ROOT, "roots"]]);
  const code = new Set<number>();
  const count = (node: number, retainer: string): void =>
    void sizes.set(retainer, (sizes.get(retainer) ?? 0) + graph.bytesOf(node));
  // An iterator also visits the entries that are added meanwhile, so both loops search breadth first.
  for (const [node, retainer] of data) {
    count(node, retainer);
    for (const edge of graph.edgesOf(node)) {
      if (edge.type === "weak" || data.has(edge.target)) continue;
      const isCode = edge.name === "dependent_code" || ["code", "object shape"].includes(graph.typeOf(edge.target));
      if (isCode) code.add(edge.target);
      else data.set(edge.target, retainerNameOf(graph, node, edge) ?? retainer);
    }
  }
  for (const node of code) {
    count(node, COMPILED_CODE);
    for (const { type, target } of graph.edgesOf(node)) if (type !== "weak" && !data.has(target)) code.add(target);
  }
  return sizes;
}
