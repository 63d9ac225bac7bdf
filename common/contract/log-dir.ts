/** The name of a broker's data folder in the Kafka protocol, whatever its path is. */
export const LOG_DIR = "data";
