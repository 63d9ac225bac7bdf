import { expect, test } from "@jest/globals";
import { openApi } from "./openapi.ts";
import { routes } from "./routes.ts";

test("the OpenAPI document describes exactly the routes of the API", () => {
  const described = Object.entries(openApi["paths"] as Record<string, object>).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  expect(described.sort()).toEqual(routes.map(({ method, path }) => `${method} ${path}`).sort());
});

test("every schema that the document refers to is defined", () => {
  const named = [...JSON.stringify(openApi).matchAll(/"#\/components\/schemas\/(\w+)"/g)].map(([, name]) => name);
  const { schemas } = openApi["components"] as { schemas: object };
  expect(named.length).toBeGreaterThan(10);
  expect(named.filter((name) => name !== undefined && !Object.hasOwn(schemas, name))).toEqual([]);
});
