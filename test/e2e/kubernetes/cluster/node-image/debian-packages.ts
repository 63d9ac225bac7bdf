/* The Debian packages of a node. They are unpacked without their dependencies, so the libraries are listed too. */

const PROGRAMS = `base-files bash busybox catatonit containerd containernetworking-plugins coreutils dash findutils grep
  hostname iproute2 iptables mount netbase procps runc sed systemd tar util-linux`;

const LIBRARIES = `libacl1 libapparmor1 libattr1 libaudit1 libblkid1 libbpf1 libbsd0 libc6 libcap-ng0 libcap2 libcrypt1
  libelf1 libgcc-s1 libgcrypt20 libgmp10 libgpg-error0 libip4tc2 libkmod2 liblz4-1 liblzma5 libmd0 libmnl0 libmount1
  libnftnl11 libpam0g libpcre2-8-0 libproc2-0 libseccomp2 libselinux1 libsmartcols1 libssl3 libsystemd-shared
  libsystemd0 libtinfo6 libudev1 libuuid1 libxtables12 libzstd1 zlib1g`;

/** Debian 12's systemd still supports cgroup v1, but its etcd lacks the endpoints that kubeadm's probes use. */
export const DEBIAN_PACKAGES: readonly string[] = [
  ...`${PROGRAMS} ${LIBRARIES}`.split(/\s+/).map((name) => `${name}/bookworm`),
  "etcd-server/trixie",
];
