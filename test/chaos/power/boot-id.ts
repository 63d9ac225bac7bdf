/* Loaded with --import into a broker, which then reads the boot id of its emulated machine. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { MACHINE_VARIABLE, machineFiles } from "./machine.ts";

const { bootId } = machineFiles(process.env[MACHINE_VARIABLE]!);
const { readFile } = fs.promises;

Object.assign(fs.promises, {
  readFile: (...[file, options]: Parameters<typeof readFile>): ReturnType<typeof readFile> =>
    readFile(file === "/proc/sys/kernel/random/boot_id" ? bootId : file, options),
});
syncBuiltinESMExports();
