import { randomBytes } from "node:crypto";
import path from "node:path";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import { BINDING_FILES, bindingFiles } from "#contract/client-access.ts";
import { idOverlapsOf } from "#contract/default-ids.ts";
import type { ManagedUser } from "#contract/managed-user.ts";
import { managedPrincipalOf } from "#contract/users.ts";
import { groupOf, hasPassword, isGroup, secretNameOf, type User, usernameOf } from "../../operator/resources/user.ts";
import { aclsWithDefaults } from "../../operator/resources/user-acls.ts";
import { mistakesOf } from "../../operator/resources/user-mistakes.ts";
import {
  aclCountBlocker,
  managedUserOf,
  nameBlocker,
  verifiersOf,
} from "../../operator/reconcilers/user/user-requests.ts";
import { localClientAccess } from "../local/client-file.ts";
import { type ControllerAt, controllerAdmin } from "../local/controller-client.ts";
import { makeFolder, readText, removeFile, writeSecretFile } from "../local/files.ts";
import type { Applied } from "./local-topics.ts";

/** Has a folder for each user, with the files that a pod finds where the User's Secret is mounted. */
const SECRETS_FOLDER = "secrets";

export interface RunningAt {
  readonly clusterId: string;
  readonly bootstrap: string;
  /** Undefined if the schema registry is off. */
  readonly registryUrl?: string | undefined;
}

/**
 * The users that the files name. Each password is stored in its user's directory. Editing that file changes the
 * password, and deleting it generates a new one.
 */
export class LocalUsers {
  readonly #data: string;
  readonly #users: readonly User[];
  readonly #groupPrefixes: readonly string[] | null;
  /** The password that the controller was told last, by user; "" for those without. */
  readonly #told = new Map<string, string>();

  constructor(data: string, users: readonly User[], groupPrefixes: readonly string[] | null = null) {
    this.#groupPrefixes = groupPrefixes;
    this.#data = data;
    this.#users = users;
  }

  /**
   * Makes the users what the files and folders say. Never removes one.
   * @returns what was done; nothing for a user that is as it was at the last look.
   * @throws TidemarkError REFUSED naming the user, PEER_UNREACHABLE, DISK_FULL, DISK_FAILED
   */
  async apply(controller: ControllerAt, at: RunningAt): Promise<readonly Applied[]> {
    const applied: Applied[] = [];
    for (const user of this.#users) {
      const name = usernameOf(user);
      const folder = path.join(this.#data, SECRETS_FOLDER, secretNameOf(user));
      const password = hasPassword(user.spec) ? passwordIn(folder) : "";
      if (this.#told.get(name) !== password) {
        const did = await manage(controller, managedUser(user, { password, clusterId: at.clusterId }));
        const where = password === "" ? "" : `; client properties: ${path.join(folder, "client.properties")}`;
        const what = isGroup(user.spec) ? `group ${groupOf(user.spec)}` : `user ${name}`;
        applied.push({ what, did: `${did}${where}` });
        for (const warning of this.#warningsOf(user)) applied.push({ what, did: `warning: ${warning}` });
        this.#told.set(name, password);
      }
      if (password !== "") this.#writeFiles(folder, { ...at, name, password });
    }
    return applied;
  }

  /** What conditions would report on Kubernetes. */
  #warningsOf(user: User): string[] {
    const name = usernameOf(user);
    const acls = this.#users.flatMap((one) => aclsWithDefaults(one, usernameOf(one)));
    const overlaps = idOverlapsOf(managedPrincipalOf(name), acls).map(
      ({ resourceName, principal }) => `Its default transactional ids exclude ${resourceName}*, those of ${principal}.`,
    );
    // Releases up to 0.3.0 applied such a User, so its clients must keep working.
    const blocker = nameBlocker(user.spec, name) ?? aclCountBlocker(user.spec, name);
    const rejections = blocker === null ? [] : [`On Kubernetes, this User is rejected. ${blocker.message}`];
    return [...rejections, ...mistakesOf(user, name, this.#groupPrefixes), ...overlaps];
  }

  #writeFiles(folder: string, of: RunningAt & { name: string; password: string }): void {
    const { mechanism, ...access } = localClientAccess(this.#data, of.bootstrap);
    const login = mechanism === undefined ? null : { mechanism, username: of.name, password: of.password };
    const schemaRegistry =
      of.registryUrl === undefined ? undefined : { url: of.registryUrl, authorities: access.authorities };
    const files = bindingFiles({ ...access, login, schemaRegistry });
    for (const name of BINDING_FILES) {
      const [file, text] = [path.join(folder, name), files[name]];
      const present = readText(file);
      if (text === undefined && present !== null) removeFile(file);
      if (text !== undefined && present !== text) writeSecretFile(file, text, { end: "" });
    }
  }
}

function passwordIn(folder: string): string {
  const file = path.join(folder, "password");
  const held = (readText(file) ?? "").trim();
  if (held !== "") return held;
  makeFolder(folder);
  const password = randomBytes(24).toString("base64url");
  writeSecretFile(file, password);
  return password;
}

function managedUser(user: User, { password, clusterId }: { password: string; clusterId: string }): ManagedUser {
  const name = usernameOf(user);
  const verifiers = password === "" ? {} : verifiersOf({ password, saltSeed: `${clusterId} ${name}` });
  const owner = { namespace: "", name: user.metadata.name, uid: "", deletionPolicy: "Retain" } as const;
  return managedUserOf(user.spec, { name, owner, verifiers, acls: aclsWithDefaults(user, name) });
}

async function manage(controller: ControllerAt, user: ManagedUser): Promise<string> {
  const response = await controllerAdmin(controller, { kind: "manageUser", user, nowMs: Date.now() });
  if (response === null) {
    throw new TidemarkError("PEER_UNREACHABLE", "the controller does not respond; see its log");
  }
  if (response.kind === "manageUser" && response.errorCode === 0) {
    return response.isNew ? "created" : response.hasChanged ? "changed" : "unchanged";
  }
  const { errorCode, errorMessage } = "errorMessage" in response ? response : { errorCode: 0, errorMessage: null };
  const isOfTool = errorCode === kafkaErrors.DUPLICATE_RESOURCE;
  const command = shellCommand(["users", "delete"], [user.name]);
  const next = isOfTool ? ` Delete it (\`${command}\`), or choose another username.` : "";
  throw new TidemarkError("REFUSED", `user ${user.name}: ${errorMessage ?? "the controller rejected it."}${next}`);
}
