/* The development image's shell and tools, from Debian's packages. Like apache/kafka, it has Bash and BusyBox. */
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { type Architecture, ARCHITECTURES } from "../builders.ts";
import { downloadDebianPackages } from "../cross-files.ts";
import type { DebianPackages } from "../debian-packages.ts";
import { librariesNeededBy } from "../elf.ts";
import { linkEntry, type TarEntry } from "../tar.ts";

/** BusyBox has `nc` too, but without the `-z` of health checks. */
export const TOOL_PACKAGES = ["bash", "busybox", "netcat-openbsd", "libbsd0", "libmd0", "libtinfo6"];
const PROGRAMS = ["bash", "busybox", "nc.openbsd"];
/** Debian's copyright files refer to these texts instead of including them, and the GPL requires a copy. */
const LICENCE_TEXTS = ["usr/share/common-licenses/GPL-2", "usr/share/common-licenses/GPL-3"];
/** The production image has these libraries. */
const GLIBC = /^(?:libc|libm|libresolv|ld-linux.*)\.so/;

/** `groups` is omitted, because the entry point would run it instead of `tidemark groups`. */
const BUSYBOX_COMMANDS = `
  [ awk base64 basename cat chmod chown cmp cp cut date dd df diff dirname du echo egrep env expr false fgrep find grep
  gunzip gzip head hostname id kill ln ls mkdir mktemp mv netstat nslookup od paste pidof printf ps pwd readlink
  realpath rm rmdir sed seq sha256sum sleep sort stat tail tar tee test timeout touch tr true uname uniq vi wc wget
  which whoami xargs yes
`;

/** Downloads the packages into `directory`, and returns their files with their licences. */
export function toolFiles(architecture: Architecture, directory: string): DebianPackages {
  const { unpacked, described } = downloadDebianPackages(TOOL_PACKAGES, architecture, directory);
  const files = new Map<string, Buffer>();
  const add = (name: string): void => {
    // Debian 12 has some files outside /usr.
    const file = ["", "usr"].map((prefix) => path.join(unpacked, prefix, name)).find(existsSync);
    if (file === undefined) throw new Error(`${name} is not in ${TOOL_PACKAGES.join(", ")}: use Debian 12 or 13`);
    files.set(`usr/${name}`, readFileSync(file));
  };
  for (const program of PROGRAMS) add(`bin/${program}`);
  for (const content of files.values()) {
    const needed = librariesNeededBy(content).filter((name) => !GLIBC.test(name));
    for (const name of needed) add(`lib/${ARCHITECTURES[architecture].machine}-linux-gnu/${name}`);
  }
  const entries = [
    ...[...files].map(([at, content]): TarEntry => ({ path: at, kind: "file", mode: 0o755, content })),
    ...BUSYBOX_COMMANDS.match(/\S+/g)!.map((name) => linkEntry(`usr/bin/${name}`, "busybox")),
    // Scripts for Confluent's images use Bash's syntax with `sh`.
    linkEntry("usr/bin/sh", "bash"),
    linkEntry("usr/bin/nc", "nc.openbsd"),
    linkEntry("bin", "usr/bin"),
    ...LICENCE_TEXTS.map((at): TarEntry => ({ path: at, kind: "file", mode: 0o644, content: readFileSync(`/${at}`) })),
  ];
  return { entries: [...entries, ...described.entries], components: described.components };
}
