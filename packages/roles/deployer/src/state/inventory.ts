/**
 * What the releases of all applications have in the log, and how much they may have. Orders and the pruner use both.
 *
 * A cluster has at most 256 images, and 1,000 secrets of 16 MiB together. Other roles need some of them too. Pure.
 */
import { appOfImage, GUEST_KINDS } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import { RELEASE, REVISION, type Revision, revisionName, type SecretUse, VARIABLE_SET } from '../kinds.ts'
import { type Application, readApplications, readRow } from './applications.ts'
import { usersSecretsOf } from './names.ts'

export interface Inventory {
  readonly rows: (kind: string) => readonly ResourceRow[]
  readonly applications: ReadonlyMap<string, Application>
  /** By name. */
  readonly images: ReadonlyMap<string, ResourceRow>
  /** Names of the revisions that have a replica. */
  readonly running: ReadonlySet<string>
  /** Names of the images of all guests, also of those that are no replicas. */
  readonly guestImages: ReadonlySet<unknown>
}

export function inventoryOf({ resources }: Pick<RoleState, 'resources'>): Inventory {
  const byKind = Map.groupBy(resources, ({ kind }) => kind)
  const rows = (kind: string): readonly ResourceRow[] => byKind.get(kind) ?? []
  const guests = rows(GUEST_KINDS.guest).map(({ definition }) => definition)
  return {
    rows,
    applications: readApplications(resources),
    images: new Map(rows(GUEST_KINDS.image).map(row => [row.name, row])),
    running: new Set(guests.flatMap(({ replica }) => (replica as { revision?: string } | undefined)?.revision ?? [])),
    guestImages: new Set(guests.map(({ image }) => image))
  }
}

/** Users are copied from the private part, so they are no larger than that. */
const secretsOfRevision = ({ app, spec, secret, secretBytes }: Revision): SecretUse[] =>
  [secret, ...usersSecretsOf(app, spec)].map(name => ({ secret: name, secretBytes }))

/** The secrets that these revisions, releases and sets of variables name. */
export const secretsOf = (rows: readonly ResourceRow[]): SecretUse[] =>
  rows.flatMap(row => {
    const revision = readRow(REVISION, row)
    return revision
      ? secretsOfRevision(revision)
      : (readRow(RELEASE, row)?.templates ?? readRow(VARIABLE_SET, row) ?? [])
  })

/** All rows that may name a secret. */
export const secretOwners = ({ rows }: Inventory): ResourceRow[] =>
  [REVISION, RELEASE, VARIABLE_SET].flatMap(({ name }) => rows(name))

export interface Budget {
  readonly revisions: number
  readonly secrets: number
  readonly secretBytes: number
  readonly images: number
}

const MIB = 1_048_576

/** An order that needs more is refused. `image import` and `apply` limit the images themselves. */
export const BUDGET: Omit<Budget, 'images'> = { revisions: 5_000, secrets: 800, secretBytes: 9 * MIB }
/** Earlier releases are kept only up to this, so that they leave room for the next. */
export const HISTORY_BUDGET: Budget = { revisions: 2_500, secrets: 500, secretBytes: 5 * MIB, images: 160 }

export const UNITS: Readonly<Record<keyof typeof BUDGET, string>> = {
  revisions: 'revisions of services',
  secrets: 'secrets of applications',
  secretBytes: 'bytes of secrets'
}

/** Adds up what revisions, releases and variables use. A secret or an image that several share counts once. */
export class Usage {
  readonly #revisions = new Set<string>()
  readonly #secrets = new Set<string>()
  readonly #images = new Set<string>()
  #secretBytes = 0

  add(revisions: readonly Revision[]): this {
    for (const revision of revisions) {
      this.#revisions.add(revisionName(revision))
      for (const name of Object.keys(revision.images)) if (appOfImage(name) !== undefined) this.#images.add(name)
    }
    return this.addSecrets(revisions.flatMap(secretsOfRevision))
  }

  addSecrets(uses: readonly SecretUse[]): this {
    for (const { secret, secretBytes } of uses) {
      if (secret === '' || this.#secrets.has(secret)) continue
      this.#secrets.add(secret)
      this.#secretBytes += secretBytes
    }
    return this
  }

  get amounts(): Budget {
    const revisions = this.#revisions.size
    const secrets = this.#secrets.size
    const images = this.#images.size
    return { revisions, secrets, secretBytes: this.#secretBytes, images }
  }

  /** @param before - the earlier amounts; an amount over the budget is tolerated unless it has grown */
  exceeds(budget: Budget, before: Budget): boolean {
    const { amounts } = this
    const names = Object.keys(budget) as Array<keyof Budget>
    return names.some(name => amounts[name] > Math.max(budget[name], before[name]))
  }
}
