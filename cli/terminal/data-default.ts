/** The default of `--data`. The container image replaces it before the commands are defined. */
export const dataDefault: { directory: string } = { directory: "tidemark-data" };
