/** The released commits, oldest first. A program that follows their user docs keeps working. */
export const RELEASES = ["69ca4b0f"] as const;

export const NEWEST_RELEASE: string = RELEASES.at(-1) ?? RELEASES[0];

/** Version 0.5.0. Its running processes are declined, and its data opens. */
export const UNSUPPORTED_RELEASE = "4fb9bcd";
