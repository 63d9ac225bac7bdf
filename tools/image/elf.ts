/* Reads 64-bit little-endian ELF files (elf(5)) of any architecture, which `ldd` and the host's `strip` cannot. */

const SECTION_HEADER_BYTES = 64;
const DYNAMIC_ENTRY_BYTES = 16;
const SHT_NOBITS = 8;
const SHF_ALLOC = 2;
const DT_NEEDED = 1;
/** Offsets of fields in the file header and in a section header. */
const FILE = { sectionTable: 0x28, sectionCount: 0x3c, namesIndex: 0x3e } as const;
const SECTION = { name: 0, type: 4, flags: 8, offset: 24, size: 32 } as const;

interface Section {
  readonly name: string;
  readonly header: Buffer;
  readonly content: Buffer;
  /** The file offset after the section; 0 for a section that is not loaded from the file. */
  readonly loadedEnd: number;
}

const uint64 = (bytes: Buffer, at: number): number => Number(bytes.readBigUInt64LE(at));
const stringAt = (bytes: Buffer, at: number): string => bytes.toString("utf8", at, bytes.indexOf(0, at));

function sectionsOf(file: Buffer): Section[] {
  if (file.toString("latin1", 0, 6) !== "\x7fELF\x02\x01") throw new Error("not a 64-bit little-endian ELF file");
  const headerAt = (index: number): Buffer =>
    file.subarray(uint64(file, FILE.sectionTable) + index * SECTION_HEADER_BYTES).subarray(0, SECTION_HEADER_BYTES);
  const names = uint64(headerAt(file.readUInt16LE(FILE.namesIndex)), SECTION.offset);
  return Array.from({ length: file.readUInt16LE(FILE.sectionCount) }, (_, index) => {
    const header = headerAt(index);
    const start = uint64(header, SECTION.offset);
    const end = start + (header.readUInt32LE(SECTION.type) === SHT_NOBITS ? 0 : uint64(header, SECTION.size));
    const name = stringAt(file, names + header.readUInt32LE(SECTION.name));
    const isLoaded = (header.readUInt32LE(SECTION.flags) & SHF_ALLOC) !== 0;
    return { name, header, content: file.subarray(start, end), loadedEnd: isLoaded ? end : 0 };
  });
}

const sectionNamed = (file: Buffer, name: string): Buffer =>
  sectionsOf(file).find((section) => section.name === name)?.content ?? Buffer.alloc(0);

/** The path at which the kernel opens the dynamic loader of `program`. */
export const loaderOf = (program: Buffer): string => stringAt(sectionNamed(program, ".interp"), 0);

/** The names of the shared libraries that `file` is directly linked with. */
export function librariesNeededBy(file: Buffer): string[] {
  const entries = sectionNamed(file, ".dynamic");
  const strings = sectionNamed(file, ".dynstr");
  const names: string[] = [];
  for (let at = 0; at < entries.length; at += DYNAMIC_ENTRY_BYTES) {
    if (uint64(entries, at) === DT_NEEDED) names.push(stringAt(strings, uint64(entries, at + 8)));
  }
  return names;
}

/** Removes the sections after the last loaded one: symbols and debug information, a quarter of Node. */
export function stripped(program: Buffer): Buffer {
  const sections = sectionsOf(program);
  const namesIndex = program.readUInt16LE(FILE.namesIndex);
  const names = sections[namesIndex];
  const kept = sections.slice(0, sections.findLastIndex(({ loadedEnd }) => loadedEnd > 0) + 1);
  // A tool such as patchelf has moved loaded sections to the end.
  if (names === undefined || namesIndex < kept.length) return program;
  const end = Math.max(...kept.map(({ loadedEnd }) => loadedEnd));
  const padding = Buffer.alloc(8 - ((end + names.content.length) % 8));
  const table = Buffer.concat([...kept, names].map(({ header }) => header));
  table.writeBigUInt64LE(BigInt(end), kept.length * SECTION_HEADER_BYTES + SECTION.offset);
  const result = Buffer.concat([program.subarray(0, end), names.content, padding, table]);
  result.writeBigUInt64LE(BigInt(result.length - table.length), FILE.sectionTable);
  result.writeUInt16LE(kept.length + 1, FILE.sectionCount);
  result.writeUInt16LE(kept.length, FILE.namesIndex);
  return result;
}
