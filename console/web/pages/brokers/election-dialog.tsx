import type { VNode } from "preact";
import { counted } from "../../../api/format.ts";
import { ProblemError } from "../../../api/problem.ts";
import { refreshCluster } from "../../lib/cluster.ts";
import { call } from "../../lib/server.ts";
import { commandFor } from "../../lib/session.ts";
import { FormDialog } from "../../ui/dialog.tsx";
import { showDone } from "../../ui/toast-store.ts";

export function ElectionDialog({ electable, onClose }: { electable: number; onClose: () => void }): VNode {
  const elect = async (): Promise<void> => {
    const { elected, failed, reason } = await call("brokers.elect", {});
    await refreshCluster();
    const done = `Elected the preferred leader of ${counted(elected, "partition")}`;
    if (failed > 0) {
      const message = `${done}; the election failed for ${counted(failed, "partition")}: ${reason}`;
      throw new ProblemError({ kind: "unavailable", message });
    }
    showDone(elected === 0 ? "Every partition is led by its preferred leader" : done);
    onClose();
  };
  return (
    <FormDialog
      title="Elect preferred leaders"
      submitLabel="Elect leaders"
      command={commandFor(["reassign", "elect"])}
      onSubmit={elect}
      onClose={onClose}
    >
      <p>
        {electable === 0
          ? "No partition that you may describe would change its leader."
          : `${counted(electable, "partition")} will change to the preferred leader, which is the first replica.`}
      </p>
      <p class="muted">
        The election covers every topic of the cluster. No data is copied, and clients find the new leaders
        automatically.
      </p>
    </FormDialog>
  );
}
