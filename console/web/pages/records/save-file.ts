/** The browser needs the address only until it has started to save the file. */
const REVOKE_MS = 60_000;

/** Saves a file. Its type keeps the browser from ever rendering the content. */
export function saveFile(name: string, parts: BlobPart[]): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), REVOKE_MS);
}
