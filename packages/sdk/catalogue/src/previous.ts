/** What the agent and the command line must know about the shipped roles of the previous release. */
import type { Impact, LossKind } from '@hivemind/base'

type LossText = readonly [text: RegExp, kind: LossKind, name: string]

/** The texts with which the roles of 0.1.8 announce losses. `$1` in a name stands for the text's first group. */
const LOSS_TEXTS: Readonly<Record<string, readonly LossText[]>> = {
  accounts: [
    [/^(?:enables the disabled|restores access for the) user ([^\s,]+)/, 'opens', 'user/$1'],
    [/^removes the (?:expiry date|quota) of the user (\S+)/, 'unprotects', 'user/$1']
  ],
  'hivemind-backup': [[/^deletes \d+ of the \d+ backups of (\S+)/, 'deletes', 'backups/$1']],
  certificates: [[/^leaves the route of (\S+) without a valid certificate/, 'unprotects', '$1']],
  dns: [
    [/^deletes all records of (\S+) on /, 'deletes', 'dns/$1'],
    [/^lets any client query the name servers;/, 'opens', 'dns/clients'],
    [/^lets .* transfer the zones without a key/, 'opens', 'dns/transfer']
  ],
  nginx: [
    [/^removes .*? of (\S+?)\/?(?:, which opens it| and allows access)/, 'opens', '$1'],
    [/^allows access to (\S+?)\/? with either/, 'opens', '$1'],
    [/^opens (\S+?)\/? to .*, (?:beyond|while) /, 'opens', '$1']
  ],
  placement: [[/^drops the snapshot of (\S+) from before/, 'deletes', 'snapshots/$1']],
  'ssh-proxy': [[/^takes \S+ out of "deny"/, 'opens', 'ssh-proxy/deny']]
}

/** A role of 0.1.8 only announces its losses, and its agent refuses none. So the command must recognise them. */
export function impactOfText(role: string, text: string): Impact {
  for (const [pattern, kind, name] of Object.hasOwn(LOSS_TEXTS, role) ? (LOSS_TEXTS[role] ?? []) : []) {
    const [found, object = ''] = pattern.exec(text) ?? []
    if (found !== undefined) return { kind, name: name.replace('$1', () => object), text, group: role }
  }
  return text
}
