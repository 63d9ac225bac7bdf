import type { VNode } from "preact";
import { parameter } from "../../lib/location.ts";
import { useCall } from "../../lib/use-call.ts";
import { Facts, Page } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { PARENT, SchemaText, VersionLinks } from "./parts.tsx";

/** The schema that a record names. It may be a version of several subjects. */
export function SchemaPage({ id }: { id: string }): VNode {
  const schema = useCall("schemas.find", { id, subject: parameter("subject") ?? "" });
  return (
    <Page title={`Schema ${id}`} parent={PARENT}>
      <Loaded from={schema}>
        {(data) => (
          <>
            <Facts
              facts={[
                ["Type", data.format],
                ...(data.versions.length === 0
                  ? []
                  : [["Registered as", <VersionLinks key="versions" versions={data.versions} />] as const]),
                ["References", <VersionLinks key="references" versions={data.references} />],
              ]}
            />
            <SchemaText schema={data} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
