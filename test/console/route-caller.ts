import { silent } from "#base/logging.ts";
import type { BrokerAccess } from "../../client/access.ts";
import type { CallName, EventOf, InputOf, OutputOf, StreamName } from "../../console/api/api.ts";
import type { ConsoleOptions } from "../../console/server/options.ts";
import type { Route, Viewer } from "../../console/server/route.ts";
import { ClosableScope } from "../../console/server/scope.ts";

/** Calls routes without HTTP, so that a test can act between two events of a stream. */
export class RouteCaller {
  readonly #routes: readonly Route[];
  readonly #scopes = [new ClosableScope(silent), new ClosableScope(silent)] as const;
  readonly #viewer: Viewer;

  constructor(routes: readonly Route[], access: BrokerAccess, registry: ConsoleOptions["registry"] = null) {
    this.#routes = routes;
    const console = Object.assign(this.#scopes[1], { options: { registry, commandOptions: [] } });
    this.#viewer = Object.assign(this.#scopes[0], { console, access, principal: "User:test" }) as unknown as Viewer;
  }

  async call<N extends CallName>(name: N, input: InputOf<N>): Promise<OutputOf<N>> {
    return (await this.#handle(name, input, async () => {})) as OutputOf<N>;
  }

  /** Returns all events. The stream waits for `onEvent`, and is closed if that returns "close". */
  async stream<N extends StreamName>(
    name: N,
    input: InputOf<N>,
    onEvent: (event: EventOf<N>, index: number) => unknown = () => {},
  ): Promise<EventOf<N>[]> {
    const events: EventOf<N>[] = [];
    const closed = new Error("closed by the test");
    await this.#handle(name, input, async (event) => {
      if ((await onEvent(event as EventOf<N>, events.push(event as EventOf<N>) - 1)) === "close") throw closed;
    }).catch((error: unknown) => (error === closed ? null : Promise.reject(error)));
    return events;
  }

  close(): void {
    for (const scope of this.#scopes) scope.close();
  }

  async #handle(name: string, input: unknown, send: (event: unknown) => Promise<void>): Promise<unknown> {
    const route = this.#routes.find((one) => one.name === name);
    if (route?.accepts(input) !== true) throw new Error(`${name} does not accept its input`);
    const controller = new AbortController();
    try {
      return await route.handle(input as never, { viewer: this.#viewer, signal: controller.signal, send });
    } finally {
      controller.abort();
    }
  }
}
