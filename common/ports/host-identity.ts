/**
 * Tells whether two processes have the same page cache for a folder: then unsynced writes of the first are not lost.
 */
export interface HostIdentity {
  /** Changes with each start of the kernel. */
  readonly bootId: string;
  /** The device number of the folder's file system. */
  readonly device: string;
  /** The number of the folder's mount; "" when the system does not tell it. */
  readonly mountId: string;
  /**
   * Changes when the file system is unmounted and mounted again, but not with a bind mount or a new container. Omitted
   * if the file system has no such id: `mountId` then takes its place, although Linux reuses mount ids.
   */
  readonly superblockId?: string;
  /** Differs between a directory and a copy of it. Omitted if unknown. */
  readonly directoryId?: string;
}
