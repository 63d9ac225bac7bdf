import { type AclFilter, type AclRow, operations, patternTypes, permissions, resourceTypes } from "#contract/acls.ts";

/** Kafka's numbers for "any", and, of patterns, for "whatever concerns the name". */
const ANY = 1;
const MATCH = 2;

type Numbers = Readonly<Record<string, number>>;

const wordOf = <N extends Numbers>(numbers: N, number: number): keyof N | undefined =>
  Object.keys(numbers).find((word) => numbers[word] === number);

/** Null = any; undefined: no such number. */
const filterWord = <N extends Numbers>(numbers: N, number: number): keyof N | null | undefined =>
  number === ANY ? null : wordOf(numbers, number);

/** A filter as requests have it. */
export interface WireFilter {
  readonly resourceTypeFilter: number;
  readonly resourceNameFilter: string | null;
  readonly patternTypeFilter: number;
  readonly principalFilter: string | null;
  readonly hostFilter: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

/** Null when a number in it means nothing. */
export function filterOf(wire: WireFilter): AclFilter | null {
  const resourceType = filterWord(resourceTypes, wire.resourceTypeFilter);
  const patternType = wire.patternTypeFilter === MATCH ? "MATCH" : filterWord(patternTypes, wire.patternTypeFilter);
  const operation = filterWord(operations, wire.operation);
  const permission = filterWord(permissions, wire.permissionType);
  const isKnown = [resourceType, patternType, operation, permission].every((word) => word !== undefined);
  if (!isKnown) return null;
  return {
    resourceType: resourceType!,
    resourceName: wire.resourceNameFilter,
    patternType: patternType!,
    principal: wire.principalFilter,
    host: wire.hostFilter,
    operation: operation!,
    permission: permission!,
  };
}

/** A rule as a request has it that makes one. */
export interface WireCreation {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly resourcePatternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** Null when a number in it means nothing, or more than one thing. */
export function rowOf({ resourceName, principal, host, ...wire }: WireCreation): AclRow | null {
  const resourceType = wordOf(resourceTypes, wire.resourceType);
  const patternType = wordOf(patternTypes, wire.resourcePatternType);
  const operation = wordOf(operations, wire.operation);
  const permission = wordOf(permissions, wire.permissionType);
  const isKnown = [resourceType, patternType, operation, permission].every((word) => word !== undefined);
  if (!isKnown) return null;
  const words = {
    resourceType: resourceType!,
    patternType: patternType!,
    operation: operation!,
    permission: permission!,
  };
  return { ...words, resourceName, principal, host };
}

/** What answers say of a rule apart from its resource. */
export const entryOf = ({ principal, host, operation, permission }: AclRow) => ({
  principal,
  host,
  operation: operations[operation],
  permissionType: permissions[permission],
});

export const resourceOf = ({ resourceType, resourceName, patternType }: AclRow) => ({
  resourceType: resourceTypes[resourceType],
  resourceName,
  patternType: patternTypes[patternType],
});

export const UNKNOWN_ENUM_VALUE =
  "Unknown resource type, pattern type, operation or permission type; see Kafka's protocol guide.";
