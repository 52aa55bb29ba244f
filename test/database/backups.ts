/** The backups of a `Bank`, on a real S3 server. Starts restic, and what `S3Server` starts. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import type { BackupEntry } from '@hivemind/contracts'
import { clusterAccess, type ResticAccess, restic, resticStream } from '@hivemind/system/restic'
import type { AppHosts } from '../support/app-hosts.ts'
import type { Cleanup } from '../support/cleanup.ts'
import { S3_KEYS, S3Server, s3Unavailable } from '../support/s3.ts'

export class Backups {
  readonly s3: S3Server
  readonly #cluster: AppHosts
  readonly #passwords: Record<string, string> = {}
  #recoveryKey = ''

  private constructor(cluster: AppHosts, s3: S3Server) {
    this.#cluster = cluster
    this.s3 = s3
  }

  static async enable(cleanup: Cleanup, cluster: AppHosts): Promise<Backups> {
    if (s3Unavailable() !== false) throw new Error(`this ${s3Unavailable()}`)
    const backups = new Backups(cluster, await S3Server.create(cleanup, cluster.network.ip('client')))
    await backups.rotateKey()
    await cluster.hivemind('backup', 'enable', ...backups.place)
    return backups
  }

  /** The arguments of `backup enable` and `backup restore`. */
  get place(): readonly string[] {
    return [this.s3.repository, '--keys-file', this.s3.keysFile, '--recovery-key-file', this.#keyFile]
  }

  get #keyFile(): string {
    return join(this.s3.directory, 'recovery.key')
  }

  async rotateKey(): Promise<void> {
    this.#recoveryKey = JSON.parse(await this.#cluster.hivemind('secret', 'rotate', '-o', 'json')).item.recoveryKey
    writeFileSync(this.#keyFile, this.#recoveryKey, { mode: 0o600 })
  }

  async take(): Promise<BackupEntry> {
    return JSON.parse(await this.#cluster.hivemind('app', 'backup', 'bank', '-o', 'json')).item
  }

  /** What opens the first repository of an application. */
  async access(app = 'bank'): Promise<ResticAccess> {
    const ofCluster = clusterAccess({ location: this.s3.repository, keys: S3_KEYS }, this.#recoveryKey)
    this.#passwords[app] ??= String(
      JSON.parse(await restic(ofCluster, ['dump', '--no-lock', 'latest', '/passwords.json']))[`app/${app}`]
    )
    return { repository: `${this.s3.repository}/app/${app}`, password: this.#passwords[app], keys: S3_KEYS }
  }

  /** Read all of a backup with plain restic, which checks the hash of each block. @throws unless it is whole */
  async readBack({ parts }: BackupEntry): Promise<void> {
    const access = await this.access()
    for (const { snapshot } of parts)
      await resticStream(access, ['dump', '--no-lock', snapshot, '/'], async output => await finished(output.resume()))
  }
}
