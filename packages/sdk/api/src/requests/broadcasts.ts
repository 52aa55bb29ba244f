/** Broadcasts. The agent limits the size of their values. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { named } from '../schemas/primitive.ts'

const topic = named(NAMES.word)
export const topicParams = z.strictObject({ topic })
export const broadcastBody = z.strictObject({ topic, value: z.json().default(null) })
