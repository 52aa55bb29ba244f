/**
 * Tokens of a cluster that continues from an older state. The entries that revoked some of them may be lost, and nobody
 * can tell which, so all of them end.
 */
import type { WallMs } from '@hivemind/base'
import { allTokens, type Control, type Draft, endOfToken } from '@hivemind/control'

type Content = Pick<Draft, 'type' | 'body'>

/** Entries that end all access tokens and login links. */
export const accessRevocations = (control: Control): readonly Content[] =>
  allTokens(control).map(token => endOfToken(control, token))

/** Entries that revoke the join tokens that can still be used. */
export const joinRevocations = ({ tokens }: Control, now: WallMs): readonly Content[] => [...tokens.values()]
  .filter(({ revoked, usesLeft, expiresAt }) => !revoked && usesLeft > 0 && expiresAt > now)
  .map(({ id }) => ({ type: 'token-revoked', body: { id } }))
