// Made by `npm run docs -- --fix` from the code of the roles; edit there.
import type { LiteQuery } from '@hivemind/command/clients'
import { client as dns } from '@hivemind/role-dns/lite-client'

export const LITE_QUERIES: readonly LiteQuery[] = [dns]
