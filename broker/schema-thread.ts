import { serveSchemaJobs } from "#adapters/thread-schema-worker.ts";
import { runSchemaJob } from "#schemas/jobs.ts";

/* The thread in which the registry's leader parses and compares schemas. It uses neither disk nor network. */
serveSchemaJobs(runSchemaJob);
