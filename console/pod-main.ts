import { runPod } from "./pod/pod-process.ts";

await runPod(process.env);
