import { typesOf } from "./analysis.ts";
import { added, type Finding, type RuleContext } from "./rule-context.ts";

export function compareArrays(context: RuleContext): Finding[] {
  const { reader, writer } = context;
  const length = [reader, ...writer].reduce((longest, part) => Math.max(longest, part.prefixItems.length), 0);
  // The position after the longest tuple stands for all later ones.
  const findings = Array.from({ length: length + 1 }, (_, index) =>
    compareItem(context, index, index === length),
  ).flat();
  if (reader.hasUniqueItems && !writer.some((part) => part.hasUniqueItems))
    findings.push(added("UNIQUE_ITEMS_ADDED", `${reader.path}/uniqueItems`, "uniqueItems"));
  return findings;
}

function compareItem({ reader, writer, analysis, compare }: RuleContext, index: number, isRest: boolean): Finding[] {
  const schema = reader.prefixItems[index] ?? reader.items;
  if (schema === null) return [];
  analysis.charge(writer.length);
  const writers = writer.flatMap((part) => part.prefixItems[index] ?? part.items ?? []);
  const findings = [...compare(schema, writers)];
  if (findings.length === 0) return findings;
  const { path } = schema;
  const isOpen = analysis.partsOf(writers).length === 0;
  const isClosed = typesOf(analysis.partsOf([schema])) === 0;
  const [isRead, isWritten] = [index < reader.prefixItems.length, writer.some((it) => index < it.prefixItems.length)];
  if (isRest && (isOpen || isClosed)) {
    const rule = isClosed ? "ADDITIONAL_ITEMS_REMOVED" : "ADDITIONAL_ITEMS_NARROWED";
    return [
      added(rule, path, index === 0 ? "a restriction of the items" : "a restriction of the items after the tuple"),
    ];
  }
  if (isRead === isWritten) return findings;
  const model = isRead
    ? `ADDED_${isOpen ? "TO" : "NOT_COVERED_BY_PARTIALLY"}_OPEN`
    : `REMOVED_${isClosed ? "FROM_CLOSED" : "NOT_COVERED_BY_PARTIALLY_OPEN"}`;
  const [keep, remove] = ["keep the item in the tuple", "remove the item from the tuple"];
  return [
    {
      rule: `ITEM_${model}_CONTENT_MODEL`,
      path,
      problem: [`${isClosed ? "allows no" : "restricts the"} item at index ${index}`, "allows other values there"],
      remedy: isRead ? [remove, keep] : [keep, remove],
    },
  ];
}
