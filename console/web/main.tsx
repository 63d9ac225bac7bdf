import "./ui/tokens.css";
import "./ui/base.css";
import { render } from "preact";
import { startNavigation } from "./lib/location.ts";
import { applyPreferences } from "./lib/preferences.ts";
import { App } from "./shell/app.tsx";
import { startSession } from "./shell/session-flow.ts";
import { startInputGuard } from "./ui/input-guard.ts";

applyPreferences();
startSession();
startNavigation();
startInputGuard();
render(<App />, document.getElementById("app")!);
