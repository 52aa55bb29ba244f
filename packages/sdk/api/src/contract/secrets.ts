import type { RouteContract } from '../contract.ts'
import { list, one } from '../schemas/envelope.ts'
import * as secrets from '../schemas/secrets.ts'
import { found, waits } from './route-errors.ts'

export const secretContract = {
  'secret-list': {
    about: 'List secrets, without their values.', response: list('SecretList', secrets.secret), errors: []
  },
  'secret-show': {
    about: 'Show a secret, without its value.', response: one('Secret', secrets.secret), errors: found
  },
  'secret-set': {
    about: 'Set the value of a secret, or the roles that may read it.',
    response: one('SecretSet', secrets.secretWritten),
    errors: waits
  },
  'secret-remove': {
    about: 'Remove a secret.', response: one('SecretRemoved', secrets.secretRemoved), errors: [...waits, ...found]
  },
  'secret-rotate': {
    about: 'Encrypt all secrets with a new key. Only this response contains the new recovery key.',
    response: one('SecretKeyRotated', secrets.secretKeyRotated),
    errors: waits
  },
  'secret-found': {
    about: 'Make the first key of a new cluster. Only the first response contains the recovery key.',
    response: one('SecretKeyFounded', secrets.secretKeyFounded),
    errors: waits
  },
  'secret-unlock': {
    about: 'Make secrets readable with a recovery key, after all voters that had the key are lost.',
    response: one('SecretsUnlocked', secrets.secretsUnlocked),
    errors: waits
  }
} as const satisfies Readonly<Record<string, RouteContract>>
