/* Requests to the console's server. They reject with a ProblemError, or with the reason of their AbortSignal. */
import { signal } from "@preact/signals";
import {
  type CallName,
  type EventOf,
  type InputOf,
  type OutputOf,
  SESSION_HEADER,
  type StreamLine,
  type StreamName,
} from "../../api/api.ts";
import { isProblemError, type Problem, ProblemError } from "../../api/problem.ts";
import { BASE_PATH } from "./paths.ts";
import { stored } from "./storage.ts";

export const SECRET_KEY = "secret";
/** The server sends a line every 5 s. */
const SILENCE_MAX_MS = 20_000;
const DISCONNECTED: Problem = {
  kind: "disconnected",
  message: "the console's server does not respond; check that it is running",
};

/** The latest response that said that the session has ended. */
export const sessionProblem = signal<Problem | null>(null);

export const problemOf = (error: unknown): Problem =>
  isProblemError(error) ? error.problem : { kind: "internal", message: `unexpected error: ${String(error)}` };

/** @param secret  That of the request. A late response for an earlier session does not end the current one. */
function failure(problem: Problem, secret: string | null): ProblemError {
  if (problem.kind === "no-session" && secret === stored(SECRET_KEY)) sessionProblem.value = problem;
  return new ProblemError(problem);
}

/** Runs one step of a request. Any failure other than an abort means that the connection was lost. */
async function connected<T>(step: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  try {
    return await step;
  } catch {
    signal?.throwIfAborted();
    throw new ProblemError(DISCONNECTED);
  }
}

async function post(name: string, input: unknown, signal: AbortSignal | undefined): Promise<Response> {
  const secret = stored(SECRET_KEY);
  const request = fetch(`${BASE_PATH}api/${name}`, {
    method: "POST",
    headers: { "content-type": "application/json", [SESSION_HEADER]: secret ?? "" },
    body: JSON.stringify(input),
    signal: signal ?? null,
  });
  const response = await connected(request, signal);
  if (response.ok) return response;
  // A proxy's error page is not a Problem.
  const body = (await response.json().catch(() => null)) as Partial<Problem> | null;
  if (typeof body?.kind === "string" && typeof body.message === "string") throw failure(body as Problem, secret);
  throw new ProblemError({ ...DISCONNECTED, message: `HTTP ${response.status}: ${DISCONNECTED.message}` });
}

export async function call<N extends CallName>(name: N, input: InputOf<N>, signal?: AbortSignal): Promise<OutputOf<N>> {
  return (await connected((await post(name, input, signal)).json(), signal)) as OutputOf<N>;
}

/** Passes each event of a stream to `onEvent`. Resolves when the server has ended the stream. */
export async function follow<N extends StreamName>(
  name: N,
  input: InputOf<N>,
  { signal, onEvent }: { readonly signal: AbortSignal; readonly onEvent: (event: EventOf<N>) => void },
): Promise<void> {
  const secret = stored(SECRET_KEY);
  const { body } = await post(name, input, signal);
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  const cancel = (): void => void reader.cancel().catch(() => {});
  let pending = "";
  try {
    for (;;) {
      const silence = setTimeout(cancel, SILENCE_MAX_MS);
      const { value } = await connected(reader.read(), signal).finally(() => clearTimeout(silence));
      if (value === undefined) throw new ProblemError(DISCONNECTED);
      const lines = value.split("\n");
      lines[0] = pending + lines[0];
      pending = lines.pop() ?? "";
      for (const text of lines) {
        signal.throwIfAborted();
        const line = JSON.parse(text) as StreamLine<EventOf<N>>;
        if (line.problem !== undefined) throw failure(line.problem, secret);
        if (line.end === true) return;
        if (line.event !== undefined) onEvent(line.event);
      }
    }
  } finally {
    cancel();
  }
}
