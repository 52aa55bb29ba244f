/** The events with which admins change users, and the resources that hold the result. */
import { defineEvent, defineKind, text } from '@hivemind/role'
import { z } from 'zod'

const name = text().min(1).max(64)
const publicKey = text().min(1).max(2_000)

export const ACCOUNT_SET = defineEvent('account.set', { name, publicKey }, { needs: 'admin' })
export const ACCOUNT_REMOVED = defineEvent('account.removed', { name }, { needs: 'admin' })

export const ACCOUNT = defineKind('account', {
  name,
  publicKey: publicKey.optional().describe('Absent once the user is removed.'),
  eventIndex: z.int().describe('The log index of the last event that was applied to this user.')
})
