// The HTTP paths at which brokers and the controller reach each other.

/** A broker's stream to the active controller. Both sides send messages as lines of JSON. */
export const CONTROL_PATH = "/v1/control";
/** A new controller sends a `ControllerAnnouncement` by POST. The broker names its incarnation, and dials. */
export const ANNOUNCE_PATH = "/v1/controller";
/** GET answers `{"incarnation":"…"}`. Needs no token. */
export const INCARNATION_PATH = "/v1/incarnation";
/** A follower's stream to a leader. */
export const REPLICATION_PATH = "/v1/replication";
/** A broker's stream to another one, with the Kafka protocol. It passes on requests of HTTP clients. */
export const KAFKA_PATH = "/v1/kafka";
/** Where a broker refetches damaged ranges from another replica. */
export const REPAIR_PATH = "/v1/repair";
/** A broker without a controller asks a peer by POST whether it still leads. */
export const PEER_VIEW_PATH = "/v1/peer-view";
