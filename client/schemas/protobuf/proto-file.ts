/* The parts of a .proto file that decoding needs. Names are simple, and the names of types are not resolved yet. */

export interface FieldDefinition {
  readonly name: string;
  readonly number: number;
  /** A scalar type such as `int64`, or the name of a message or an enum. */
  readonly type: string;
  /** `implicit` is a field without presence: if it is absent, it has its type's default value. */
  readonly label: "implicit" | "optional" | "repeated";
  /** Identifies the field's oneof within its message. */
  readonly oneof: string | null;
}

export interface EnumDefinition {
  readonly name: string;
  readonly values: readonly (readonly [number: number, name: string])[];
}

export interface Definitions {
  /** In the order that message indexes refer to. */
  readonly messages: readonly MessageDefinition[];
  readonly enums: readonly EnumDefinition[];
}

export interface MessageDefinition extends Definitions {
  readonly name: string;
  readonly fields: readonly FieldDefinition[];
  readonly isMapEntry: boolean;
}

export interface ProtoFile extends Definitions {
  /** Empty if the file has no package. */
  readonly packageName: string;
  readonly publicImports: readonly string[];
}
