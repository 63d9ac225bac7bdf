import type { DescriptorProto, EnumDescriptorProto, FileDescriptorProto } from "@bufbuild/protobuf/wkt";

/** A message or an enum. Its `name` is the full name with a leading dot, as in a linked field's `typeName`. */
export type ProtobufType = { readonly name: string; readonly file: FileDescriptorProto } & (
  | { readonly kind: "message"; readonly message: DescriptorProto }
  | { readonly kind: "enum"; readonly enum: EnumDescriptorProto }
);

/**
 * A valid file with its imports. The descriptors are linked, and have the shape that protoc gives them:
 * - Every field has `label`, `type` and `jsonName`. A `typeName` is a key of `types`.
 * - A map is a repeated field of a nested message with the option `mapEntry`.
 * - A field with `proto3Optional` is the only member of a synthetic oneof.
 * - In an edition, the options' `features` replace the label `required` and the type `group`.
 */
export interface ProtobufSchema {
  readonly file: FileDescriptorProto;
  /** The types of the file and of everything that it imports, nested types included. */
  readonly types: ReadonlyMap<string, ProtobufType>;
}
