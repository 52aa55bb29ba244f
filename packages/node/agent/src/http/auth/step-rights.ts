/** Tells a caller who can take the steps of a remedy that it may not take. This is advice, and permits nothing. */
import type { CommandWords, ShownStep, Step } from '@hivemind/base'
import { permissionOfLine } from '@hivemind/catalogue'
import { declared } from '@hivemind/control'
import { type Asker, missingRight } from '@hivemind/role/protocol'
import type { Applied } from '../../status/local-node.ts'
import { closedOperation } from './operator-writes.ts'

/** The commands for resources need an admin for some kinds. */
function writesClosedKind([, noun, verb, object = '']: CommandWords, control: Applied): boolean {
  if (noun !== 'resource' || (verb !== 'create' && verb !== 'change' && verb !== 'remove')) return false
  const [kind = ''] = object.split('/')
  return declared(control, 'admin').includes(kind) || closedOperation(control, kind, verb) !== null
}

function needsOf(command: CommandWords, asker: Asker, control: Applied): ShownStep['needs'] {
  const permission = permissionOfLine(command)
  if (permission === undefined) return undefined
  const { scoped, ownNode } = permission
  const needs = writesClosedKind(command, control) ? 'admin' : permission.needs
  const isInScope =
    asker.scope === undefined ||
    (scoped !== undefined && (scoped.grant === undefined || asker.scope.grants.includes(scoped.grant)))
  if (isInScope && (asker.permission === 'deployer' || missingRight({ needs, ownNode }, asker) === null))
    return undefined
  return needs === 'viewer' ? 'operator' : needs
}

/** @returns a function that marks the steps of a problem, and drops any mark that came with its report */
export const stepMarker =
  (asker: Asker, control: Applied) =>
  <Problem extends { readonly steps?: readonly Step[] | undefined }>(problem: Problem): Problem => {
    const steps = problem.steps?.map(({ text, command }): ShownStep => {
      const needs = command && needsOf(command, asker, control)
      return { text, ...(command && { command }), ...(needs && { needs }) }
    })
    return { ...problem, ...(steps && { steps }) }
  }
