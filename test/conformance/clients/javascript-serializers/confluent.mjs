/* The serializers of @confluentinc/schemaregistry. */
import { createMutableRegistry, fromJson, toJson } from "@bufbuild/protobuf";
import { fileDesc } from "@bufbuild/protobuf/codegenv2";
import { file_google_protobuf_timestamp } from "@bufbuild/protobuf/wkt";
// The package's index also loads the SDKs of three clouds, for field encryption.
import { SchemaRegistryClient } from "@confluentinc/schemaregistry/dist/schemaregistry-client.js";
import { AvroDeserializer, AvroSerializer } from "@confluentinc/schemaregistry/dist/serde/avro.js";
import { JsonDeserializer, JsonSerializer } from "@confluentinc/schemaregistry/dist/serde/json.js";
import { ProtobufDeserializer, ProtobufSerializer } from "@confluentinc/schemaregistry/dist/serde/protobuf.js";
import { HeaderSchemaIdSerializer, SerdeType } from "@confluentinc/schemaregistry/dist/serde/serde.js";
import { httpsAgent, serve, session } from "./serve.mjs";

const HEADER = "__value_schema_id";
const SERIALIZERS = { AVRO: AvroSerializer, PROTOBUF: ProtobufSerializer, JSON: JsonSerializer };
const DESERIALIZERS = { AVRO: AvroDeserializer, PROTOBUF: ProtobufDeserializer, JSON: JsonDeserializer };

// What generated code does when it is imported.
const [place, tide] = session.descriptors;
const Tide = fileDesc(tide, [file_google_protobuf_timestamp, fileDesc(place)]).messages[1];

function newClient() {
  const { url, access } = session;
  const security = access && {
    basicAuthCredentials: { credentialsSource: "USER_INFO", userInfo: `${access.username}:${access.password}` },
    createAxiosDefaults: { httpsAgent },
  };
  return new SchemaRegistryClient({ baseURLs: [url], maxRetries: 0, ...security });
}

await serve(newClient, {
  async register(client, { subject, schema }) {
    await client.register(subject, schema);
    return { version: await newClient().getVersion(subject, schema) };
  },

  async serialize(client, { topic, schema: { schemaType }, value, mode, hasIdInHeader }) {
    const serializer = new SERIALIZERS[schemaType](client, SerdeType.VALUE, {
      autoRegisterSchemas: mode === "register",
      useLatestVersion: mode === "latest",
      validate: true,
      registry: createMutableRegistry(Tide),
      schemaIdSerializer: hasIdInHeader ? HeaderSchemaIdSerializer : undefined,
    });
    const headers = {};
    const payload = await serializer.serialize(
      topic,
      schemaType === "PROTOBUF" ? fromJson(Tide, value) : value,
      headers,
    );
    return { payload: payload.toString("base64"), header: headers[HEADER]?.toString("base64") };
  },

  async deserialize(client, { topic, format, payload, header }) {
    const deserializer = new DESERIALIZERS[format](client, SerdeType.VALUE, { validate: true });
    const headers = header === undefined ? {} : { [HEADER]: Buffer.from(header, "base64") };
    const value = await deserializer.deserialize(topic, Buffer.from(payload, "base64"), headers);
    return { value: format === "PROTOBUF" ? toJson(Tide, value) : value };
  },
});
