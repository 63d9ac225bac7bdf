/** In UTC and with milliseconds, so that `instantMs` reads the same time back. */
// oxlint-disable-next-line no-restricted-globals -- This formats a given time, and reads no clock.
export const instantText = (timeMs: number): string => new Date(timeMs).toISOString();
