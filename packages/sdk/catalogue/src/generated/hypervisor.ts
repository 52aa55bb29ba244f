// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const hypervisor: ShippedRole = {
  name: "hypervisor",
  about: "Runs virtual machines and containers. They go on when the agent or the role stops.",
  module: "@hivemind/role-hypervisor",
  holders: "every",
  systemPackages: ["qemu-kvm","qemu-utils","genisoimage","e2fsprogs","runc","conmon","iproute2","nftables","dnsmasq-base","wireguard-tools","tini","btrfs-progs","restic"],
  topics: ["guests","hypervisors","guest-moves","hivemind-guest-networks","hivemind-release-snapshots","hivemind-backup-damage","services","hivemind-backup-jobs"],
  secrets: ["placement.transfer","registry-credentials","hivemind-deployer.*","hivemind-backup.*"],
  settings: [
    {"name":"directory","type":"text","about":"Directory for guests, disks and images; by default in the data directory. A node keeps using the old one until it has no guests.","required":false},
    {"name":"storages","type":"object","about":"Additional disk locations, by name, for `vm define --storage`.","required":false,"default":"{}"},
    {"name":"drivers","type":"object","about":"Custom driver modules, by name. The file must exist on each node that runs such guests.","required":false,"default":"{}"},
    {"name":"runc","type":"text","about":"Path to runc on each hypervisor; defaults to the system runc.","required":false},
    {"name":"unknownGuests","type":"\"adopt\", \"warn\", \"ignore\"","about":"What happens to a running guest whose resource was removed; `adopt` defines it again.","required":false,"default":"\"warn\""},
    {"name":"shutdownSeconds","type":"whole number, 1 to 3600","about":"Time that a guest gets to shut down for a restart or move, before it is forcibly stopped.","required":false,"default":"60"},
    {"name":"registries","type":"object","about":"Registries without a public certificate, by `HOST` or `HOST:PORT`.","required":false},
    {"name":"imageMaxMiB","type":"whole number, from 1","about":"Maximum uncompressed size of a pulled or uploaded container image; by default 32 GiB.","required":false},
    {"name":"keepRemovedDays","type":"number, 0 to 3650","about":"How long disks are kept after `vm undefine`, and the written files of a removed replica.","required":false,"default":"7"},
    {"name":"exports","type":"object","about":"Where the `export` action writes guest archives.","required":false},
    {"name":"exports.directory","type":"text","about":"The directory must exist on each node.","required":true},
    {"name":"exports.keep","type":"whole number, 1 to 10000","about":"Number of archives to keep per guest.","required":false,"default":"7"},
    {"name":"reservedMiB","type":"whole number, from 0","about":"Memory withheld from guests on each node; by default 512 MiB plus an eighth of its memory, up to 1024. Clusters that first enabled the role before release 0.1.6 use 1024.","required":false},
    {"name":"lowPorts","type":"list of whole number, 1 to 1023","about":"Ports below 1024 that guests may publish, such as 80 and 443; by default none.","required":false},
    {"name":"port","type":"whole number, 0 to 65535","about":"TCP port from which other hypervisors fetch images and disks; 0 for any free port.","required":false,"default":"7456"}
  ],
  kinds: [],
  protects: {"reserved":[],"privileged":[],"admin":[]},
  asks: [
    {"name":"discard","reads":false,"permission":{"needs":"operator","ownNode":true}},
    {"name":"volume-confirm","reads":false,"permission":{"needs":"admin","ownNode":true}},
    {"name":"copy","reads":false,"permission":{"needs":"admin","ownNode":true,"scoped":{"grant":"exec"}}},
    {"name":"console","reads":false,"permission":{"needs":"admin","ownNode":true}},
    {"name":"console-input","reads":false,"permission":{"needs":"admin","ownNode":true}},
    {"name":"exec","reads":false,"permission":{"needs":"admin","ownNode":true,"scoped":{"grant":"exec"}}},
    {"name":"exec-input","reads":false,"permission":{"needs":"admin","ownNode":true,"scoped":{"grant":"exec"}}},
    {"name":"logs","reads":true,"permission":{"needs":"operator","ownNode":true,"scoped":{}}},
    {"name":"app-logs","reads":true,"permission":{"needs":"operator","ownNode":true,"scoped":{}}},
    {"name":"attach","reads":false,"permission":{"needs":"admin","ownNode":true,"scoped":{"grant":"run"}}},
    {"name":"attach-input","reads":false,"permission":{"needs":"admin","ownNode":true,"scoped":{"grant":"run"}}},
    {"name":"forward","reads":false,"permission":{"needs":"admin","ownNode":true,"scoped":{"grant":"exec"}}},
    {"name":"snapshots","reads":true,"permission":{"needs":"viewer"}},
    {"name":"snapshot","reads":false,"permission":{"needs":"operator","ownNode":true}},
    {"name":"restore","reads":false,"permission":{"needs":"operator","ownNode":true}},
    {"name":"snapshot-remove","reads":false,"permission":{"needs":"operator","ownNode":true}},
    {"name":"export","reads":false,"permission":{"needs":"admin","ownNode":true}},
    {"name":"import","reads":false,"permission":{"needs":"admin"}},
    {"name":"image-import","reads":false,"permission":{"needs":"admin","ownNode":true,"stricter":{"needs":"root","about":"with a file"}}},
    {"name":"image-upload","reads":false,"permission":{"needs":"operator","ownNode":true,"stricter":{"needs":"admin","about":"with a disk or a kernel"},"scoped":{}}},
    {"name":"image-pull","reads":false,"permission":{"needs":"operator","ownNode":true,"scoped":{}}},
    {"name":"upload-part","reads":false,"permission":{"needs":"operator","ownNode":true,"scoped":{}}},
    {"name":"usage","reads":true,"permission":{"needs":"viewer"}},
    {"name":"hivemind-losses","reads":true,"fromLog":true,"permission":{"needs":"viewer"}}
  ],
  actions: [
    {"name":"export","needs":"operator"}
  ],
  commands: [
    {"name":"image import","ask":"image-import","reads":false,"permission":{"needs":"admin","ownNode":true,"stricter":{"needs":"root","about":"with a file"}},"fields":[{"name":"name","about":"Name of the image.","kind":"text","required":true},{"name":"file","about":"File, directory with an OCI layout, or URL.","kind":"path","required":false},{"name":"initrd","about":"For a kernel: its initial RAM disk file.","kind":"path","required":false},{"name":"parameters","about":"For a kernel: its parameters.","kind":"text","required":false},{"name":"tag","about":"Image to import, if the archive or layout contains several.","kind":"text","required":false},{"name":"sha256","about":"Expected SHA-256 of the file.","kind":"text","required":false},{"name":"demo","about":"Build a small demo image from this node's kernel and BusyBox instead of a file.","kind":"flag","required":false,"default":"false"}],"about":"Import an image for guests from a file, an OCI layout or a URL.","details":"It can be a disk (qcow2, raw, VMDK, VDI, VHD, VHDX), an archive of files for containers (tar, docker save, OCI), or a Linux kernel, optionally compressed with gzip, bzip2, xz or zstd. A file on your machine is uploaded, skipping layers that the cluster already has. Operators may upload container images; other images require an admin. A guest that boots a kernel gets its address in the ip= parameter. A gzip or zstd archive is first decompressed into $TMPDIR. An archive from a URL, or compressed with xz or bzip2, shares no layers with other images.","examples":["hivemind image import debian-12 /srv/debian-12-genericcloud-amd64.qcow2","hivemind image import tools tools.tar.gz","hivemind image import app ./layout --tag v2","hivemind image import rescue vmlinuz --initrd initrd.img --parameters \"console=ttyS0\"","hivemind image import tiny --demo"],"arguments":["name","file"],"columns":["name","format","size","sha256"],"next":{"role":"placement","ask":"image-add","reads":false}},
    {"name":"image pull","ask":"image-pull","reads":false,"permission":{"needs":"operator","ownNode":true,"scoped":{}},"fields":[{"name":"reference","about":"As for docker pull: `nginx:1.27`, `example.org:5000/team/app@sha256:…`.","kind":"text","required":true},{"name":"name","about":"Name of the image; by default the last path segment and the tag, such as `nginx-1.27`.","kind":"text","required":false},{"name":"architecture","about":"CPU architecture of the image, amd64 or arm64; defaults to the architecture of the node that fetches it.","kind":"text","required":false}],"about":"Pull a container image from a registry.","details":"One hypervisor pulls the layers that the cluster lacks, and the others fetch them from it. The image does not change when the tag is updated. Passwords come from the secret registry-credentials.","examples":["hivemind image pull nginx:1.27","hivemind image pull example.org:5000/team/app:v2 --name app-2"],"arguments":["reference"],"columns":["name","format","size","sha256"],"next":{"role":"placement","ask":"image-add","reads":false}},
    {"name":"volume confirm","ask":"volume-confirm","reads":false,"permission":{"needs":"admin","ownNode":true},"fields":[{"name":"name","about":"Name of the volume.","kind":"text","required":true}],"about":"Start a volume's containers even though its standby may have been promoted.","details":"After a boot, a volume with a standby waits for a quorum. Run this on its node if you know that the standby was not promoted. If it was, the containers serve old data, and their writes will be missing when the other nodes return. The command does not wait for the containers to start.","examples":["hivemind volume confirm shop_data"],"arguments":["name"],"columns":["message"],"dryRun":true,"writesNode":true}
  ],
  monitoring: {"serves":[{"kind":"hivemind-app","noun":"application","list":"app list"},{"kind":"vm","where":{"wanted":"running"},"noun":"guest","list":"vm list"}]},
  companion: "placement"
}
