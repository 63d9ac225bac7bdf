#!/usr/bin/env node
// The installed command. Plain JavaScript, so that even a very old Node prints one clear line.
"use strict";
const { nodeProblem } = require("./node-version.cjs");

if (nodeProblem === null) {
  // Before anything else is compiled: the second start takes half the time of the first.
  require("node:module").enableCompileCache();
  void import("./cli-main.js");
} else {
  process.stderr.write(nodeProblem + "\n");
  process.exitCode = 1;
}
