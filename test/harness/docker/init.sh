#!/bin/sh
# The first process in an engine's new namespaces. It hides what the engine could change on the machine, and then runs
# its arguments.
set -eu

# A new sysfs shows this namespace's network devices. Each cgroup hierarchy that is mounted again has the engine's
# cgroup as its root.
hierarchies=$(grep -E '^[^ ]+ /sys/fs/cgroup[^ ]* cgroup2? ' /proc/self/mounts)
links=$(find /sys/fs/cgroup -maxdepth 1 -type l -printf '%l %p\n')
umount --recursive /sys
mount -t sysfs sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
echo "$hierarchies" | while read -r _ directory type options _; do
  mkdir -p "$directory"
  mount -t "$type" -o "$options" "$type" "$directory"
done
[ -z "$links" ] || echo "$links" | xargs -L 1 ln -s

# Only the sysctls of the network belong to a namespace.
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys

# Docker would use a containerd whose socket it finds in /run. Podman keeps state in both directories, whatever
# its configuration says.
mount -t tmpfs -o mode=755 tmpfs /run
[ ! -d /var/lib/containers ] || mount -t tmpfs tmpfs /var/lib/containers

# The engine creates /etc/docker, /opt/containerd, and the missing source of a bind mount, such as kind's /lib/modules.
for directory in /etc /opt /usr/lib; do
  layer=/run/overlays$directory
  mkdir -p "$layer/upper" "$layer/work"
  mount -t overlay -o "lowerdir=$directory,upperdir=$layer/upper,workdir=$layer/work" overlay "$directory"
done

# The mounts are already private to this namespace, so they propagate only to containers.
mount --make-rshared /
ip link set lo up

# As PID 1, the shell reaps the daemons that an engine starts. Without the second line, it could replace itself.
"$@"
exit $?
