/** The part of every new release that is about stored variables: it fills them in, and checks that none goes wrong. */

import { isDeepStrictEqual } from 'node:util'
import {
  APPLICATION_LIMITS,
  givenNames,
  type ReleaseTemplates,
  referencesOf,
  type Templating,
  withoutGiven
} from '@hivemind/contracts'
import type { Caller, Loss } from '@hivemind/role'
import { type Release, type SecretUse, VARIABLE_SET } from '../kinds.ts'
import { listed, someOf } from '../lists.ts'
import type { Draft, PrivateParts, WantedService } from '../releases/draft.ts'
import { newSecret, type SecretStore } from '../secrets.ts'
import { type Application, ownValue, predecessorsOf, servicesOf } from '../state/applications.ts'
import type { Inventory } from '../state/inventory.ts'
import { reservedNameReasons } from '../state/ownership.ts'
import { adminReasons } from '../state/rights.ts'
import { Snapshot } from '../state/snapshot.ts'
import { namesIn, type RecordedSet, setsOf } from '../state/variable-sets.ts'
import { comparableTemplates, supportsVariables } from '../stored.ts'
import type { View } from '../view.ts'
import { Filler } from './filling.ts'
import {
  missingPasswordLoss,
  missingPasswords,
  namesInComposeFile,
  removedValueLoss,
  startsAlike,
  usesVariable
} from './missing-values.ts'
import { encodeTemplates, readTemplates, readVariables, type Variables } from './storage.ts'

/** What `app env` changes together with its release. */
export interface VariablesChange {
  readonly variables: Variables
  /** The names that get a value. */
  readonly assigned: readonly string[]
  readonly removed: readonly string[]
  readonly write: (release: number) => Promise<unknown>
}

export interface VariablesRequest extends Pick<Release, 'app' | 'origin'> {
  readonly services: readonly WantedService[]
  /** Absent if the command line sends no templates, or if the release that is repeated has none. */
  readonly templating?: (Pick<Templating, 'templates'> & Partial<Templating>) | undefined
  readonly change?: VariablesChange | undefined
}

/** Where a release keeps its templates, and the text of that secret if it has yet to be written. */
interface Kept {
  readonly use: SecretUse
  readonly text: string
}

interface Present {
  readonly application: Application | undefined
  readonly variables: Variables
  readonly onTrial: RecordedSet | undefined
  /** The templates of the wanted and of the serving release. */
  readonly wanted: ReleaseTemplates | undefined
  readonly serving: ReleaseTemplates | undefined
  readonly keepsTemplates: boolean
}

export async function fillVariables(
  request: VariablesRequest,
  { applications, rows, running }: Inventory,
  context: SecretStore & { readonly view: View; readonly caller: Pick<Caller, 'isAdmin' | 'scope'> }
): Promise<ReleaseVariables> {
  const application = applications.get(request.app)
  const { app, releases } = application ?? {}
  const { current, onTrial } = setsOf(request.app, app, rows(VARIABLE_SET.name))
  const needsAdmin = reservedNameReasons(request.app, new Snapshot(context.view), context.caller)
  const mayRead = context.caller.isAdmin || [...needsAdmin, ...adminReasons(application, running)].length === 0
  const [variables, wanted, serving] = await Promise.all([
    request.change?.variables ?? (mayRead ? readVariables(current, context) : blankVariables(current)),
    readTemplates(app && releases?.get(app.wanted), context),
    readTemplates(app && releases?.get(app.serving), context)
  ])
  const keepsTemplates = supportsVariables(context.view)
  return new ReleaseVariables(request, { application, variables, onTrial, wanted, serving, keepsTemplates })
}

/** With the real values, the limits on sizes would tell their lengths to a caller who may only plan. */
const blankVariables = (set: RecordedSet | undefined): Variables => ({
  changes: set?.changes ?? [],
  values: new Map(namesIn(set).map(name => [name, '']))
})

export class ReleaseVariables {
  readonly services: readonly WantedService[]
  readonly #kept: Kept | undefined
  readonly #request: VariablesRequest
  readonly #present: Present
  readonly #stored: ReadonlySet<string>
  readonly #templates: ReleaseTemplates | undefined
  readonly #filler: Filler

  constructor(request: VariablesRequest, present: Present) {
    this.#request = request
    this.#present = present
    this.#stored = new Set(namesIn(present.variables))
    this.#templates = request.templating && withoutGiven(request.templating.templates, this.#stored)
    this.#filler = new Filler(present.variables.values)
    this.services = request.services.map(one => this.#filler.fill(one, this.#templates ?? {}))
    this.#kept = present.keepsTemplates ? this.#templates && keep(this.#templates, present) : undefined
  }

  get fields(): Pick<Release, 'templates'> {
    return this.#kept === undefined ? {} : { templates: this.#kept.use }
  }

  /**
   * New templates need a release even if no service changes. A release without templates stays until there is
   * something to fill in, so that applying an unchanged file after an upgrade changes nothing.
   */
  complete(draft: Draft): Draft {
    const { wanted } = this.#present
    const areNew =
      wanted === undefined
        ? this.#kept !== undefined && this.#stored.size > 0
        : this.#templates !== undefined &&
          !isDeepStrictEqual(
            comparableTemplates(this.#templates, wanted, this.#stored),
            withoutGiven(wanted, this.#stored)
          )
    return areNew ? { ...draft, changed: true } : draft
  }

  async write(release: number, context: SecretStore): Promise<void> {
    if (this.#kept?.text) await context.writeSecret(this.#kept.use.secret, this.#kept.text)
    await this.#request.change?.write(release)
  }

  /** @param parts - those of the serving release */
  refusals(parts: PrivateParts, isAdminOnly: boolean): string[] {
    const { app, origin, templating } = this.#request
    const { variables, onTrial } = this.#present
    if (origin === 'apply' && onTrial !== undefined)
      return [`release ${onTrial.release} changes stored variables: wait for it, or run hivemind app rollback ${app}`]
    if (templating === undefined) return this.#stored.size === 0 ? [] : this.#untemplatedRefusals(parts)
    const { used, required, refusals } = this.#filler
    // A variable such as LD_PRELOAD chooses the code of a service, and anybody may store one before the first apply.
    const foreign = isAdminOnly ? variables.changes.flatMap(({ names, isAdmin }) => (isAdmin ? [] : names)) : []
    const again = `with hivemind app env set ${app}, or unset them`
    return [
      ...listed(
        `these stored variables cannot be read, so set them again ${again}`,
        [...this.#stored].filter(name => !variables.values.has(name))
      ),
      ...listed(
        `${app} is admin-only, so an admin must set the variables stored by others again ${again}`,
        foreign.filter(name => used.has(name))
      ),
      ...listed(
        'these variables were unset since the files were read, so try again',
        templating.stored?.filter(name => !this.#stored.has(name)) ?? []
      ),
      ...listed('the file requires a value for these variables', [...required]),
      ...listed(
        `that release uses variables that have no value now, so store them with hivemind app env set ${app}`,
        origin === 'rollback' ? this.#emptiedVariables() : []
      ),
      ...(this.#kept === undefined && this.#stored.size > 0
        ? ['the environments of its services are too large for stored variables: move long values into secret files']
        : []),
      ...this.#dotEnvRefusals(parts),
      ...refusals
    ]
  }

  losses(draft: Draft, parts: PrivateParts): Loss[] {
    const { app, origin, change } = this.#request
    if (origin === 'restart') return []
    const templatesOf = (service: string) => ownValue(this.#templates ?? {}, service)
    const changed = draft.services.filter(one => one.keeps === undefined)
    if (change !== undefined) {
      return change.removed.flatMap(name => {
        const users = changed.map(one => one.name).filter(service => usesVariable(templatesOf(service), name))
        return users.length === 0 ? [] : removedValueLoss(app, name, someOf(users))
      })
    }
    return changed.flatMap(service => {
      const before = this.#servingPart(service.name, parts)
      if (before !== undefined && startsAlike(service, { spec: before.spec, private: before.part ?? null })) return []
      const known = missingPasswords(before && ownValue(this.#present.serving ?? {}, before.name), this.#stored)
      const missing = missingPasswords(templatesOf(service.name), this.#stored).difference(known)
      return [...missing].map(name => missingPasswordLoss(app, name, service.name))
    })
  }

  get notes(): string[] {
    const given =
      this.#request.origin === 'apply' && this.#stored.size > 0
        ? Object.values(this.#templates ?? {}).flatMap(givenNames)
        : []
    return [
      ...listed(
        'these variables are stored, and override the shell and .env',
        this.#request.origin === 'env' ? [] : [...this.#filler.used].sort()
      ),
      ...listed('these variables are not stored, and come from your shell or env files', [...new Set(given)].sort())
    ]
  }

  get warnings(): string[] {
    const { origin, change } = this.#request
    const { onTrial } = this.#present
    const { used, unset } = this.#filler
    if (origin === 'apply') return [] // The command line has noted what is not set, with its line.
    const named = new Set(Object.values(this.#templates ?? {}).flatMap(namesInComposeFile))
    return [
      ...(onTrial === undefined ? [] : [`this ends release ${onTrial.release}, so its change of variables is undone`]),
      ...listed(
        'no environment or secret of the serving release uses these variables',
        change?.assigned.filter(name => !used.has(name)) ?? []
      ),
      ...listed('these variables have no value', origin === 'restart' ? [] : [...unset.intersection(named)].sort())
    ]
  }

  /** The variables that an earlier release would lack. Those that the serving one lacks too were unset on purpose. */
  #emptiedVariables(): string[] {
    const { variables, serving = {} } = this.#present
    const open = new Set(
      Object.values(serving)
        .flatMap(referencesOf)
        .flatMap(({ name, given }) => (given ? [] : name))
    )
    const unset = this.#request.services.flatMap(service => {
      const filler = new Filler(variables.values)
      const filled = filler.fill(service, this.#templates ?? {})
      return isDeepStrictEqual(filled.private, service.private) ? [] : [...filler.unset]
    })
    return [...new Set(unset)].filter(name => !open.has(name))
  }

  #servingPart(service: string, parts: PrivateParts) {
    const { application } = this.#present
    const serving = application === undefined ? [] : servicesOf(application, application.app.serving)
    const [before] = predecessorsOf(service, serving, this.services)
    return before && { name: before.name, spec: before.spec, part: parts.get(before.secret) }
  }

  /** Without templates nothing can be filled in, so a key that was rotated would come back. */
  #untemplatedRefusals(parts: PrivateParts): string[] {
    const { app, origin } = this.#request
    if (origin === 'apply')
      return [`${app} has stored variables, which this CLI does not support: use release 0.1.4 or later`]
    const differs = (one: WantedService) => !isDeepStrictEqual(one.private, this.#servingPart(one.name, parts)?.part)
    return origin === 'rollback' && this.services.some(differs)
      ? ['that release does not support stored variables, so it would restore old values: apply its file again']
      : []
  }

  /** The stored variables stand in for a missing `.env` only if they have all that the serving release got from it. */
  #dotEnvRefusals(parts: PrivateParts): string[] {
    const { app, templating } = this.#request
    const { serving } = this.#present
    const lost = this.services
      .filter(({ name }) => templating?.lackingDotEnv?.includes(name))
      .flatMap(({ name }) => {
        const before = this.#servingPart(name, parts)
        const keys = Object.keys(before?.part?.environment ?? {})
        const layers = ownValue(this.#templates ?? {}, name)?.environment ?? []
        const keysIn = (some: typeof layers): Set<string> =>
          new Set(some.flatMap(({ entries }) => Object.keys(entries)))
        const lacking = (named: ReadonlySet<string>): string[] => keys.filter(key => !named.has(key))
        if (serving === undefined) return lacking(keysIn(layers))
        const dotEnv = ownValue(serving, before?.name ?? '')?.environment.filter(({ isDotEnv }) => isDotEnv) ?? []
        const later = layers.slice(layers.findLastIndex(({ isDotEnv }) => isDotEnv))
        const fromDotEnv = keysIn(dotEnv)
        return lacking(keysIn(later)).filter(key => fromDotEnv.has(key))
      })
      .filter(name => !this.#stored.has(name))
    return lost.length === 0
      ? []
      : [
          `there is no .env, and the serving release has values that are not stored: ${someOf([...new Set(lost)])}. ` +
            `Store them with hivemind app env set ${app} --file .env. To drop them on purpose, apply with an empty .env`
        ]
  }
}

/**
 * Most releases change only an image, and share the secret of their templates. @returns undefined if none can hold them
 */
function keep(templates: ReleaseTemplates, { application, wanted }: Present): Kept | undefined {
  const use = application?.releases.get(application.app.wanted)?.templates
  if (use !== undefined && isDeepStrictEqual(templates, wanted)) return { use, text: '' }
  const text = encodeTemplates(templates)
  return text.length > APPLICATION_LIMITS.privateBytesMax ? undefined : { use: newSecret(text), text }
}
