/** The schema of a name, with a message that says its form. */
import type { NameForm } from '@hivemind/base'
import * as z from 'zod'

export const named = ({ pattern, expected }: NameForm) => z.string().regex(pattern, `expected ${expected}`)
