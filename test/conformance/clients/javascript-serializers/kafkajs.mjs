/* @kafkajs/confluent-schema-registry. */
import { SchemaRegistry } from "@kafkajs/confluent-schema-registry";
import Ajv2020 from "ajv/dist/2020.js";
import draft7 from "ajv/dist/refs/json-schema-draft-07.json" with { type: "json" };
import { httpsAgent, serve, session } from "./serve.mjs";

function newClient() {
  const { url, access } = session;
  const security = access && { auth: { username: access.username, password: access.password }, agent: httpsAgent };
  // The default validator lacks draft 2020-12, in which confluent-kafka-go derives its schemas.
  const ajvInstance = new Ajv2020().addMetaSchema(draft7);
  return new SchemaRegistry({ host: url, retry: { retries: 0 }, ...security }, { JSON: { ajvInstance } });
}

await serve(newClient, {
  async register(client, { subject, schema: { schemaType, schema, references } }) {
    await client.register({ type: schemaType, schema, references }, { subject });
    const found = await client.api.Subject.registered({ subject, body: { schemaType, schema, references } });
    return { version: found.data().version };
  },

  async serialize(client, { topic, value }) {
    const payload = await client.encode(await client.getLatestSchemaId(`${topic}-value`), value);
    return { payload: payload.toString("base64") };
  },

  async deserialize(client, { payload }) {
    return { value: await client.decode(Buffer.from(payload, "base64")) };
  },
});
