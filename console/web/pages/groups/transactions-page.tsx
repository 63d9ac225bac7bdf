import { RefreshCw } from "lucide-preact";
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { OutputOf } from "../../../api/api.ts";
import { counted, durationText } from "../../../api/format.ts";
import type { HangingTransaction, Transaction } from "../../../api/groups.ts";
import { placeText } from "../../../api/lag-explanation.ts";
import { commandOn } from "../../../api/offset-reset.ts";
import { cluster } from "../../lib/cluster.ts";
import { paths } from "../../lib/paths.ts";
import { call } from "../../lib/server.ts";
import { commandFor, currentSession, whyBlocked } from "../../lib/session.ts";
import { useCall } from "../../lib/use-call.ts";
import { Button } from "../../ui/button.tsx";
import { type Column, DataTable } from "../../ui/data-table.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { Checkbox } from "../../ui/fields.tsx";
import { Facts, Page, Section } from "../../ui/page.tsx";
import { Loaded, Notice } from "../../ui/states.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { Ago, Duration, Name, Time } from "../../ui/values.tsx";
import { Digits, GroupTabs } from "./shared.tsx";

const REFRESH_MS = 2000;
const LISTED_PARTITIONS_MAX = 50;
/** The default of transaction.max.timeout.ms: a coordinator would have aborted an older transaction. */
const TIMEOUT_MAX_MS = 15 * 60_000;
const ACTIONS = { label: "Actions", hidesLabel: true, isNumeric: true, widthRem: 6 } as const;

function partitionsText({ partitions }: Transaction): string {
  const more = partitions.length - LISTED_PARTITIONS_MAX;
  const listed = partitions.slice(0, LISTED_PARTITIONS_MAX).map(placeText).join(", ");
  return more > 0 ? `${listed} and ${more} more` : listed || "None visible";
}

function openColumns(atMs: number, onAbort: (transaction: Transaction) => void): Column<Transaction>[] {
  const ageOf = ({ startMs }: Transaction): number | null => (startMs === null ? null : atMs - startMs);
  const abortButton = (row: Transaction): VNode => (
    <Button
      blocked={whyBlocked({ operation: "WRITE", resource: "transactional-id", name: row.transactionalId }, null)}
      isDisabled={row.state !== "Ongoing"}
      onClick={() => onAbort(row)}
    >
      Abort
    </Button>
  );
  return [
    {
      label: "Transactional id",
      cell: ({ transactionalId }) => <Name text={transactionalId} />,
      sortBy: ({ transactionalId }) => transactionalId,
    },
    { label: "Open for", cell: (row) => <Duration ms={ageOf(row)} />, sortBy: ageOf, isNumeric: true, widthRem: 7.5 },
    { label: "Timeout", cell: ({ timeoutMs }) => <Duration ms={timeoutMs} />, isNumeric: true, widthRem: 6.5 },
    { label: "State", cell: ({ state }) => state, sortBy: ({ state }) => state, widthRem: 8.5 },
    { label: "Partitions", cell: (row) => <Name text={partitionsText(row)} /> },
    { label: "Producer id", cell: ({ producerId }) => <Digits text={producerId} />, isNumeric: true, widthRem: 7.5 },
    {
      label: "Coordinator",
      cell: ({ coordinator }) => <a href={paths.broker(coordinator)}>Broker {coordinator}</a>,
      widthRem: 7,
    },
    { ...ACTIONS, cell: abortButton },
  ];
}

interface AbortProps<T> {
  readonly transaction: T;
  readonly onClose: () => void;
  readonly onAborted: () => void;
}

function AbortDialog({ transaction, onClose, onAborted }: AbortProps<Transaction>): VNode {
  const { transactionalId, producerId, startMs, timeoutMs } = transaction;
  const submit = async (): Promise<void> => {
    await call("transactions.abort", { transactionalId, producerId, startMs });
    showDone("Aborted the transaction");
    onAborted();
    onClose();
  };
  const facts = [
    ["Transactional id", <Name text={transactionalId} />],
    ["Started", <Time atMs={startMs} />],
    ["Partitions", partitionsText(transaction)],
  ] as const;
  return (
    <FormDialog
      title="Abort the transaction"
      submitLabel="Abort transaction"
      onSubmit={submit}
      onClose={onClose}
      command={commandOn(["transactions", "abort"], { ...currentSession(), id: transactionalId })}
      isDestructive
    >
      <Facts facts={facts} />
      <p>
        Consumers with <code>read_committed</code> skip its records and continue. Its producer is fenced and must be
        recreated.
      </p>
      <p class="muted">Otherwise its coordinator aborts it {durationText(timeoutMs)} after its start.</p>
    </FormDialog>
  );
}

function OpenTransactions(): VNode {
  const loaded = useCall("transactions.list", {}, { refreshMs: REFRESH_MS });
  const [chosen, setChosen] = useState<Transaction | null>(null);
  return (
    <>
      <Loaded from={loaded} rows={3}>
        {({ atMs, transactions }) =>
          transactions.length === 0 ? (
            <p class="card muted">
              No coordinator has an open transaction. Until one commits or aborts, it blocks the{" "}
              <code>read_committed</code> consumers of its partitions.
            </p>
          ) : (
            <DataTable
              label="Open transactions"
              columns={openColumns(atMs, setChosen)}
              rows={transactions}
              keyOf={({ transactionalId }) => transactionalId}
              initialSort={{ label: "Open for", isDescending: true }}
            />
          )
        }
      </Loaded>
      {chosen !== null && (
        <AbortDialog transaction={chosen} onClose={() => setChosen(null)} onAborted={loaded.reload} />
      )}
    </>
  );
}

function hangingColumns(onAbort: (transaction: HangingTransaction) => void): Column<HangingTransaction>[] {
  const operations = cluster.value?.operations;
  // Brokers accept either operation.
  const known = operations?.includes("CLUSTER_ACTION") === true ? null : operations;
  const blocked = whyBlocked({ operation: "ALTER", resource: "cluster" }, known);
  const abortButton = (row: HangingTransaction): VNode => (
    <Button blocked={blocked} onClick={() => onAbort(row)}>
      Abort
    </Button>
  );
  return [
    { label: "Partition", cell: (row) => <Name text={placeText(row)} href={paths.topic(row.topic)} /> },
    { label: "First offset", cell: ({ startOffset }) => <Digits text={startOffset} />, isNumeric: true, widthRem: 9 },
    { label: "Last write", cell: ({ lastWriteMs }) => <Ago atMs={lastWriteMs} />, isNumeric: true, widthRem: 10 },
    { label: "Producer id", cell: ({ producerId }) => <Digits text={producerId} />, isNumeric: true, widthRem: 8 },
    { ...ACTIONS, cell: abortButton },
  ];
}

function AbortHangingDialog({ transaction, onClose, onAborted }: AbortProps<HangingTransaction>): VNode {
  const { topic, partition, producerId, startOffset } = transaction;
  const [isAccepted, setAccepted] = useState(false);
  const isRecent = Date.now() - transaction.lastWriteMs < TIMEOUT_MAX_MS;
  const submit = async (): Promise<void> => {
    await call("transactions.abortHanging", { topic, partition, producerId, startOffset });
    showDone("Aborted the hanging transaction");
    onAborted();
    onClose();
  };
  return (
    <FormDialog
      title="Abort the hanging transaction"
      submitLabel="Abort transaction"
      onSubmit={submit}
      onClose={onClose}
      command={commandFor(["transactions", "abort", `--topic=${topic}`, `--partition=${partition}`])}
      canSubmit={isAccepted || !isRecent}
      isDestructive
    >
      <p>
        This writes an abort marker for producer {producerId} to {placeText(transaction)}. Consumers with{" "}
        <code>read_committed</code> skip that producer's records from offset {startOffset} on, and continue.
      </p>
      <Notice tone="warning">
        <p>
          Brokers hide the transactional ids that you may not describe, so a healthy transaction of another user also
          seems to hang. Aborting it in one partition would break its atomicity.
        </p>
        {isRecent && (
          <Checkbox
            label="Its last write is recent, but I may describe every transactional id"
            isChecked={isAccepted}
            onChange={setAccepted}
          />
        )}
      </Notice>
    </FormDialog>
  );
}

function SearchScope({ search }: { search: OutputOf<"transactions.findHanging"> }): VNode {
  const { atMs, hanging, searchedTopics, skippedTopics } = search;
  return (
    <p class="muted">
      {hanging.length === 0 ? "None found in" : "Searched"} {counted(searchedTopics, "topic")} at{" "}
      <Time atMs={atMs} hasDate={false} />.
      {skippedTopics > 0 && ` Skipped ${counted(skippedTopics, "topic")} without READ permission or without a leader.`}
    </p>
  );
}

/** The search asks for the producers of every partition, so it is not repeated automatically. */
function HangingTransactions(): VNode {
  const loaded = useCall("transactions.findHanging", {});
  const [chosen, setChosen] = useState<HangingTransaction | null>(null);
  const again = (
    <Button icon={RefreshCw} onClick={loaded.reload}>
      Search again
    </Button>
  );
  return (
    <Section title="Hanging transactions" actions={again}>
      <Loaded from={loaded} rows={1}>
        {(search) => (
          <>
            {search.hanging.length > 0 && (
              <>
                <Notice tone="bad">
                  <p>
                    No coordinator shows these transactions to you. If you may describe every transactional id, they
                    hang: they never time out, and block <code>read_committed</code> consumers until you abort them.
                  </p>
                </Notice>
                <DataTable
                  label="Transactions without a coordinator"
                  columns={hangingColumns(setChosen)}
                  rows={search.hanging}
                  keyOf={(row) => `${placeText(row)} ${row.producerId}`}
                />
              </>
            )}
            <SearchScope search={search} />
          </>
        )}
      </Loaded>
      {chosen !== null && (
        <AbortHangingDialog transaction={chosen} onClose={() => setChosen(null)} onAborted={loaded.reload} />
      )}
    </Section>
  );
}

export function TransactionsPage(): VNode {
  return (
    <Page title="Transactions">
      <GroupTabs current="transactions" />
      <OpenTransactions />
      <HangingTransactions />
    </Page>
  );
}
