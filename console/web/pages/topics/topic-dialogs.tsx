import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { deleteTopicCommand, growTopicCommand } from "../../../api/admin-commands.ts";
import type { TopicState } from "../../../api/cluster-state.ts";
import { counted, exact } from "../../../api/format.ts";
import { integerIn } from "../../../api/topic-form.ts";
import { PARTITIONS_MAX } from "../../../api/topics.ts";
import { refreshCluster } from "../../lib/cluster.ts";
import { navigate } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { TextField } from "../../ui/fields.tsx";
import { Notice } from "../../ui/states.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { OwnerNotice } from "./owner-notice.tsx";

interface TopicDialogProps {
  readonly topic: TopicState;
  readonly onClose: () => void;
}

export function GrowDialog({ topic, onClose }: TopicDialogProps): VNode {
  const [{ name }, current] = [topic, topic.partitions.length];
  const [text, setText] = useState("");
  const partitions = integerIn(text, { least: current + 1, most: PARTITIONS_MAX });
  const grow = async (): Promise<void> => {
    await call("topics.grow", { name, partitions: partitions! });
    onClose();
    showDone(`Topic ${name} has ${counted(partitions!, "partition")}`);
    await refreshCluster();
  };
  return (
    <FormDialog
      title={`Add partitions to ${name}`}
      submitLabel="Add"
      command={partitions === null ? null : growTopicCommand(name, partitions, currentSession())}
      canSubmit={partitions !== null}
      onSubmit={grow}
      onClose={onClose}
    >
      <TextField
        label="Total number of partitions"
        value={text}
        onChange={setText}
        isNumeric
        hint={`Now ${exact(current)}. Enter a number from ${exact(current + 1)} to ${exact(PARTITIONS_MAX)}.`}
      />
      <Notice tone="warning">
        Keys will map to different partitions, and existing records stay where they are. Consumers may then read the
        records of a key out of order. Partitions cannot be removed again.
      </Notice>
      <OwnerNotice owner={topic.owner}>
        If it sets spec.partitions, change the number there instead, or the resource and the topic will differ.
      </OwnerNotice>
    </FormDialog>
  );
}

export function DeleteDialog({ topic, groups, onClose }: TopicDialogProps & { groups: number }): VNode {
  const { name, records, recordsPerSecond } = topic;
  const [typed, setTyped] = useState("");
  const remove = async (): Promise<void> => {
    await call("topics.delete", { name });
    navigate(paths.topics, { replaces: true });
    showDone(`Deleted topic ${name}`);
    await refreshCluster();
  };
  return (
    <FormDialog
      title={`Delete topic ${name}`}
      submitLabel="Delete topic"
      isDestructive
      command={deleteTopicCommand(name, currentSession())}
      canSubmit={typed.trim() === name}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        This deletes the topic with {records ? `about ${counted(records, "record")}` : "all its records"}, and cannot be
        undone.
        {groups > 0 && ` The committed offsets of ${counted(groups, "group")} are deleted too.`}
      </p>
      {(recordsPerSecond ?? 0) > 0 && <Notice tone="warning">Producers are writing to this topic.</Notice>}
      <OwnerNotice owner={topic.owner}>It will create the topic again, empty. Delete the resource instead.</OwnerNotice>
      <TextField label={`Type ${name} to confirm`} value={typed} onChange={setTyped} />
    </FormDialog>
  );
}
