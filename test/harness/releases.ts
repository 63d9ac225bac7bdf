/** The released commits, oldest first. A program that follows their user docs keeps working. */
export const RELEASES = ["69ca4b0f"] as const;

export const NEWEST_RELEASE: string = RELEASES.at(-1) ?? RELEASES[0];
