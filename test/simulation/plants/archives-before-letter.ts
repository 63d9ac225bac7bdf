import { writeLetters as original } from "../../../broker/dead-letters/write-letters.ts";
import { withOverride } from "./with-override.ts";

export const writeLetters: typeof original = (broker, source, options) => {
  const { awaitingLetters } = source;
  source.archive(awaitingLetters);
  return original(broker, withOverride(source, { awaitingLetters }), options);
};
