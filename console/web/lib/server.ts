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
import { CHANGE_HEADER, type ChangeName, type ChangeOutcome, unknownOutcome } from "../../api/changes.ts";
import { isProblemError, type Problem, ProblemError } from "../../api/problem.ts";
import { isChange, pageOf } from "./change-pages.ts";
import { BASE_PATH } from "./paths.ts";
import { stored } from "./storage.ts";

export const SECRET_KEY = "secret";
/** The server sends a line every 5 s. */
const SILENCE_MAX_MS = 20_000;
/** A dialog cannot be closed while it waits for the response to a change. */
const CHANGE_WAIT_MS = 60_000;
const DISCONNECTED: Problem = {
  kind: "disconnected",
  message: "the console's server does not respond; check that it is running",
};

/** The latest response that said that the session has ended. */
export const sessionProblem = signal<Problem | null>(null);

interface LostChange {
  readonly problem: Problem;
  /** Asks the server for the outcome. The `call` then settles as if its response had arrived. */
  readonly check: () => void;
  /** Rejects the `call` with `problem`. */
  readonly abandon: () => void;
}

/** The change whose response was lost. Its `call` is pending until the user decides. FormDialog shows it. */
export const lostChange = signal<LostChange | null>(null);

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

interface RequestOptions {
  readonly signal: AbortSignal | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

async function post(name: string, input: unknown, { signal, headers }: RequestOptions): Promise<Response> {
  const secret = stored(SECRET_KEY);
  const request = fetch(`${BASE_PATH}api/${name}`, {
    method: "POST",
    headers: { "content-type": "application/json", [SESSION_HEADER]: secret ?? "", ...headers },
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

const outputOf = async (name: string, input: unknown, options: RequestOptions): Promise<unknown> =>
  connected((await post(name, input, options)).json(), options.signal);

/** Resolves to whether the user wants to check the outcome. */
function offerCheck(problem: Problem): Promise<boolean> {
  lostChange.peek()?.abandon();
  return new Promise((resolve) => {
    const decide = (isChecked: boolean): void => {
      lostChange.value = null;
      resolve(isChecked);
    };
    lostChange.value = { problem, check: () => decide(true), abandon: () => decide(false) };
  });
}

const lossText = (error: unknown): string =>
  isProblemError(error) ? error.problem.message : "the console's server has not responded in time";

/** Sends a change once. If the response is lost, only the server can tell what has happened. */
async function change<N extends ChangeName>(name: N, input: InputOf<N>): Promise<unknown> {
  // randomUUID exists only on HTTPS and on localhost.
  const id = crypto.getRandomValues(new Uint32Array(4)).join("-");
  const located = (problem: Problem): Problem =>
    problem.kind === "unknown-outcome" ? { ...problem, page: pageOf(name, input) } : problem;
  let loss: string;
  try {
    return await outputOf(name, input, {
      signal: AbortSignal.timeout(CHANGE_WAIT_MS),
      headers: { [CHANGE_HEADER]: id },
    });
  } catch (error) {
    if (isProblemError(error) && error.problem.kind !== "disconnected") throw new ProblemError(located(error.problem));
    loss = lossText(error);
  }
  let problem = located(unknownOutcome(loss));
  while (await offerCheck(problem)) {
    let outcome: ChangeOutcome | null;
    try {
      outcome = await call("changes.outcome", { id }, AbortSignal.timeout(CHANGE_WAIT_MS));
    } catch (error) {
      problem = located(unknownOutcome(`the check failed too (${lossText(error)})`));
      continue;
    }
    if (outcome !== null && "output" in outcome) return outcome.output;
    const message = "nothing was changed: the request did not reach the console's server; retry";
    throw new ProblemError(located(outcome?.problem ?? { kind: "disconnected", message }));
  }
  throw new ProblemError(problem);
}

/** A change cannot be aborted, and has to be called by the `onSubmit` of a FormDialog. */
export async function call<N extends CallName>(name: N, input: InputOf<N>, signal?: AbortSignal): Promise<OutputOf<N>> {
  const output = isChange(name)
    ? change<ChangeName>(name, input as InputOf<ChangeName>)
    : outputOf(name, input, { signal });
  return (await output) as OutputOf<N>;
}

/** Passes each event of a stream to `onEvent`. Resolves when the server has ended the stream. */
export async function follow<N extends StreamName>(
  name: N,
  input: InputOf<N>,
  { signal, onEvent }: { readonly signal: AbortSignal; readonly onEvent: (event: EventOf<N>) => void },
): Promise<void> {
  const secret = stored(SECRET_KEY);
  const { body } = await post(name, input, { signal });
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
