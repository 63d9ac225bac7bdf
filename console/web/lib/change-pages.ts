/* For each change, the page that shows whether it was applied. */
import type { InputOf } from "../../api/api.ts";
import type { ChangeName } from "../../api/changes.ts";
import type { PageLink } from "../../api/problem.ts";
import { paths } from "./paths.ts";

const access = (what: string) => (): PageLink => ({ label: `Show the ${what}`, href: paths.access });
const topics = (): PageLink => ({ label: "Show the topics", href: paths.topics });
const transactions = (): PageLink => ({ label: "Show the open transactions", href: paths.transactions });
const records = ({ topic }: { topic: string }): PageLink => ({
  label: "Show the newest records",
  // An open transaction would hide the record.
  href: `${paths.topic(topic)}?uncommitted=1`,
});

function settings({ resource: { kind, name } }: InputOf<"settings.change">): PageLink {
  const brokers = name === "" ? paths.brokers : paths.broker(Number(name));
  return { label: "Show the settings", href: kind === "topic" ? paths.topic(name, "settings") : brokers };
}

const PAGES: { readonly [N in ChangeName]: (input: InputOf<N>) => PageLink } = {
  "access.addAcls": access("ACLs"),
  "access.changeQuotas": access("quotas"),
  "access.deleteUser": access("users"),
  "access.removeAcl": access("ACLs"),
  "access.setPassword": access("users"),
  "brokers.elect": () => ({ label: "Show the brokers", href: paths.brokers }),
  "groups.delete": () => ({ label: "Show the groups", href: paths.groups }),
  "groups.reset": ({ id }) => ({ label: "Show the committed offsets", href: paths.group(id) }),
  "records.produce": records,
  "records.resend": ({ to }) => records(to),
  "settings.change": settings,
  "topics.create": topics,
  "topics.delete": topics,
  "topics.grow": ({ name }) => ({ label: "Show the partitions", href: paths.topic(name, "partitions") }),
  "transactions.abort": transactions,
  "transactions.abortHanging": transactions,
};

export const isChange = (name: string): name is ChangeName => Object.hasOwn(PAGES, name);

export const pageOf = <N extends ChangeName>(name: N, input: InputOf<N>): PageLink => PAGES[name](input);
