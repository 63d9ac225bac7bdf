type Attributes = Readonly<Record<string, string | number>>;

export function tag(name: string, attributes: Attributes, content = ""): string {
  const shown = (value: string | number) => (typeof value === "number" ? Math.round(value * 10) / 10 : value);
  const written = Object.entries(attributes).map(([key, value]) => ` ${key}="${shown(value)}"`);
  return `<${name}${written.join("")}>${content}</${name}>\n`;
}
