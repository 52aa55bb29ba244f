/**
 * Makes each raw write of the agent and the roles a decision: a source that writes or renames files with `node:fs` is
 * listed here, by what a power cut does to those files (docs/internals/durability.md).
 *
 * Pure.
 */
import type { Problem, Source } from './source.ts'

const under =
  (folder: string) =>
  (names: string): string[] =>
    names
      .trim()
      .split(/\s+/)
      .map(name => `packages/${folder}/${name}.ts`)

const agent = under('node/agent/src')
const roles = under('roles')
const hypervisor = under('roles/hypervisor/src/hypervisor')
const container = under('roles/hypervisor/src/hypervisor/drivers/container')

/** The source or its caller syncs what must last, before a name or a record says that it is complete. */
const SYNCED: readonly string[] = [
  ...agent('monitoring/dropped-entries offline'),
  ...roles('package-server/src/store ssh-proxy/src/ssh-proxy/system-accounts/passwd-editor'),
  ...hypervisor(`archives/machines backups/machines backups/volumes commands/archives controllers/volumes/copies
    drivers/qemu/lost-disks drivers/qemu/snapshots images/formats/kernel-image images/layer-store
    images/sources/assemble images/sources/import os/files standbys/standby-file transfer/disks volumes/copy
    volumes/file-system volumes/standby-record`),
  ...container('images/integrity images/layers images/stack images/unpack mounts/replica mounts/volumes')
]

/** The files are made anew before they are used after a boot, or are no files on a disk. */
const MADE_ANEW: readonly string[] = [
  ...agent('roles/code/archive-store roles/requests/role-requests'),
  ...roles('backup/src/store nginx/src/nginx/config-test nginx/src/nginx/launcher nginx/src/program/handover'),
  ...roles('ssh-proxy/src/ssh-proxy/sshd/revocation'),
  ...hypervisor(`archives/archive-file archives/containers drivers/qemu/capabilities drivers/qemu/driver
    drivers/qemu/migration/connection images/demo-guest networks/links os/cgroups os/systemd-cgroups volumes/freeze
    volumes/mounts`),
  ...container('bundle copy/copier exec/idle-process network/etc-files pause runtime spec/systemd')
]

/** The files may lose their last lines. */
const LOGS: readonly string[] = [
  ...agent('audit/audit-log os/output-writer processes/output-log roles/reach/message-log runtime/trace-file'),
  ...roles('nginx/src/nginx/directory ssh-proxy/src/ssh-proxy/accounting/journal ssh-proxy/src/ssh-proxy/gate/logs'),
  ...hypervisor('drivers/qemu/console'),
  ...container('output')
]

const DECIDED: ReadonlySet<string> = new Set([...SYNCED, ...MADE_ANEW, ...LOGS])
const RUNS_ON_NODES = /^packages\/(node\/agent|roles\/[^/]+)\/src\/(?!client\/)/
const RAW_WRITE =
  /^import \{[^}]*\b((write|append|copy)File|cp|rename|createWriteStream)(Sync)?\b[^}]*\} from 'node:fs/m

export function durabilityProblems({ path, text }: Pick<Source, 'path' | 'text'>): Problem[] {
  const at = RUNS_ON_NODES.test(path) && !DECIDED.has(path) ? text.search(RAW_WRITE) : -1
  const reason =
    'use replaceFile or renameDurably of @hivemind/system, or say in scripts/tidy/durability.ts what a ' +
    'power cut does to the files'
  return at < 0 ? [] : [{ path, line: text.slice(0, at).split('\n').length, reason }]
}
