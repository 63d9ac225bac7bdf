import type { AddressInfo, ListenOptions, Server } from "node:net";
import { TidemarkError } from "../base/errors.ts";

/**
 * Opens the server's port, and returns its number. `host` "" selects all interfaces, and port 0 a free port.
 * @param wording  the port's name if it is in use, and the message for any other failure.
 * @throws TidemarkError PORT_IN_USE, BAD_INPUT
 */
export function listen(
  server: Server,
  options: ListenOptions,
  wording: { name: string; failure(cause: NodeJS.ErrnoException): string },
): Promise<number> {
  return new Promise((resolve, reject) => {
    // Errors after the port is open concern a single connection that could not be accepted. The port stays open.
    server.on("error", (cause: NodeJS.ErrnoException) => {
      if (cause.code !== "EADDRINUSE") return reject(new TidemarkError("BAD_INPUT", wording.failure(cause), { cause }));
      const message = `${wording.name} is in use; stop its process or choose another port`;
      reject(new TidemarkError("PORT_IN_USE", message, { cause }));
    });
    server.listen(options, () => resolve((server.address() as AddressInfo).port));
  });
}
