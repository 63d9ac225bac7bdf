import { type CreateCase, type UpdateCase, user } from "../../harness/kubernetes/case.ts";

const create = (says: string, over: Record<string, unknown>, rest: Partial<CreateCase> = {}): CreateCase => ({
  says,
  kind: "User",
  spec: user(over),
  ...rest,
});
const access = (says: string, entry: Record<string, unknown>, refused?: string): CreateCase =>
  create(says, { access: [entry] }, refused === undefined ? {} : { refused });
const acl = (says: string, over: Record<string, unknown>, refused?: string): CreateCase => {
  const whole = { resource: { type: "Topic", name: "a" }, operations: ["Read"], ...over };
  return create(says, { acls: [whole] }, refused === undefined ? {} : { refused });
};
const SOMETHING = "must name topics, groups or transactionalIds, and have roles or allow";
const PASSWORD = "only if authentication.type is Password; remove them";
const NO_SECRET = "if authentication.type is None: there is no Secret";

export const userCases: readonly CreateCase[] = [
  create("the least that a User must say", {}, { becomes: { authentication: { type: "Password" } } }),
  create("no Cluster", { clusterRef: undefined }, { refused: "spec.clusterRef: Required value" }),
  create("a user of another way to log in", { authentication: { type: "None" } }),
  create("a group", { authentication: { type: "Group", group: "sso:payments" } }),
  create("a group without a name", { authentication: { type: "Group" } }, { refused: "if and only if" }),
  create("a user with a group", { authentication: { group: "a" } }, { refused: "if and only if" }),
  create("a group with a trailing space", { authentication: { type: "Group", group: "a " } }, { refused: "printable" }),
  create(
    "a group with quotas",
    { authentication: { type: "Group", group: "a" }, quotas: {} },
    { refused: "a group has only ACLs" },
  ),
  create("pods that log in", { authentication: { type: "ServiceAccount" }, username: "a", secretName: "b" }),
  create(
    "a way to log in that there is not",
    { authentication: { type: "Kerberos" } },
    { refused: "supported values" },
  ),
  ...["billing", "CN=billing,O=shop", "a b", "*"].map((username) => create(`username ${username}`, { username })),
  ...[" a", "a ", "a\nb", "ä"].map((username) =>
    create(`username ${JSON.stringify(username)}`, { username }, { refused: "must be printable ASCII characters" }),
  ),
  {
    says: "a User whose own name leaves no room for its Secret's",
    kind: "User",
    name: "a".repeat(201),
    spec: user(),
    refused: "must have a metadata.name of at most 200 characters",
  },
  ...[{ secretName: "a" }, { secretMetadata: {} }, { listener: "internal" }].map((over) =>
    create(
      `${Object.keys(over).join()} without a Secret`,
      { authentication: { type: "None" }, ...over },
      { refused: NO_SECRET },
    ),
  ),
  ...[{ passwordSecretRef: { name: "a" } }, { passwordOverlapSeconds: 0 }].map((over) =>
    create(
      `${Object.keys(over).join()} without a password`,
      { authentication: { type: "ServiceAccount" }, ...over },
      { refused: PASSWORD },
    ),
  ),
  create(
    "a password of a Secret",
    { passwordSecretRef: { name: "a" } },
    { becomes: { passwordSecretRef: { key: "password" } } },
  ),
  create(
    "a key that no Secret has",
    { passwordSecretRef: { name: "a", key: "a/b" } },
    { refused: "must be a Secret key" },
  ),
  create(
    "labels of the operator",
    { secretMetadata: { labels: { "tidemark.dev/a": "b" } } },
    { refused: "must not set keys under" },
  ),

  access("a producer", { topics: ["a", "b*"], roles: ["Producer"] }),
  access("a producer that makes its topics", { topics: ["b*"], roles: ["Producer"], allow: ["Create"] }),
  access("a producer with transactions", { topics: ["a"], transactionalIds: ["a-*"], roles: ["Producer"] }),
  access("a consumer", { topics: ["a"], groups: ["*"], roles: ["Consumer"] }),
  access("a group alone", { groups: ["a"], allow: ["Delete"] }),
  access("an id alone", { transactionalIds: ["a"], allow: ["Describe"] }),
  access("nothing named", { roles: ["Producer"] }, SOMETHING),
  access("nothing allowed", { topics: ["a"] }, SOMETHING),
  access(
    "a group that gets nothing of a role",
    { topics: ["a"], groups: ["a"], roles: ["Producer"] },
    "must give groups the role Consumer",
  ),
  access(
    "a group that gets nothing of an operation",
    { groups: ["a"], allow: ["Write"] },
    "must give groups the role Consumer",
  ),
  access(
    "an id that gets nothing",
    { transactionalIds: ["a"], roles: ["Consumer"], allow: ["Read"] },
    "must give transactionalIds the role Producer",
  ),
  access("a name twice", { topics: ["a", "a"], roles: ["Producer"] }, "Duplicate value"),

  acl("an ACL", {}),
  acl("an ACL on the cluster", { resource: { type: "Cluster" }, operations: ["IdempotentWrite"] }),
  acl(
    "an ACL on a named cluster",
    { resource: { type: "Cluster", name: "a" } },
    "must have a name, unless its type is Cluster",
  ),
  acl("an ACL on no topic", { resource: { type: "Topic" } }, "must have a name, unless its type is Cluster"),
  ...["*", "10.1.2.3", "10.0.0.0/8", "fd00::1", "fd00::/8"].map((host) => acl(`host ${host}`, { host })),
  ...["example.org", "10.0.0.0/99", "10.1"].map((host) => acl(`host ${host}`, { host }, "must be an address, a range")),
];

const update = (says: string, before: object, after: object, refused?: string): UpdateCase => ({
  says,
  kind: "User",
  before: user({ ...before }),
  after: { spec: user({ ...after }) },
  ...(refused === undefined ? {} : { refused }),
});
const SECRET = "spec.secretName must not change: clients use that Secret";

export const userUpdates: readonly UpdateCase[] = [
  update("a User moves to another Cluster", {}, { clusterRef: { name: "d" } }, "must not change: a user cannot move"),
  update("another username", { username: "a" }, { username: "b" }, "users cannot be renamed"),
  update("another way to log in", {}, { authentication: { type: "None" } }, "must not change: create a new User"),
  update("another Secret before there is one", { secretName: "a" }, { secretName: "b" }),
  { ...update("another Secret", { secretName: "a" }, { secretName: "b" }, SECRET), status: { binding: { name: "a" } } },
  {
    ...update("rights, and the Secret's own name said", {}, { access: [{ topics: ["a"], roles: ["Producer"] }] }),
    status: { binding: { name: "stored-kafka" } },
  },
];
