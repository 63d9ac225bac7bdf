import { writeFileSync } from "node:fs";
import path from "node:path";

/** Gives Podman its own storage. Configuration files, unlike flags, also apply when Compose starts Podman. */
export function configurePodman(directory: string): void {
  const files = {
    // crun rejects hybrid cgroups, and Podman's default limits can exceed the hard limits.
    CONTAINERS_CONF: `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
http_proxy = false
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
pull_policy = "never"
tmp_dir = "/run/libpod"
image_copy_tmp_dir = "${directory}"
[network]
network_backend = "netavark"
network_config_dir = "${directory}/networks"
`,
    CONTAINERS_STORAGE_CONF: `[storage]
driver = "overlay"
graphroot = "${directory}/storage"
runroot = "/run/containers/storage"
`,
  };
  for (const [variable, text] of Object.entries(files)) {
    const file = path.join(directory, variable.toLowerCase());
    writeFileSync(file, text);
    process.env[variable] = file;
  }
}
