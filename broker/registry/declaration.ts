import {
  type DeclaredLevelBody,
  RegistryErrorCode,
  type RegistryFailure,
  type RegistryRequest,
  type RegistryResponse,
  type SubmittedSchema,
} from "#contract/registry.ts";
import type {
  DeclarationProblem,
  DeclarationResult,
  RegisteredVersion,
  SchemaDeclaration,
} from "#contract/schema-declaration.ts";
import { contextOf, referencedSubject } from "./subjects.ts";

/* Applies a Schema resource with the registry's ordinary requests. It deletes nothing, and can be repeated. */

type Ask = (request: RegistryRequest) => Promise<RegistryResponse>;
type Found = RegisteredVersion & { readonly deleted?: true };

/** Ends the declaration. */
class Stop extends Error {
  readonly problem: DeclarationProblem;

  constructor(kind: DeclarationProblem["kind"], message: string) {
    super(message);
    this.problem = { kind, message };
  }
}

function stopOf({ code, status, message }: RegistryFailure, place?: string): Stop {
  if (code === RegistryErrorCode.possiblyLost) {
    const remedy = "Import the lost schemas, or run `tidemark schemas accept-loss`.";
    return new Stop("loss", `The registry may have lost versions, so none is registered. ${remedy}`);
  }
  if (status >= 500) return new Stop("unavailable", message);
  const kinds: Readonly<Record<number, DeclarationProblem["kind"]>> = {
    [RegistryErrorCode.forbidden]: "denied",
    [RegistryErrorCode.incompatible]: "incompatible",
    [RegistryErrorCode.invalidSchema]: "invalid",
    [RegistryErrorCode.invalidSubject]: "invalid",
  };
  return new Stop(kinds[code] ?? "rejected", place === undefined ? message : `${place}: ${message}`);
}

const placeOf = (index: number): string => `spec.versions[${index}]`;

/** @param ask  sends a request with the declaration's permissions. */
export async function declare(declaration: SchemaDeclaration, ask: Ask): Promise<DeclarationResult> {
  const run = new Declaring(declaration, ask);
  try {
    await run.apply();
    return { ...run.known, problem: null };
  } catch (error) {
    if (!(error instanceof Stop)) throw error;
    return { ...run.known, problem: error.problem };
  }
}

class Declaring {
  readonly known: { versions?: RegisteredVersion[]; level?: DeclaredLevelBody["level"] } = {};
  readonly #declaration: SchemaDeclaration;
  readonly #schemas: readonly SubmittedSchema[];
  readonly #ask: Ask;

  constructor(declaration: SchemaDeclaration, ask: Ask) {
    const { versions, schemaType } = declaration;
    this.#declaration = declaration;
    this.#schemas = versions.map(({ schema, references = [] }) => ({ schema, references, schemaType }));
    this.#ask = ask;
  }

  async apply(): Promise<void> {
    const { subject, namespace, level } = this.#declaration;
    const { mode } = await this.#body<{ mode: string }>({ operation: "getMode", subject, defaultToGlobal: true });
    if (mode === "IMPORT") throw new Stop("import", `Subject ${subject} is in IMPORT mode.`);
    // Read before the lookups, so that a version that is added meanwhile fails the registration.
    let last = await this.#lastVersion();
    const versions: RegisteredVersion[] = [];
    if (last > 0) await this.#findRegistered(versions);
    this.known.versions = versions;
    const declared = await this.#body<DeclaredLevelBody>({ operation: "declareLevel", subject, namespace, level });
    this.known.level = declared.level;
    if (!declared.isAllowed) {
      const message =
        `spec.compatibility ${level} would weaken the level ${declared.level}, which no Schema of this namespace ` +
        "has set. Omit the field, choose a stricter level, or ask an administrator to change the level.";
      throw new Stop("weakerLevel", message);
    }
    if (versions.length < this.#schemas.length) await this.#stopAfterLoss();
    while (versions.length < this.#schemas.length) {
      const registered = await this.#register(versions.length, last);
      versions.push(registered);
      last = registered.version;
    }
  }

  /** Adds the listed versions that the subject has. They must be the first of the list, in the subject's order. */
  async #findRegistered(versions: RegisteredVersion[]): Promise<void> {
    const { subject } = this.#declaration;
    let firstMissing: { readonly index: number; readonly failure: RegistryFailure } | undefined;
    for (const [index, schema] of this.#schemas.entries()) {
      const response = await this.#ask({ operation: "lookUp", subject, schema, deleted: true });
      if (!response.ok) {
        if (response.status >= 500) throw stopOf(response);
        if (response.code === RegistryErrorCode.invalidSchema) {
          // Each invalid entry can cost seconds of the thread. A missing reference may name an earlier entry.
          const stop = await this.#explain(response, index);
          if (stop.problem.kind === "invalid") throw stop;
        }
        firstMissing ??= { index, failure: response };
        continue;
      }
      const { version, id, deleted } = response.body as Found;
      if (deleted === true) {
        const remedy = "Remove it from the list, or delete the version permanently.";
        throw new Stop("deleted", `${placeOf(index)} is version ${version}, which was deleted. ${remedy}`);
      }
      if (firstMissing !== undefined) {
        await this.#stopAfterLoss();
        const { index: missing, failure } = firstMissing;
        if (failure.code !== RegistryErrorCode.schemaNotFound) throw await this.#explain(failure, missing);
        const message =
          `${placeOf(missing)} is not registered, but ${placeOf(index)} is already version ${version}. ` +
          "Do not edit a registered version; add each new version at the end of the list.";
        throw new Stop("outOfOrder", message);
      }
      if (version <= (versions.at(-1)?.version ?? 0)) throw repeated(index, version);
      versions.push({ version, id });
    }
  }

  /** The request names the last version, so a late request cannot follow a version that was declared later. */
  async #register(index: number, last: number): Promise<RegisteredVersion> {
    const { subject } = this.#declaration;
    const schema = this.#schemas[index]!;
    const response = await this.#ask({ operation: "register", subject, schema, afterVersion: last });
    if (response.ok) {
      const { version, id } = response.body as Found;
      if (version <= (this.known.versions?.at(-1)?.version ?? 0)) throw repeated(index, version);
      // The registry skips the number of a lost version that is still referenced.
      const next = (await this.#versionsOf(subject, { deleted: true })).find((one) => one > last);
      if (version === next) return { version, id };
    } else if ((await this.#lastVersion()) === last) throw await this.#explain(response, index);
    throw new Stop("unavailable", `Subject ${subject} got another version at the same time.`);
  }

  /** After a loss, a missing version may have existed. The registry reports the loss for any unknown id, such as 0. */
  async #stopAfterLoss(): Promise<void> {
    const response = await this.#ask({ operation: "getById", id: 0 });
    if (!response.ok && response.status >= 500) throw stopOf(response);
  }

  /** The registry calls a schema invalid if a reference is missing. */
  async #explain(failure: RegistryFailure, index: number): Promise<Stop> {
    const context = contextOf(this.#declaration.subject);
    const references = failure.code === RegistryErrorCode.invalidSchema ? this.#schemas[index]!.references : [];
    for (const reference of references) {
      const subject = referencedSubject(context, reference);
      if ((await this.#versionsOf(subject, { deleted: false })).includes(reference.version)) continue;
      const missing = `version ${reference.version} of subject ${subject}`;
      return new Stop("reference", `${placeOf(index)} references ${missing}, which is not registered yet.`);
    }
    return stopOf(failure, placeOf(index));
  }

  async #lastVersion(): Promise<number> {
    return (await this.#versionsOf(this.#declaration.subject, { deleted: true })).at(-1) ?? 0;
  }

  async #versionsOf(subject: string, { deleted }: { deleted: boolean }): Promise<readonly number[]> {
    const response = await this.#ask({ operation: "listVersions", subject, deleted });
    if (response.ok) return response.body as number[];
    if (response.code === RegistryErrorCode.subjectNotFound) return [];
    throw stopOf(response);
  }

  async #body<Body>(request: RegistryRequest): Promise<Body> {
    const response = await this.#ask(request);
    if (!response.ok) throw stopOf(response);
    return response.body as Body;
  }
}

const repeated = (index: number, version: number): Stop =>
  new Stop(
    "outOfOrder",
    `${placeOf(index)} is already version ${version}, which is not newer than ${placeOf(index - 1)}. ` +
      "List each version once, oldest first.",
  );
