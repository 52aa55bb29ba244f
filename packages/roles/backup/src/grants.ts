/** Keeps a subject's repositories in the log: their resource, and the secrets with which hypervisors open them. */
import { BACKUP_REPOSITORY, type DefinitionOf } from '@hivemind/contracts'
import { allPlaces, presentPlace } from './health/generations.ts'
import { placesLeftBy } from './health/rotation.ts'
import { accessTo, digestOf, grantOf, secretOf, type Target } from './target.ts'
import { type BackupView, CLUSTER, type Subject } from './view.ts'
import type { Session } from './worker.ts'

type Fields = Partial<Pick<DefinitionOf<typeof BACKUP_REPOSITORY>, 'granted' | 'prunedAt' | 'keyId' | 'earlier'>>

/** The value of `granted` once the subject's secrets are up to date. */
export const grantDigest = (target: Target, subject: Subject): string =>
  digestOf(grantOf(target, subject.name, subject.name === CLUSTER ? { folder: CLUSTER } : presentPlace(subject)))

/** The present password of each subject, and under `folders` all of its repositories, the newest first. */
export function passwordsOf(target: Target, { subjects }: BackupView): object {
  const folders = Object.values(subjects)
    .filter(({ name, repository }) => name !== CLUSTER && repository !== undefined)
    .map(subject => {
      const { name } = subject
      const all = allPlaces(subject).map(one => ({
        folder: one.folder,
        password: accessTo(target, name, one).password
      }))
      return [name, all] as const
    })
  const present = folders.map(([name, [newest]]) => [name, newest?.password])
  return { ...Object.fromEntries(present), folders: Object.fromEntries(folders) }
}

export class Grants {
  readonly #subject: () => Subject
  readonly #session: Session

  constructor(subject: () => Subject, session: Session) {
    this.#subject = subject
    this.#session = session
  }

  /** Former repositories get new keys too, because their backups can still be restored. */
  async write(): Promise<void> {
    const { context, target } = this.#session
    const subject = this.#subject()
    const reason = 'its hypervisors need the keys'
    // The digest is cleared first, since after a crash it would vouch for a value that the secret no longer has.
    await this.note({ granted: '' }, reason)
    for (const place of allPlaces(subject))
      await context.writeSecret(secretOf(place.folder), grantOf(target, subject.name, place))
    await this.note({ granted: grantDigest(target, subject) }, reason)
  }

  async changeFolder(keyId: string, isDamaged: boolean): Promise<void> {
    await this.note({ keyId, earlier: placesLeftBy(this.#subject(), isDamaged) }, 'the recovery key has changed')
  }

  /** A cluster has room for only 1,000 secrets, so those that open no listed backup are removed. */
  async forgetFolders(folders: readonly string[]): Promise<void> {
    for (const folder of folders) await this.#session.context.removeSecret(secretOf(folder))
    const earlier = this.#subject().repository?.earlier?.filter(({ folder }) => !folders.includes(folder))
    await this.note({ earlier }, 'the backups of an earlier recovery key have expired')
  }

  /** Remove all of a subject that has no backups left. */
  async retire(): Promise<void> {
    const { context } = this.#session
    const reason = 'it has no backups'
    await this.note({ granted: '' }, reason)
    for (const { folder } of allPlaces(this.#subject())) await context.removeSecret(secretOf(folder))
    const { repository } = this.#subject()
    if (repository !== undefined) await context.resources.remove(repository, { reason })
  }

  /** Change the subject's resource, or create it. */
  async note(fields: Fields, reason: string): Promise<void> {
    const {
      context: { resources },
      target: { savesByDefault },
      now
    } = this.#session
    const { name: subject, repository } = this.#subject()
    const changed = { ...fields, ...(subject === CLUSTER && savesByDefault && { savesByDefault }) }
    if (repository === undefined) {
      const definition = { subject, granted: '', prunedAt: now(), ...changed }
      await resources.create(BACKUP_REPOSITORY.name, digestOf(subject), { definition }, { reason })
    } else await resources.change(repository, row => ({ definition: { ...row.definition, ...changed } }), { reason })
  }
}
