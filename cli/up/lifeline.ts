/*
 * Loaded into each process of a temporary cluster before its program (`node --import`). Its standard input is a pipe
 * that the supervisor holds and never writes to. The pipe ends when the supervisor does, even by SIGKILL.
 */
import { isMainThread } from "node:worker_threads";

// Worker threads load this file too, and their own standard input is closed from the start.
if (isMainThread) {
  process.stdin.once("close", () => process.kill(process.pid, "SIGKILL"));
  process.stdin.on("error", () => {}).resume();
}
