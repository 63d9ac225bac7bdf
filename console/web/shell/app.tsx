import "./shell.css";
import type { VNode } from "preact";
import { session } from "../lib/session.ts";
import { LoginPage } from "./login-page.tsx";
import { loginMethod, loginProblem } from "./session-flow.ts";
import { Shell } from "./shell.tsx";

export function App(): VNode | null {
  if (session.value !== null) return <Shell key={session.value.principal} />;
  return loginMethod.value === null && loginProblem.value === null ? null : <LoginPage />;
}
