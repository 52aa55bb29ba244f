// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { ShippedRole } from '../shipped-role.ts'

export const hivemindBackup: ShippedRole = {
  name: "hivemind-backup",
  about: "Backs up volumes, virtual machines, images and the cluster to restic repositories.",
  module: "@hivemind/role-backup",
  holders: "one",
  systemPackages: ["restic"],
  topics: [],
  secrets: ["hivemind-backup.*"],
  settings: [
    {"name":"keepLast","type":"whole number, 1 to 400","about":"Number of the newest backups that are kept.","required":false,"default":"10"},
    {"name":"keepHourly","type":"whole number, 0 to 400","about":"Number of hours of which the last backup is kept.","required":false,"default":"24"},
    {"name":"keepDaily","type":"whole number, 0 to 400","about":"Number of days of which the last backup is kept.","required":false,"default":"7"},
    {"name":"keepWeekly","type":"whole number, 0 to 400","about":"Number of weeks of which the last backup is kept.","required":false,"default":"4"},
    {"name":"keepMonthly","type":"whole number, 0 to 400","about":"Number of months of which the last backup is kept.","required":false,"default":"6"},
    {"name":"readBackDays","type":"whole number, 0 to 256","about":"Number of days in which all data of each repository is read back, a part each day; 0 for never.","required":false,"default":"30"}
  ],
  kinds: [
    {"name":"hivemind-backup-job","fields":[{"name":"subject","type":"text","about":"What it is a part of.","required":true},{"name":"secret","type":"text","about":"Name of the secret that opens the repository.","required":true},{"name":"run","type":"object","about":"The backup that it is a part of: its name, the number of its jobs, and when they were ordered.","required":false,"default":"{\"name\":\"\",\"jobs\":1,\"orderedAt\":0}"},{"name":"run.name","type":"text","about":"","required":true},{"name":"run.jobs","type":"whole number, from 0","about":"","required":true},{"name":"run.orderedAt","type":"whole number, 0 to 8000000000000000","about":"","required":true},{"name":"guests","type":"list of text","about":"Ids of the volumes to save as of one moment, or of one machine.","required":false,"default":"[]"},{"name":"from","type":"object","about":"The id and time of the snapshot before a release, if the volumes are to be saved as they were then.","required":false},{"name":"from.snapshot","type":"text","about":"","required":true},{"name":"from.takenAt","type":"whole number, 0 to 8000000000000000","about":"","required":true},{"name":"images","type":"list of text","about":"The images to save.","required":false,"default":"[]"},{"name":"restoreImages","type":"list of object","about":"The images to fetch from the repository, because no node has them.","required":false,"default":"[]"},{"name":"restoreImages[].sha256","type":"text","about":"","required":true},{"name":"restoreImages[].snapshot","type":"text","about":"","required":true}]},
    {"name":"hivemind-backup-record","fields":[{"name":"subject","type":"text","about":"What was backed up.","required":true},{"name":"at","type":"whole number, 0 to 8000000000000000","about":"The moment that it shows, in milliseconds since 1970.","required":true},{"name":"secret","type":"text","about":"Name of the secret that opens the repository.","required":true},{"name":"parts","type":"list of object","about":"Its snapshots.","required":true},{"name":"parts[].type","type":"\"volume\", \"machine\", \"image\", \"cluster\"","about":"","required":true},{"name":"parts[].name","type":"text","about":"","required":true},{"name":"parts[].snapshot","type":"text","about":"","required":true},{"name":"parts[].files","type":"whole number, from 0","about":"","required":true},{"name":"parts[].bytes","type":"whole number, from 0","about":"","required":true},{"name":"parts[].addedBytes","type":"whole number, from 0","about":"","required":true},{"name":"parts[].sizeMiB","type":"whole number, from 0","about":"","required":false},{"name":"parts[].hostNames","type":"list","about":"","required":false},{"name":"throughIndex","type":"whole number, from 0","about":"For the cluster: the log index of the last backup or release in it.","required":false},{"name":"beforeRelease","type":"whole number, from 0","about":"The release of its application before which its snapshot was taken.","required":false},{"name":"olderThanIndex","type":"whole number, from 0","about":"If it was uploaded late: the log index of the first newer backup.","required":false},{"name":"isAdminOnly","type":"true or false","about":"Whether only an admin could change its subject then.","required":false,"default":"false"}]},
    {"name":"hivemind-backup-repository","fields":[{"name":"subject","type":"text","about":"Whose backups it holds.","required":true},{"name":"granted","type":"text","about":"Digest of the secret that was last written for hypervisors.","required":true},{"name":"prunedAt","type":"whole number, from 0","about":"When it was last pruned, in milliseconds since 1970.","required":true},{"name":"health","type":"object","about":"Its generation, when it was read back, and any damage.","required":false},{"name":"health.firstFolder","type":"text","about":"","required":true},{"name":"health.generation","type":"whole number, from 1","about":"","required":true},{"name":"health.dueAt","type":"whole number, from 0","about":"","required":true},{"name":"health.readAt","type":"whole number, from 0","about":"","required":false},{"name":"health.damage","type":"object","about":"","required":false},{"name":"health.damage.cause","type":"text","about":"","required":true},{"name":"health.damage.isConfirmed","type":"true or false","about":"","required":true},{"name":"health.refuted","type":"text","about":"","required":false}]}
  ],
  protects: {"reserved":[],"privileged":["hivemind-backup-job","hivemind-backup-record","hivemind-backup-repository"],"admin":["hivemind-backup-job","hivemind-backup-record","hivemind-backup-repository"],"secrets":["hivemind-backup-job.secret","vm.secret"]},
  asks: [
    {"name":"backup-enable","reads":false,"permission":{"needs":"admin"}},
    {"name":"backup-read-back","reads":false,"permission":{"needs":"operator"}},
    {"name":"backup-repair","reads":false,"permission":{"needs":"admin"}},
    {"name":"backup-list","reads":true,"permission":{"needs":"viewer","scoped":{}}},
    {"name":"warnings","reads":true,"permission":{"needs":"viewer","scoped":{}}},
    {"name":"snapshot-upload","reads":false,"permission":{"needs":"operator","scoped":{"grant":"restores"}}},
    {"name":"app-files","reads":false,"permission":{"needs":"admin","scoped":{"grant":"exec"}}},
    {"name":"app-backup","reads":false,"permission":{"needs":"operator"}},
    {"name":"hivemind-losses","reads":true,"permission":{"needs":"viewer"}}
  ],
  actions: [],
  commands: [],
  monitoring: {"adminOnly":true,"serves":[{"kind":"vm","having":"backup","noun":"backup schedule","list":"volume list","problem":{"type":"backups-stopped","severity":"warning","remedy":"Remove the schedules, or choose a repository, with --keys-file for S3: hivemind backup enable REPOSITORY --recovery-key-file FILE","steps":[{"text":"Remove the schedules, or choose a repository, with --keys-file for S3: hivemind backup enable REPOSITORY --recovery-key-file FILE","command":["hivemind","backup","enable","REPOSITORY","--recovery-key-file","FILE"]}]}},{"kind":"hivemind-backup-repository","where":{"subject":"cluster"},"noun":"cluster","list":"backup list","problem":{"type":"backups-stopped","severity":"warning","cause":"no backups are made: no node runs the role any more","remedy":"Mute this problem, or enable backups again, with --keys-file for S3: hivemind backup enable REPOSITORY --recovery-key-file FILE","steps":[{"text":"Mute this problem, or enable backups again, with --keys-file for S3: hivemind backup enable REPOSITORY --recovery-key-file FILE","command":["hivemind","backup","enable","REPOSITORY","--recovery-key-file","FILE"]}]}}]}
}
