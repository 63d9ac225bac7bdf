/** The steps in which Tidemark intentionally differs from Kafka, and why. */
export const differences: Readonly<Record<string, string>> = {
  "contents: other headers":
    "Tidemark copies the record's headers, which can have its schema id; Kafka copies only the key and the value.",
  "small: other headers":
    "Tidemark names the parts of a record that were too large to copy, and the reason; Kafka omits them silently.",
  "small: has a topic id": "Tidemark adds the id of the source topic to every dead letter; Kafka gives only its name.",
  "missing: count": "Tidemark waits for a missing dead-letter topic; Kafka archives the records without dead letters.",
  "set errors.deadletterqueue.auto.create.topics.enable=maybe":
    "Tidemark returns INVALID_CONFIG for every invalid value of a broker config; Kafka returns INVALID_REQUEST.",
};
