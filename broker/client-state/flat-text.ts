/**
 * A copy of `text` in one piece. V8 keeps a string that was built by concatenation as a tree of its parts, which takes
 * up to ten times as much memory. For strings that are kept for long.
 */
export const flatText = <Text extends string>(text: Text): Text =>
  text.length < SHORTEST_TREE ? text : (JSON.parse(JSON.stringify(text)) as Text);

/** V8 copies shorter strings when it concatenates. */
const SHORTEST_TREE = 13;
