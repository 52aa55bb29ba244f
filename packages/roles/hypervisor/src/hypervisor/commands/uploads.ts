/** The ask with which a client sends the bytes that another ask wants of its files. */
import { type Ask, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { PART_BYTES, type Uploads } from '../images/uploads.ts'

const part = z.strictObject({ id: z.uuid(), content: z.string().max(2 * PART_BYTES).nullable() })

/** Only the caller of the other ask knows the ids. */
export const uploadPartAsk = (uploads: Uploads): Ask => defineAsk(part,
  ({ id, content }) => uploads.receive(id, content),
  { local: true, needs: 'operator', ownNode: true, scoped: { app: null }, audit: false })
