/* `make workflows-check`: runs actionlint on .github/workflows/. */
import path from "node:path";
import { print, run, runTarget } from "../../tools/image/commands.ts";
import { installFromConda } from "../harness/kubernetes/from-conda.ts";
import { root } from "../harness/root.ts";

await runTarget("workflows", async () => {
  const directory = path.join(root, ".cache", "actionlint");
  if (!(await installFromConda(directory, print, ["actionlint=1.7.12"]))) {
    throw new Error("cannot install actionlint from conda-forge; check that micromamba is installed");
  }
  run(path.join(directory, "bin", "actionlint"), ["-no-color"], { cwd: root, stdio: "inherit" });
  print("workflows: clean");
});
