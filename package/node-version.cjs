// Plain JavaScript, so that even a very old Node prints one clear line.
"use strict";

/** Why this Node cannot run Tidemark; null if it can. */
exports.nodeProblem =
  Number.parseInt(process.versions.node, 10) >= 26
    ? null
    : "tidemark: Node " + process.versions.node + " is not supported; install Node 26 or later, then retry";
