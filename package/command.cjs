#!/usr/bin/env node
// The installed command. Plain JavaScript, so that even a very old Node prints one clear line.
"use strict";
if (Number(process.versions.node.split(".")[0]) < 20) {
  process.stderr.write(
    "tidemark: Node " + process.versions.node + " is not supported; install Node 22.22, 24.6 or later, then retry\n",
  );
  process.exitCode = 1;
} else if (require("./launcher.cjs").isSupported(process.versions.node)) {
  // Before anything else is compiled: the second start takes half the time of the first.
  require("node:module").enableCompileCache();
  void import("./cli-main.js");
} else {
  require("./launcher.cjs").relaunch(__filename);
}
