/** The released commits, oldest first. Programs written against any of them keep working, and their data opens. */
export const RELEASES = ["14566eb", "2a462ab", "aefc575", "89f553c", "dcda1dd", "4fb9bcd", "4770da8"] as const;

export const OLDEST_RELEASE: string = RELEASES[0];
export const NEWEST_RELEASE: string = RELEASES.at(-1) ?? OLDEST_RELEASE;
