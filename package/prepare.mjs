// Builds the package: npm runs this before it packs, and in its clone of a git URL. Plain JavaScript, for Node 20.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import pinned from "./pinned-node.cjs";

// In a checkout TypeScript runs as it is: `make setup` (npm ci) and npx (npm exec) have nothing to build.
if (process.env.npm_command !== "ci" && process.env.npm_command !== "exec") {
  try {
    const build = fileURLToPath(new URL("build.ts", import.meta.url));
    process.exitCode = spawnSync(pinned.supportedNode(), [build], { stdio: "inherit" }).status ?? 1;
  } catch (error) {
    process.stderr.write(`${error.message}\n`);
    process.exitCode = 1;
  }
}
