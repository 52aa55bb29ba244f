/** What a change takes away from the visitors of routes. Pure. */

import type { DeclaredImpact } from '@hivemind/contracts'
import type { ProposedChange } from '@hivemind/role'
import { type Certificate, lacksChain, readCertificate } from './certificate.ts'
import type { Config } from './config.ts'
import { isStaging } from './transitions.ts'
import { isFor, type View } from './view.ts'
import { warningOf } from './warning-types.ts'

export function lossesOf(
  change: ProposedChange<Pick<Config, 'directory'>>,
  { certificates, httpsHosts }: Pick<View, 'certificates' | 'httpsHosts'>,
  { directory }: Pick<Config, 'directory'>,
  now: number
): DeclaredImpact[] {
  const isValid = ({ expiresAt }: Certificate): boolean => Date.parse(expiresAt) > now
  const valid = certificates.filter(isValid)
  if (change.type === 'settings' && isStaging(change.config.directory) && !isStaging(directory)) {
    return valid
      .filter(({ source }) => source === 'acme')
      .map(({ name }) =>
        warningOf('staging-ca', `renews ${name} next time with a staging CA, whose certificates no browser trusts`)
      )
  }
  if (change.type !== 'resource') return []
  const lost = valid.find(({ id }) => id === change.before?.id)
  if (lost === undefined) return []
  const next = change.after === null ? '' : readCertificate(change.after)
  const losesChain = typeof next !== 'string' && lacksChain(next) && !lacksChain(lost)
  const left = [...valid.filter(one => one !== lost), ...(typeof next !== 'string' && isValid(next) ? [next] : [])]
  return httpsHosts
    .filter(host => isFor(host, lost) && !left.some(one => isFor(host, one)))
    .map(
      (host): DeclaredImpact => ({
        kind: 'unprotects',
        name: host,
        text: `leaves the route of ${host} without a valid certificate`,
        remedy: 'First add or import another certificate for that host.'
      })
    )
    .concat(
      losesChain
        ? [
            {
              kind: 'unprotects',
              name: lost.name,
              text: `replaces the certificate ${lost.name} with one whose chain is missing`,
              remedy: 'Import the full chain, such as fullchain.pem.'
            }
          ]
        : []
    )
}
