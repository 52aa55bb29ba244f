/** The first call of a test that upgrades a busy cluster. */
import t from 'tap'
import { enterOwnNetwork, unavailable } from '../../rig/index.ts'
import { type OldRelease, oldRelease, RELEASES, type Version } from '../../rig/old-release.ts'
import { guestsUnavailable } from '../../rig/steps/guests.ts'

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
