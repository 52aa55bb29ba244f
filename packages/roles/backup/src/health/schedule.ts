/** Which part of a repository is read back when. restic divides its data files into parts by their names. Pure. */
import type { RepositoryHealth } from '@hivemind/contracts'
import { DAY_MS } from '../retention.ts'

/** `number` counts from 1. */
export interface Part {
  readonly number: number
  readonly of: number
}

export const WHOLE: Part = { number: 1, of: 1 }

/** Each day has its part, so any run of so many days covers all, and days that were missed are made up for. */
export function duePart({ dueAt, damage }: RepositoryHealth, days: number, now: number): Part | undefined {
  if (days === 0 || damage?.isConfirmed === true) return undefined
  const wasClockWrong = dueAt - now > 2 * DAY_MS
  if (damage !== undefined || wasClockWrong || now - dueAt >= days * DAY_MS) return WHOLE
  return now < dueAt ? undefined : { number: (Math.floor(dueAt / DAY_MS) % days) + 1, of: days }
}

export const nextDueAt = ({ dueAt }: RepositoryHealth, read: Part, now: number): number =>
  (read.of === 1 ? now : dueAt) + DAY_MS

export const isOverdue = ({ dueAt }: RepositoryHealth, days: number, now: number): boolean =>
  days > 0 && now - dueAt > DAY_MS
