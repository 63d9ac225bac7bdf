/*
 * The modes of new files and directories, which the umask restricts further. Other users get no access, because the
 * files contain records regardless of ACLs. The group keeps its access, which a pod's `fsGroup` and OpenShift's
 * arbitrary user ids rely on.
 */

export const FILE_MODE = 0o640;
export const DIRECTORY_MODE = 0o770;
