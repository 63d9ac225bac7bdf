/** A view of an object in which some properties differ. Its methods run on the object, which has the private fields. */
export function withOverride<Target extends object>(target: Target, override: Record<string, unknown>): Target {
  return new Proxy(target, {
    get(_, key) {
      if (Object.hasOwn(override, key)) return Reflect.get(override, key);
      const value: unknown = Reflect.get(target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
