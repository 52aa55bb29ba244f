/** The first call of a test that upgrades a busy cluster. */
import t from 'tap'
import { unavailable } from '../../support/cleanup.ts'
import { enterOwnNetwork } from '../../support/host-network.ts'
import { type OldRelease, oldRelease, RELEASES, type Version } from '../../support/old-release.ts'
import { guestsUnavailable } from '../../support/vm-hosts.ts'

/** Move this process into a network of its own. It ends as skipped if the machine lacks something. */
export function requireRelease(version: Version): OldRelease {
  const missing =
    guestsUnavailable() || unavailable('nginx', 'sshd', 'ssh', 'openssl', 'unshare', 'mkfs.ext4', 'btrfs', 'restic')
  const old = missing === false ? oldRelease(RELEASES[version]) : null
  if (old === null) {
    t.pass('', { skip: missing || 'the history does not contain the commit' })
    process.exit()
  }
  enterOwnNetwork()
  return old
}
