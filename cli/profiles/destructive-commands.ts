import type { OptionValues } from "commander";

type Condition = (options: OptionValues) => boolean;

export interface Destructive {
  /** The options with which the command is destructive. A command with `--dry-run` never is. */
  readonly when: Condition;
  /** Whether the command asks its own question on a terminal, after a preview. */
  readonly asksItself: Condition;
}

const ALWAYS: Destructive = { when: () => true, asksItself: () => false };
const ASKS_ITSELF: Destructive = { ...ALWAYS, asksItself: () => true };
const withOption = (...keys: string[]): Destructive => ({
  ...ALWAYS,
  when: (options) => keys.some((key) => options[key] !== undefined),
});

/** The commands that can delete or overwrite data or settings, disconnect clients, or cannot be undone. */
export const DESTRUCTIVE_COMMANDS: Readonly<Record<string, Destructive>> = {
  "records copy": ASKS_ITSELF,
  "records delete": ASKS_ITSELF,
  "topics grow": ALWAYS,
  "topics delete": ALWAYS,
  "topics skip-damaged": ALWAYS,
  "topics skip-store-check": ALWAYS,
  "configs set": ASKS_ITSELF,
  "configs unset": ASKS_ITSELF,
  "groups reset": ALWAYS,
  "groups delete": ALWAYS,
  "transactions abort": ALWAYS,
  "set-aside release": ALWAYS,
  "reassign start": ALWAYS,
  "reassign cancel": ALWAYS,
  "reassign elect": withOption("unclean"),
  "brokers demote": withOption("force"),
  "users renew": ALWAYS,
  "users delete": ALWAYS,
  "acls add": withOption("deny"),
  "acls remove": ALWAYS,
  "quotas set": ALWAYS,
  "quotas remove": ALWAYS,
  "schemas compatibility": withOption("set", "unset"),
  "schemas delete": { ...ALWAYS, asksItself: (options) => options["permanent"] === true },
  "schemas reset-settings": ALWAYS,
  "schemas delete-context": ALWAYS,
  "schemas accept-loss": ASKS_ITSELF,
  "backup accept-store": ALWAYS,
  "backup unpin": ALWAYS,
  "backup remove": ALWAYS,
  "backup resume-retention": ASKS_ITSELF,
  "mirror run": ALWAYS,
  "mirror return-group": withOption("execute"),
  "mirror promote": ASKS_ITSELF,
};
