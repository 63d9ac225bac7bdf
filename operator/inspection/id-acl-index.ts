import { type AclRow, aclKey, EVERY_NAME } from "#contract/acls.ts";
import { isIdAcl } from "#contract/default-ids.ts";
import type { SecurityRows } from "#contract/security.ts";

/** The ACLs on transactional ids, sorted by name, so that reconciling one User does not scan those of all others. */
export class IdAclIndex {
  readonly #sorted: AclRow[];

  constructor(acls: Iterable<AclRow>) {
    this.#sorted = [...acls]
      .filter(isIdAcl)
      .sort((a, b) => (a.resourceName < b.resourceName ? -1 : Number(a.resourceName > b.resourceName)));
  }

  /** @param rows  of one commit. */
  update({ acls, removedAcls = [] }: SecurityRows): void {
    for (const acl of [...removedAcls, ...acls].filter(isIdAcl)) {
      const key = aclKey(acl);
      const offset = this.#named(acl.resourceName).findIndex((one) => aclKey(one) === key);
      if (offset >= 0) this.#sorted.splice(this.#firstFrom(acl.resourceName) + offset, 1);
    }
    for (const acl of acls.filter(isIdAcl)) this.#sorted.splice(this.#firstFrom(acl.resourceName), 0, acl);
  }

  /** Every ACL that can match an id with this prefix, and possibly a few more. */
  near(prefix: string): AclRow[] {
    const shorter = Array.from({ length: prefix.length }, (_, length) => prefix.slice(0, length));
    const outer = [...new Set([EVERY_NAME, ...shorter])].filter((name) => name !== prefix);
    return [
      ...outer.flatMap((name) => this.#named(name)),
      ...this.#takeFrom(prefix, (name) => name.startsWith(prefix)),
    ];
  }

  #named(wanted: string): AclRow[] {
    return this.#takeFrom(wanted, (name) => name === wanted);
  }

  #takeFrom(first: string, matches: (name: string) => boolean): AclRow[] {
    const start = this.#firstFrom(first);
    let end = start;
    while (end < this.#sorted.length && matches(this.#sorted[end]!.resourceName)) end++;
    return this.#sorted.slice(start, end);
  }

  /** Position of the first ACL whose name does not sort before this one. */
  #firstFrom(name: string): number {
    let [low, high] = [0, this.#sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#sorted[middle]!.resourceName < name) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
