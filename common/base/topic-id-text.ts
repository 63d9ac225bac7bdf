/** A topic id as Kafka prints it: its 16 bytes in URL-safe base64. `id` has 32 hexadecimal digits. */
export const topicIdText = (id: string): string => Buffer.from(id, "hex").toString("base64url");
