import { RegistryErrorCode, type RegistryFailure, registryFailure } from "#contract/registry.ts";

/** Ends the execution of a request. `execute` turns it into the response. */
export class Rejection extends Error {
  readonly failure: RegistryFailure;

  constructor(failure: RegistryFailure) {
    super(failure.message);
    this.failure = failure;
  }
}

export function reject(code: keyof typeof RegistryErrorCode, message: string): never {
  throw new Rejection(registryFailure(RegistryErrorCode[code], message));
}

export const rejectSubject = (subject: string): never => reject("subjectNotFound", `Subject '${subject}' not found.`);

export const rejectVersion = (version: number | string): never =>
  reject("versionNotFound", `Version ${version} not found.`);

export const rejectLost = (what: string): never =>
  reject(
    "possiblyLost",
    `${what} not found, but the registry's topic may have lost records; ` +
      "import it if it existed, or run `tidemark schemas accept-loss`.",
  );
