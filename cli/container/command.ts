/* `tidemark` in the image. */
await import("../main.ts");
