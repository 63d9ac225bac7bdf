import { execFile } from "node:child_process";
import path from "node:path";
import type { Report } from "../../../cli/doctor/report.ts";
import { root } from "../../harness/root.ts";
import type { Place } from "./kube.ts";

export const TIDEMARK = path.join(root, "cli/main.ts");

/** Runs `tidemark doctor --json` on this Cluster. */
export const doctorOf =
  ({ namespace, name }: Place) =>
  <T>(kubeconfig: string, ...args: string[]): Promise<{ code: unknown; json: T }> => {
    const all = [
      TIDEMARK,
      "doctor",
      "--json",
      "--cluster",
      `${namespace}/${name}`,
      "--kubeconfig",
      kubeconfig,
      ...args,
    ];
    return new Promise((resolve, reject) => {
      execFile(process.execPath, all, { timeout: 120_000 }, (error, out, err) => {
        if (out === "") reject(new Error(`doctor ${args.join(" ")}: ${err.trim().split("\n").at(-1)}`));
        else resolve({ code: error?.code ?? 0, json: JSON.parse(out) as T });
      });
    });
  };

export const namesWith = ({ checks }: Report, wanted: string): string =>
  checks.flatMap((check) => (check.result === wanted ? check.name : [])).join(" ");
