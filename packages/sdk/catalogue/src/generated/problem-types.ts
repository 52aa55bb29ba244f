// Made by `npm run docs -- --fix` from the declarations of problems; edit there.
import type { DeclaredProblem } from '../shipped-role.ts'

export const PROBLEM_TYPES: Readonly<Record<string, DeclaredProblem>> = {
  // agent
  ' no-quorum': {"about":["cluster"],"reporter":"voter"},
  ' unreachable': {"about":["node"],"reporter":"voter","impact":"outage"},
  ' disk-full': {"about":["node"],"reporter":"own-node"},
  ' running-out': {"about":["node"],"reporter":"own-node"},
  ' capability-missing': {"about":["role"],"reporter":"voter"},
  ' more-problems': {"about":["cluster","node","role"],"reporter":"own-node","hidesOthers":true},
  ' problems-unknown': {"about":["node","role"],"reporter":"own-node","hidesOthers":true},
  ' unconfirmed': {"about":["node","role","cluster"],"reporter":"voter","hidesOthers":true},
  ' cluster-size': {"about":["cluster"],"reporter":"voter"},
  ' rotation-unfinished': {"about":["secrets"],"reporter":"voter","adminOnly":true},
  ' recovery-key-unseen': {"about":["secrets"],"reporter":"voter","adminOnly":true},
  ' data-directory-fails': {"about":["node"],"reporter":"own-node"},
  ' clock-differs': {"about":["node"],"reporter":"own-node"},
  ' programs-outdated': {"about":["node"],"reporter":"own-node"},
  ' expires-soon': {"about":["access-token","join-token","node"],"reporter":"own-node"},
  ' address-lost': {"about":["node"],"reporter":"own-node"},
  ' default-route-lost': {"about":["node"],"reporter":"own-node"},
  ' relayed': {"about":["node"],"reporter":"own-node"},
  ' disk-rolled-back': {"about":["node"],"reporter":"own-node"},
  ' node-copied': {"about":["node"],"reporter":"own-node"},
  ' https-closed': {"about":["node"],"reporter":"own-node"},
  ' open-files': {"about":["node"],"reporter":"own-node"},
  ' log-level-changed': {"about":["node"],"reporter":"own-node"},
  ' trace-on': {"about":["node"],"reporter":"own-node"},
  ' log-forged': {"about":["node"],"reporter":"own-node","adminOnly":true},
  ' unknown-voters': {"about":["node"],"reporter":"voter","adminOnly":true},
  ' old-log': {"about":["node"],"reporter":"voter"},
  ' split-cluster': {"about":["node"],"reporter":"own-node","adminOnly":true},
  ' entries-dropped': {"about":["node"],"reporter":"own-node"},
  ' process-failed': {"about":["process"],"reporter":"own-node"},
  ' unserved': {"about":["role"],"reporter":"voter","impact":"outage"},
  ' no-holder': {"about":["role"],"reporter":"voter","impact":"outage","hidesOthers":true},
  ' role-failing': {"about":["role"],"reporter":"own-node","impact":"outage","hidesOthers":true},
  ' role-not-ready': {"about":["role"],"reporter":"own-node","impact":"outage","hidesOthers":true},
  ' role-looping': {"about":["role"],"reporter":"own-node"},
  ' update-stopped': {"about":["role"],"reporter":"voter"},
  ' upgrade-unfinished': {"about":["role"],"reporter":"own-node"},
  // hivemind-backup
  'hivemind-backup backups-stopped': {"about":["role"]},
  'hivemind-backup backups-read-only': {"about":["role"]},
  'hivemind-backup backup-overdue': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup backup-failed': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup snapshot-upload-failed': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup image-backup-failed': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup image-restore-failed': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup backup-prune-failed': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup backup-missing': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup backup-damaged': {"about":["app","volume","vm","cluster"]},
  'hivemind-backup backup-unread': {"about":["app","volume","vm","cluster"]},
  // certificates
  // hivemind-deployer
  'hivemind-deployer replicas-missing': {"about":["app"]},
  'hivemind-deployer dependent-fails': {"about":["app"]},
  'hivemind-deployer replica-restarts': {"about":["app"]},
  'hivemind-deployer job-failed': {"about":["app"]},
  'hivemind-deployer job-missed': {"about":["app"]},
  'hivemind-deployer release-failed': {"about":["app"],"impact":"aside"},
  'hivemind-deployer release-stopped': {"about":["app"],"impact":"aside"},
  'hivemind-deployer snapshot-dropped': {"about":["app"],"impact":"aside"},
  'hivemind-deployer rollout-stalls': {"about":["app"]},
  'hivemind-deployer app-unreadable': {"about":["app"]},
  'hivemind-deployer owner-unconfirmed': {"about":["vm","network"],"adminOnly":true},
  'hivemind-deployer guest-unconfirmed': {"about":["vm"],"impact":"aside","adminOnly":true},
  'hivemind-deployer app-write-refused': {"about":["app"]},
  // dns
  // fleet
  'fleet provider-refuses': {"about":["pool"]},
  'fleet below-minimum': {"about":["pool"]},
  'fleet machine-not-joined': {"about":["pool"]},
  'fleet machine-not-reached': {"about":["pool"]},
  'fleet machine-unreachable': {"about":["pool"]},
  'fleet machine-not-deleted': {"about":["pool"]},
  'fleet machine-not-listed': {"about":["pool"]},
  'fleet fleet-unconfirmed': {"about":["role"],"adminOnly":true},
  'fleet drain-stalled': {"about":["machine"]},
  'fleet spares-missing': {"about":["pool"]},
  'fleet refresh-stopped': {"about":["pool"]},
  'fleet invalid-pool': {"about":["pool"]},
  'fleet machine-holds-data': {"about":["machine"]},
  'fleet budget-50': {"about":["budget"]},
  'fleet budget-80': {"about":["budget"]},
  'fleet budget-100': {"about":["budget"]},
  'fleet budget-exhausted': {"about":["budget"]},
  // floating-ip
  // host
  'host check-fails': {"about":["service"]},
  'host loopback-only': {"about":["service"]},
  // hypervisor
  // placement
  // nginx
  // hivemind-notifier
  // package-server
  // ssh-proxy
  // accounts
}
