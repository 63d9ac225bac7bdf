import type { VNode } from "preact";
import { useErrorBoundary } from "preact/hooks";
import { hasSchemas } from "../lib/cluster.ts";
import { paths, segmentsOf } from "../lib/paths.ts";
import { problemOf } from "../lib/server.ts";
import { AccessPage } from "../pages/access/access-page.tsx";
import { BrokerPage } from "../pages/brokers/broker-page.tsx";
import { BrokersPage } from "../pages/brokers/brokers-page.tsx";
import { GroupPage } from "../pages/groups/group-page.tsx";
import { GroupsPage } from "../pages/groups/groups-page.tsx";
import { TransactionsPage } from "../pages/groups/transactions-page.tsx";
import { OverviewPage } from "../pages/overview/overview-page.tsx";
import { SchemaPage } from "../pages/schemas/schema-page.tsx";
import { SubjectPage } from "../pages/schemas/subject-page.tsx";
import { SubjectsPage } from "../pages/schemas/subjects-page.tsx";
import { TopicPage } from "../pages/topics/topic-page.tsx";
import { TopicsPage } from "../pages/topics/topics-page.tsx";
import { Button } from "../ui/button.tsx";
import { Page } from "../ui/page.tsx";
import { Empty, Loading, ProblemNotice } from "../ui/states.tsx";

/** A page that exists only while the built-in schema registry is on. */
function registryPage(page: VNode): VNode | null {
  if (hasSchemas.value !== null) return hasSchemas.value ? page : null;
  return (
    <Page title="Schemas">
      <Loading />
    </Page>
  );
}

function pageAt([section, name, tab, ...rest]: readonly string[]): VNode | null {
  if (section === undefined) return <OverviewPage />;
  if (name === undefined) {
    if (section === "topics") return <TopicsPage />;
    if (section === "schemas") return registryPage(<SubjectsPage />);
    if (section === "groups") return <GroupsPage />;
    if (section === "transactions") return <TransactionsPage />;
    if (section === "brokers") return <BrokersPage />;
    return section === "access" ? <AccessPage /> : null;
  }
  if (section === "topics" && rest.length === 0) {
    return <TopicPage key={name} name={name} {...(tab === undefined ? {} : { tab })} />;
  }
  if (tab !== undefined) return null;
  if (section === "schemas") return registryPage(<SubjectPage name={name} />);
  if (section === "schema-ids") return registryPage(<SchemaPage id={name} />);
  if (section === "groups") return <GroupPage key={name} id={name} />;
  return section === "brokers" ? <BrokerPage key={name} id={name} /> : null;
}

/** A bug in one page leaves the navigation usable. */
export function CurrentPage({ pathname }: { pathname: string }): VNode {
  const [error, retry] = useErrorBoundary((thrown) => reportError(thrown));
  if (error !== undefined) {
    return (
      <Page title="This page failed">
        <ProblemNotice problem={problemOf(error)} onRetry={retry} />
      </Page>
    );
  }
  const segments = segmentsOf(pathname);
  return (
    (segments && pageAt(segments)) ?? (
      <Page title="Page not found">
        <Empty title="The console has no page at this address">
          <Button href={paths.overview}>Go to the overview</Button>
        </Empty>
      </Page>
    )
  );
}
