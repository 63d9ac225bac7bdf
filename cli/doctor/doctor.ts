import type { ClientOptions } from "../client/broker-access.ts";
import { status } from "../status.ts";
import type { Output } from "../terminal/table.ts";
import { withTarget } from "./target.ts";

export interface DoctorOptions extends ClientOptions {
  readonly output: Output;
}

/** `tidemark doctor`. */
export function doctor(options: DoctorOptions): Promise<void> {
  return withTarget(options, () => status(options));
}
