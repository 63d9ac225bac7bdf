import { impliedBy, type Operation } from "#contract/acls.ts";
import type { AclResource, Denial, NeededAcl } from "#contract/denial-advice.ts";

/** A parsed command line. */
interface Invocation {
  /** Such as `topics create`. */
  readonly name: string;
  readonly args: readonly unknown[];
  readonly options: Readonly<Record<string, unknown>>;
}

type Needs = (invocation: Invocation) => NeededAcl[];

/** `from` is the position of the argument that names the resource, or the key of the option. */
const on =
  (resource: Exclude<AclResource, "cluster">, operation: string, from: number | string = 0): Needs =>
  ({ args, options }) => {
    const name = typeof from === "number" ? args[from] : options[from];
    return typeof name === "string" ? [{ operation, resource, name }] : [];
  };

const onCluster =
  (operation: string): Needs =>
  () => [{ operation, resource: "cluster" }];

const onConfigs = (operation: string): Needs[] => [
  on("topic", operation, "topic"),
  on("group", operation, "group"),
  onCluster(operation),
];

/** By pattern of command names. */
const NEEDS: readonly (readonly [RegExp, ...Needs[]])[] = [
  [/^produce$/, on("topic", "WRITE")],
  [/^consume$/, on("topic", "READ"), on("group", "READ", "group")],
  [/^records copy$/, on("topic", "READ"), on("topic", "WRITE", 1)],
  [/^(records|topics) delete$/, on("topic", "DELETE")],
  [/^topics create$/, on("topic", "CREATE")],
  [/^topics grow$/, on("topic", "ALTER")],
  [/^topics show$/, on("topic", "DESCRIBE"), on("topic", "DESCRIBE_CONFIGS")],
  [/^configs show$/, ...onConfigs("DESCRIBE_CONFIGS")],
  [/^configs (set|unset)$/, ...onConfigs("ALTER_CONFIGS")],
  [/^groups show$/, on("group", "DESCRIBE")],
  [/^groups reset$/, on("group", "READ"), on("topic", "READ", "topic")],
  [/^groups delete$/, on("group", "DELETE")],
  [/^transactions show$/, on("transactional-id", "DESCRIBE")],
  [/^transactions abort$/, on("transactional-id", "WRITE")],
  [/^quotas list$/, onCluster("DESCRIBE_CONFIGS")],
  [/^quotas (set|remove)$/, onCluster("ALTER_CONFIGS")],
  [/^((users|acls|backup) list|(reassign|mirror) status|reassign plan)$/, onCluster("DESCRIBE")],
  [/^(users|acls|brokers) |^topics skip-|^reassign (cancel|elect)$|^set-aside release$/, onCluster("ALTER")],
  [/^backup (accept-store|pin|unpin|remove|restore-topic|resume-retention)$/, onCluster("ALTER")],
];

/** A command first looks its resource up. The Allow of its operation covers that, but a Deny of DESCRIBE prevails. */
function lookupsBefore(acl: NeededAcl): NeededAcl[] {
  const isImplied = acl.operation !== "DESCRIBE" && impliedBy.DESCRIBE?.includes(acl.operation as Operation) === true;
  return isImplied && acl.resource !== "cluster" ? [{ ...acl, operation: "DESCRIBE" }] : [];
}

/**
 * The permissions that the command may have lacked, the likeliest first. Kafka's error has only the resource's type.
 * @param topic  The topic that the error message names, if any.
 */
export function deniedAcls(
  invocation: Invocation,
  { resource, topic }: { readonly resource: AclResource; readonly topic: string | undefined },
): Denial[] {
  const [, ...needs] = NEEDS.find(([pattern]) => pattern.test(invocation.name)) ?? [];
  const ofType = needs.flatMap((need) => need(invocation)).filter((acl) => acl.resource === resource);
  const named = ofType.filter((acl) => topic === undefined || ("name" in acl && acl.name === topic));
  return named.length > 0 ? [...named, ...named.flatMap(lookupsBefore)] : [{ operation: null, resource }];
}
