import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { userProblem } from "#contract/matchable.ts";
import { principalOf } from "#contract/users.ts";
import { PASSWORD_LENGTH_MAX } from "../../../api/access.ts";
import { deleteUserCommand, passwordCommand } from "../../../api/admin-commands.ts";
import { counted, exact } from "../../../api/format.ts";
import type { PrincipalRow } from "../../../api/principals.ts";
import { ProblemError } from "../../../api/problem.ts";
import { call } from "../../lib/server.ts";
import { currentSession } from "../../lib/session.ts";
import { Button } from "../../ui/button.tsx";
import { CodeBlock } from "../../ui/code.tsx";
import { Dialog, FormDialog } from "../../ui/dialog.tsx";
import { Segmented, TextField } from "../../ui/fields.tsx";
import { PasswordField } from "../../ui/password-field.tsx";
import { showDone } from "../../ui/toast-store.ts";
import { useLockoutConsent, useNameConsent } from "./parts.tsx";

interface UserDialogProps {
  readonly user: string;
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

const isViewer = (user: string): boolean => principalOf(user) === currentSession().principal;

const ORIGINS = [
  ["generated", "Generate a password"],
  ["chosen", "Choose a password"],
] as const;

function GeneratedPassword(props: { user: string; password: string; onClose: () => void }): VNode {
  return (
    <Dialog title={`Password of ${props.user}`} onClose={props.onClose}>
      <p>Copy the password now. It cannot be shown again.</p>
      <CodeBlock text={props.password} what="password" />
      <div class="dialog-actions">
        <Button kind="primary" onClick={props.onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}

function passwordProblem(password: string, repeated: string): string | null {
  if (password !== repeated) return "the passwords do not match";
  const isTooLong = password.length > PASSWORD_LENGTH_MAX;
  return isTooLong ? `the password must have at most ${exact(PASSWORD_LENGTH_MAX)} characters` : null;
}

export function PasswordDialog({ isNew, onChanged, onClose, ...props }: UserDialogProps & { isNew: boolean }): VNode {
  const [user, setUser] = useState(props.user);
  const [origin, setOrigin] = useState<"generated" | "chosen">("generated");
  const [[password, setPassword], [repeated, setRepeated]] = [useState(""), useState("")];
  const [generated, setGenerated] = useState<string | null>(null);
  // The viewer's session may end before a generated password has been copied.
  const isOwn = !isNew && isViewer(user);
  const isChosen = isOwn || origin === "chosen";
  const name = useNameConsent(isNew ? [["User", user, userProblem(user)]] : []);
  const lockout = useLockoutConsent(
    isOwn ? "This is your own user. If this console uses its password, you will have to log in again." : null,
  );
  const save = async (): Promise<void> => {
    const message = isChosen ? passwordProblem(password, repeated) : null;
    if (message !== null) throw new ProblemError({ kind: "invalid", message });
    const result = await call("access.setPassword", { user, password: isChosen ? password : null, isNew });
    onChanged();
    if (result.generated !== null) return setGenerated(result.generated);
    showDone(isNew ? `Created user ${user}` : `Changed the password of ${user}`);
    onClose();
  };
  if (generated !== null) return <GeneratedPassword user={user} password={generated} onClose={onClose} />;
  return (
    <FormDialog
      title={isNew ? "Create a user" : `Change the password of ${user}`}
      submitLabel={isNew ? "Create" : "Change password"}
      command={user === "" ? null : passwordCommand({ user, isNew, isChosen }, currentSession())}
      canSubmit={name.isGiven && lockout.isGiven}
      onSubmit={save}
      onClose={onClose}
    >
      {isNew ? (
        <TextField label="Name" value={user} onChange={setUser} isRequired />
      ) : (
        <p>Clients that use the old password can no longer authenticate. A User resource undoes this change.</p>
      )}
      {name.notice}
      {!isOwn && <Segmented label="Source of the password" value={origin} options={ORIGINS} onChange={setOrigin} />}
      {isChosen && (
        <div class="field-row">
          <PasswordField label="New password" value={password} onChange={setPassword} />
          <PasswordField label="Repeat the password" value={repeated} onChange={setRepeated} />
        </div>
      )}
      {lockout.notice}
    </FormDialog>
  );
}

export function DeleteUserDialog(props: UserDialogProps & { row: PrincipalRow | undefined }): VNode {
  const { user, row, onChanged, onClose } = props;
  const [typed, setTyped] = useState("");
  const lockout = useLockoutConsent(
    isViewer(user) ? "This is your own user. You will lock yourself out: its password will no longer work." : null,
  );
  const kept = [row?.acls ? counted(row.acls, "ACL") : [], row?.quotas ? counted(row.quotas, "quota") : []].flat();
  const remove = async (): Promise<void> => {
    await call("access.deleteUser", { user });
    onChanged();
    onClose();
    showDone(`Deleted user ${user}`);
  };
  // A name with control characters cannot be typed.
  const confirmation = user.replaceAll(/\p{C}/gu, "").trim();
  return (
    <FormDialog
      title={`Delete user ${user}`}
      submitLabel="Delete user"
      isDestructive
      command={deleteUserCommand(user, currentSession())}
      canSubmit={typed.trim() === confirmation && lockout.isGiven}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        This deletes the user's password, so its clients can no longer authenticate.
        {kept.length > 0 && ` Its ${kept.join(" and ")} will stay, and apply to a new user of the same name.`}
      </p>
      <TextField label={`Type ${confirmation} to confirm`} value={typed} onChange={setTyped} />
      {lockout.notice}
    </FormDialog>
  );
}
