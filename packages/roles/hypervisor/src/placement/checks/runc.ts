/** Hypervisors whose runc lets a prepared image out of its container. Pure. */
import type { Problem, ResourceRow } from '@hivemind/role'
import { UNKNOWN_RUNC } from '../../shared/facts.ts'
import type { PlacementView } from '../view.ts'

/** Kinds of the core, which say who has which permission. */
export const ACCESS_KINDS = ['person', 'access-token']
const NAMES_SHOWN = 3

/** One for each version. `doctor` and `plan` show them, whether they are problems or not. */
export function runcWarnings ({ hosts }: Pick<PlacementView, 'hosts'>): readonly Problem[] {
  const exposed = [...hosts.values()]
    .flatMap(({ name, offer }) => offer?.runc === undefined ? [] : [{ name, ...offer.runc }])
    .filter(({ version, escapes }) => escapes.length > 0 || version === UNKNOWN_RUNC)
  return [...Map.groupBy(exposed, ({ version }) => version)].map(([version, nodes]) => {
    const names = nodes.map(({ name }) => name).sort()
    const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
    const escapes = new Set(nodes.flatMap(({ escapes }) => escapes))
    const found = version === UNKNOWN_RUNC
      ? '"runc --version" gives no version that rules out known escapes'
      : `runc ${version} has known escapes (${[...escapes].join(', ')})`
    return {
      type: 'runc-escapes', object: `runc/${version}`, severity: 'warning', adminOnly: true,
      cause: `${found}, so a prepared image may become root on ${names.slice(0, NAMES_SHOWN).join(', ')}${more}`,
      remedy: 'Put runc 1.3.3 or later from https://github.com/opencontainers/runc/releases on each hypervisor as ' +
        '/usr/local/sbin/runc, make it executable, and run: hivemind role update hypervisor --set ' +
        'runc=/usr/local/sbin/runc'
    }
  })
}

/** Single sign-on names a permission for each group. */
function admitsOperator ({ kind, definition }: ResourceRow, now: number): boolean {
  if (!ACCESS_KINDS.includes(kind)) return false
  const { permission, expiresAt = Infinity, groups = {} } = definition
  return Number(expiresAt) > now && [permission, ...Object.values(Object(groups) as object)].includes('operator')
}

/** Admins are root on every node anyway. */
export const runcProblems = (view: Pick<PlacementView, 'hosts' | 'rows'>, now: number): readonly Problem[] =>
  [...view.rows.values()].some(row => admitsOperator(row, now)) ? runcWarnings(view) : []
