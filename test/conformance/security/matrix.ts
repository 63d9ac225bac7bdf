/* Sends every probe with each single permission, and with each empty name. */
import { kafkaErrors } from "#base/error-codes.ts";
import { type AclRow, CLUSTER_NAME, type Operation, type ResourceType } from "#contract/acls.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { describeTransactions } from "#protocol/apis/65-describe-transactions.ts";
import { until } from "#testing/until.ts";
import { emptyFields } from "./empty-fields.ts";
import { errorCodesOf, type Names, probes } from "./probes.ts";
import { RawClient } from "./raw-client.ts";
import { createRules, PASSWORD, rule, setPassword } from "./systems.ts";

const OPERATIONS: readonly Operation[] = [
  "READ",
  "WRITE",
  "CREATE",
  "DELETE",
  "ALTER",
  "DESCRIBE",
  "DESCRIBE_CONFIGS",
  "ALTER_CONFIGS",
  "CLUSTER_ACTION",
  "IDEMPOTENT_WRITE",
  "ALL",
];
const TYPES = { topic: "TOPIC", groupId: "GROUP", transactionalId: "TRANSACTIONAL_ID" } as const satisfies Record<
  keyof Names,
  ResourceType
>;
const FIELDS = Object.keys(TYPES) as (keyof Names)[];

/** This user's resources are named after the one operation that the user may perform on them. */
const USER = "dave";
/** The user may perform every operation on a resource of this name, except Describe. */
const HIDDEN = "ALL-BUT-DESCRIBE";
const ALLOWED: Names = { topic: "ALL", groupId: "ALL", transactionalId: "ALL" };
const clusterUserOf = (operation: Operation): string => `cluster-${operation}`;

const RULES: readonly AclRow[] = [
  ...Object.values(TYPES).flatMap((resourceType) => {
    const own = { principal: `User:${USER}`, resourceType };
    return [
      ...OPERATIONS.map((operation) => rule({ ...own, resourceName: operation, operation })),
      rule({ ...own, resourceName: HIDDEN, operation: "ALL" }),
      rule({ ...own, resourceName: HIDDEN, operation: "DESCRIBE", permission: "DENY" }),
    ];
  }),
  ...OPERATIONS.map((operation) =>
    rule({
      principal: `User:${clusterUserOf(operation)}`,
      resourceType: "CLUSTER",
      resourceName: CLUSTER_NAME,
      operation,
    }),
  ),
];

const DENIALS: ReadonlySet<number> = new Set([
  kafkaErrors.TOPIC_AUTHORIZATION_FAILED,
  kafkaErrors.GROUP_AUTHORIZATION_FAILED,
  kafkaErrors.CLUSTER_AUTHORIZATION_FAILED,
  kafkaErrors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
]);

async function connectAs<T>(
  { bootstrap, user }: { bootstrap: string; user: string },
  use: (client: RawClient) => Promise<T>,
): Promise<T> {
  const client = await RawClient.to(bootstrap);
  try {
    const errorCode = await client.logIn(user, PASSWORD);
    if (errorCode !== 0) throw new Error(`${user} cannot authenticate: ${errorCode}`);
    return await use(client);
  } finally {
    client.close();
  }
}

/** Creates the users and their ACLs, and waits for the transaction coordinator. */
export const prepareMatrix = (bootstrap: string): Promise<void> =>
  connectAs({ bootstrap, user: "admin" }, async (client) => {
    await createRules(client, RULES);
    for (const user of [USER, ...OPERATIONS.map(clusterUserOf)]) await setPassword(client, user);
    const transactionalIds = [...OPERATIONS, HIDDEN];
    await until("the transaction coordinator responds", async () => {
      await client.ask(findCoordinator, 4, { key: "", keyType: 1, coordinatorKeys: transactionalIds });
      const response = await client.ask(describeTransactions, 0, { transactionalIds });
      return String(errorCodesOf(response)) === String(kafkaErrors.TRANSACTIONAL_ID_NOT_FOUND);
    });
  });

function denialsOf(response: unknown): string {
  const codes = errorCodesOf(response);
  return typeof codes === "string" ? codes : JSON.stringify(codes.filter((code) => DENIALS.has(code)));
}

/** The authorization errors of each probe, for each permission. */
export async function permissionResponses(bootstrap: string): Promise<Map<string, string>> {
  const responses = new Map<string, string>();
  const sendAll = async (client: RawClient, permission: string, names: Names): Promise<void> => {
    for (const [api, probe] of Object.entries(probes)) {
      responses.set(`${api} with ${permission}`, denialsOf(await probe(client, names)));
    }
  };
  await connectAs({ bootstrap, user: USER }, async (client) => {
    for (const field of FIELDS) {
      for (const name of [...OPERATIONS, HIDDEN])
        await sendAll(client, `${name} on ${TYPES[field]}`, { ...ALLOWED, [field]: name });
    }
  });
  for (const operation of OPERATIONS) {
    await connectAs({ bootstrap, user: clusterUserOf(operation) }, (client) =>
      sendAll(client, `${operation} on CLUSTER`, ALLOWED),
    );
  }
  return responses;
}

/** The error codes that a super user gets for empty names, and the responses to other empty or null fields. */
export async function fieldResponses(bootstrap: string): Promise<Map<string, string>> {
  const responses = new Map<string, string>();
  const admin = { bootstrap, user: "admin" };
  for (const [api, probe] of Object.entries(probes)) {
    await connectAs(admin, async (client) => {
      for (const field of FIELDS) {
        const response = await probe(client, { ...ALLOWED, [field]: "" });
        responses.set(`${api} with an empty ${TYPES[field]} name`, JSON.stringify(errorCodesOf(response)));
      }
    });
  }
  for (const [what, request] of Object.entries(emptyFields))
    responses.set(what, JSON.stringify(await connectAs(admin, request)));
  return responses;
}
