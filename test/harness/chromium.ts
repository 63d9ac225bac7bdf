import { existsSync } from "node:fs";
import path from "node:path";

export function chromiumPath(): string {
  const directories = (process.env["PATH"] ?? "").split(path.delimiter);
  const found = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"]
    .flatMap((name) => directories.map((directory) => path.join(directory, name)))
    .find((file) => existsSync(file));
  const file = process.env["CHROMIUM"] ?? found;
  if (file === undefined)
    throw new Error("Chromium is missing: run `apt-get install chromium-headless-shell`, or set CHROMIUM");
  return file;
}
