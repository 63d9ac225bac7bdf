export function isSupported(version: string): boolean;
export function supportedNode(): string;
