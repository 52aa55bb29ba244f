import type { RouteContract } from '../contract.ts'
import * as access from '../schemas/access.ts'
import { one } from '../schemas/envelope.ts'
import { waits } from './route-errors.ts'

export const accessContract = {
  'access-show': {
    about: 'Show who the caller is, and whether a route is allowed.', response: one('Access', access.access), errors: []
  },
  'login': {
    about: 'Get an access token with the login of a person. Each login works once, for ten minutes.',
    response: one('SignedIn', access.signedIn),
    errors: waits
  },
  'logout': {
    about: 'Revoke the access token that the caller shows, if it is that of a person.',
    response: one('SignedOut', access.signedOut),
    errors: waits
  },
  'sign-on-begin': {
    about: 'Begin to sign in at the OpenID provider of the cluster.',
    response: one('SignOnBegun', access.signOnBegun),
    errors: ['HIVE_SIGN_ON', 'HIVE_BUSY']
  },
  'sign-on-finish': {
    about: 'Wait until the person has signed in, and get an access token.',
    response: one('SignOnFinished', access.signOnFinished),
    errors: ['HIVE_SIGN_ON', ...waits]
  },
  'https-show': {
    about: 'Show the HTTPS port of this agent, with its certificate.', response: one('Https', access.https), errors: []
  },
  'https-set': {
    about: 'Open, change or close the HTTPS port of this agent.',
    response: one('HttpsChanged', access.https),
    errors: ['HIVE_API_LISTEN', 'HIVE_API_CERTIFICATE']
  }
} as const satisfies Readonly<Record<string, RouteContract>>
