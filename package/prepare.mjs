// Builds the package: npm runs this before it packs, and in its clone of a git URL. Plain JavaScript, so that an old
// Node prints one clear line.
import { nodeProblem } from "./node-version.cjs";

if (nodeProblem !== null) {
  process.stderr.write(`${nodeProblem}\n`);
  process.exitCode = 1;
} else if (process.env.npm_command !== "ci" && process.env.npm_command !== "exec") {
  // In a checkout TypeScript runs as it is: `make setup` (npm ci) and npx (npm exec) have nothing to build.
  await import("./build.ts");
}
