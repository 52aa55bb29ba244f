/** `context.backup`: what a role needs to keep backups of the cluster somewhere else. */

/** Names of the requests to the agent. */
export const BACKUP_REQUESTS = { save: 'backup-save', recoveryKeys: 'recovery-keys' } as const

/**
 * Only for a role that runs on a voter under the agent's own account, which can read the log and the keys on the disk
 * anyway. Any other role gets HIVE_SECRET_DENIED.
 */
export interface ClusterBackup {
  /** Write a file for `hivemind backup restore`. @param file - an absolute path that does not exist */
  readonly save: (file: string) => Promise<void>
  /**
   * The recovery keys that a backup needs now: one, or during a rotation several, with the new one last.
   *
   * @throws {HivemindError} HIVE_SECRET_LOCKED when this voter lacks the present key
   */
  readonly recoveryKeys: () => Promise<readonly string[]>
}

export const makeClusterBackup = (request: (name: string, input: unknown) => Promise<unknown>): ClusterBackup => ({
  save: async file => { await request(BACKUP_REQUESTS.save, file) },
  recoveryKeys: async () => await request(BACKUP_REQUESTS.recoveryKeys, null) as readonly string[]
})
