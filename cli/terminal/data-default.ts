export const DATA_DEFAULT = "tidemark-data";

/** The default of `--data`. The image replaces it with its entry point's directory before the commands are defined. */
export const dataDefault: { directory: string; isContainer: boolean } = { directory: DATA_DEFAULT, isContainer: false };
