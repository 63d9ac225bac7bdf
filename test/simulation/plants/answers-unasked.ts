import { LeaderCheck as Original } from "../../../broker/replication/leader/leader-check.ts";

export class LeaderCheck extends Original {
  override wait(_options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    done(0);
  }
}
