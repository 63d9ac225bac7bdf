export type NoInput = Record<string, never>;
