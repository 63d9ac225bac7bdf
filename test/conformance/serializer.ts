import type { Access } from "../harness/clients/access.ts";
import { type Command, Program } from "../harness/program.ts";

/** Only ends a driver that hangs. */
const LIMIT_MS = 240_000;

export type Format = "AVRO" | "PROTOBUF" | "JSON";

export interface Schema {
  readonly schemaType: Format;
  readonly schema: string;
  readonly references: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

/** A record's value, and its header `__value_schema_id`, in base64. */
export interface Serialized {
  readonly payload: string;
  readonly header?: string;
}

/** The only argument of a serializer's driver, as JSON. */
export interface Session {
  readonly url: string;
  readonly access?: Access;
  /** The FileDescriptorProtos of place.proto and tide.proto in base64, as generated code embeds them. */
  readonly descriptors: readonly string[];
}

/**
 * The driver reads one task per line, and prints one line of JSON for each. It uses a new registry client without
 * retries for every task, so that neither a cache nor a retry hides an error. An error ends the driver.
 */
interface Tasks {
  /** Registers a schema with the library's REST client. */
  readonly register: [{ readonly subject: string; readonly schema: Schema }, { readonly version: number }];
  readonly serialize: [
    {
      readonly topic: string;
      /** Libraries that derive the schema from the value or from generated code use only its type. */
      readonly schema: Schema;
      readonly value: object;
      /** The serializer registers its schema, looks it up, or uses the subject's latest version. */
      readonly mode: "register" | "lookup" | "latest";
      readonly hasIdInHeader: boolean;
    },
    Serialized,
  ];
  readonly deserialize: [Serialized & { readonly topic: string; readonly format: Format }, { readonly value: unknown }];
}

/** A running driver of a library that serializes records with a schema registry. */
export class Serializer {
  readonly name: string;
  readonly #program: Program;
  #tasks = 0;

  constructor({ name, command }: { readonly name: string; readonly command: Command }, session: Session) {
    this.name = name;
    this.#program = new Program(command, [JSON.stringify(session)], LIMIT_MS);
  }

  async run<V extends keyof Tasks>(verb: V, task: Tasks[V][0]): Promise<Tasks[V][1]> {
    const index = this.#tasks++;
    const lines = (): string[] => this.#program.out.split("\n").slice(0, -1);
    this.#program.write(`${JSON.stringify({ verb, ...task })}\n`);
    await this.#program.until(`${this.name} could ${verb}`, () => lines().length > index);
    return JSON.parse(lines()[index]!) as Tasks[V][1];
  }
}
