/** What the audit log records about calls between agents. The input is unchecked, because refusals are recorded too. */
import { authorAt, callerIn } from './actors.ts'
import type { AuditRecord } from './audit-log.ts'

/** @param node - the name of the caller's node */
export type CallAudit = (
  input: Readonly<Record<string, unknown>>,
  node: string
) => {
  readonly refused: AuditRecord
  /** Absent if a success is not recorded. */
  readonly done?: AuditRecord | undefined
  /** Whether an error of the handler also counts as a refusal. */
  readonly recordsErrors?: true
  /** Whether the call is carried out even if its actor has used up its records. */
  readonly isExempt?: boolean
}

export const roleRestart: CallAudit = ({ role, author, reason }, node) => {
  const caller = callerIn(authorAt(String(author), node))
  const object = String(role).slice(0, 64)
  return {
    refused: { event: 'role-refused', ...caller, object: `${object} restart` },
    done: { event: 'role-restarted', ...caller, object, ...reasonIn(reason) }
  }
}

export const debugChange: CallAudit = ({ change, actor }, node) => {
  const caller = callerIn(authorAt(String(actor), node))
  const { logLevel, trace, reason } = Object(change) as Record<string, unknown>
  const parts = [logLevel && `log-level ${logLevel}`, trace !== undefined && `trace ${trace ? 'on' : 'off'}`]
  return {
    refused: { event: 'call-refused', ...caller, object: 'debug-set' },
    done: { event: 'debug-changed', ...caller, object: parts.filter(Boolean).join(', '), ...reasonIn(reason) }
  }
}

/** A role works for all callers, so one of them must not be able to get it refused. */
export const secretUse =
  (verb: string): CallAudit =>
  ({ role, name = 'all secrets', actor = 'an admin' }, from) => {
    const who = role === undefined ? String(actor) : `role:${role}`
    const record = { actor: who.slice(0, 256), from, object: `${verb} ${name}`.slice(0, 256) }
    return {
      refused: { event: 'secret-refused', ...record },
      done: { event: 'secret-used', ...record },
      recordsErrors: true,
      isExempt: role !== undefined
    }
  }

/** For a call that neither uses a value nor changes who can. */
export const secretError =
  (verb: string): CallAudit =>
  (...call) => ({ ...secretUse(verb)(...call), done: undefined })

const reasonIn = (text: unknown): Pick<AuditRecord, 'reason'> => (text ? { reason: String(text).slice(0, 4_000) } : {})
