import { Clock, LogOut, Menu, Monitor, Moon, Search, Sun } from "lucide-preact";
import type { VNode } from "preact";
import { counted } from "../../api/format.ts";
import { cluster, connection } from "../lib/cluster.ts";
import { paths } from "../lib/paths.ts";
import { theme, usesUtc } from "../lib/preferences.ts";
import { currentSession, session } from "../lib/session.ts";
import { zoneName } from "../lib/time.ts";
import { Button } from "../ui/button.tsx";
import { Badge, Name } from "../ui/values.tsx";
import { loginMethod, logOut } from "./session-flow.ts";

const THEMES = {
  system: { icon: Monitor, next: "light" },
  light: { icon: Sun, next: "dark" },
  dark: { icon: Moon, next: "system" },
} as const;

/** The user and the preferences, at the foot of the navigation. */
export function UserMenu(): VNode {
  const { icon, next } = THEMES[theme.value];
  const zone = zoneName(Date.now());
  const { principal, groups } = session.value ?? currentSession();
  return (
    <div class="user-menu">
      <div class="principal">
        <Name text={principal} />
      </div>
      {groups.length > 0 && (
        <div class="principal">
          <Name text={`Member of ${counted(groups.length, "group")}`} href={paths.principal(principal)} />
        </div>
      )}
      <div class="row">
        <Button
          kind="quiet"
          icon={Clock}
          label={`Times in ${zone}: switch to ${usesUtc.value ? "local time" : "UTC"}`}
          onClick={() => (usesUtc.value = !usesUtc.value)}
        >
          {zone}
        </Button>
        <Button kind="quiet" icon={icon} label={`Theme: switch to ${next}`} onClick={() => (theme.value = next)} />
        {loginMethod.value?.kind !== "anonymous" && (
          <Button kind="quiet" icon={LogOut} label="Log out" onClick={() => void logOut()} />
        )}
      </div>
    </div>
  );
}

function Freshness(): VNode {
  const isStale = connection.value === "disconnected" || (cluster.value?.failure ?? null) !== null;
  if (isStale) return <Badge tone="warning">Not live</Badge>;
  return <span class="freshness">{connection.value === "live" ? "Live" : "Connecting"}</span>;
}

export function TopBar(props: { isMenuOpen: boolean; onMenu: () => void; onSearch: () => void }): VNode {
  const { clusterName, isReadOnly } = currentSession();
  return (
    <header class="top-bar">
      <span class="menu-button">
        <Button kind="quiet" icon={Menu} label="Menu" isPressed={props.isMenuOpen} onClick={props.onMenu} />
      </span>
      <strong class="cluster-name">
        <Name text={clusterName} />
      </strong>
      <Freshness />
      {isReadOnly && <Badge>Read-only</Badge>}
      <button type="button" class="search-button push" aria-keyshortcuts="Control+K Meta+K" onClick={props.onSearch}>
        <Search size={16} aria-hidden="true" />
        <span>Search by name</span>
        <kbd aria-hidden="true">{navigator.userAgent.includes("Mac") ? "⌘ K" : "Ctrl K"}</kbd>
      </button>
    </header>
  );
}
