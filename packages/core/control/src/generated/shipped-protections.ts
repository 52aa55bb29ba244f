// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { Protections } from '../entries/protections.ts'

export const SHIPPED_PROTECTIONS: Protections = {
  reserved: ["address","certificate","dns-record","hivemind-load","hivemind-shadow","network","network-address","route","spending"],
  privileged: ["fence","hivemind-app","hivemind-backup-job","hivemind-backup-record","hivemind-backup-repository","hivemind-host-paths","hivemind-notice","hivemind-release","hivemind-release-snapshot","hivemind-revision","hivemind-route-access","hivemind-run","hivemind-variables","machine","pool","ssh-usage","user","vm"],
  admin: ["fence.verified","hivemind-app","hivemind-backup-job","hivemind-backup-record","hivemind-backup-repository","hivemind-host-paths","hivemind-release","hivemind-release-snapshot","hivemind-revision","hivemind-route-access","hivemind-run","hivemind-shadow.adminTargets","hivemind-shadow.credentials","hivemind-variables","image.format","image.parameters","image.sha256","package","pool.firewall","pool.image","pool.network","pool.ports","pool.provider","pool.sshKeys","route.adminTargets","route.inheritedTargets","vm.command","vm.entrypoint","vm.environment","vm.healthCheck","vm.imported","vm.replaced","vm.restored","vm.runAs","vm.userData","vm.workdir"],
  data: ["vm.installed"],
  managed: ["network.isolated","network.sealed","vm.copy","vm.follows","vm.replaces","vm.replica","vm.secret"]
}

export const SHIPPED_PACKAGES: readonly string[] = ["hivemind-backup","@hivemind/role-backup","certificates","@hivemind/role-certificates","hivemind-deployer","@hivemind/role-deployer","dns","@hivemind/role-dns","fleet","@hivemind/role-fleet","floating-ip","@hivemind/role-floating-ip","host","@hivemind/role-host","hypervisor","@hivemind/role-hypervisor","placement","@hivemind/role-hypervisor/placement","nginx","@hivemind/role-nginx","hivemind-notifier","@hivemind/role-notifier","package-server","@hivemind/role-package-server","ssh-proxy","@hivemind/role-ssh-proxy","accounts","@hivemind/role-ssh-proxy/accounts"]

export const SHIPPED_EVENT_OWNERS: ReadonlyMap<string, string> = new Map([["hivemind.ssh-usage","accounts"],["hivemind.ssh-suspension","accounts"]])
