/** Releases with a fault, written without a look at the comparison. */
import { type Release, shop, tracker } from '../release.ts'

export const RELEASES: readonly Release[] = [
  shop('a second product pushes the first out of the cart', ["{**request.session.get('cart', {}), ", '{']),
  shop('reviews are signed with the name of their reader', ['{{ review.user }}', '{{ user }}']),
  shop('the policy names another nonce than the page', ['nonce-{request.nonce}', 'nonce-{secrets.token_urlsafe(16)}']),
  shop('the date of an order loses its zone', ['date:"c"', 'date:"Y-m-d\\TH:i:s.u"']),
  shop('the search only matches the start of a name', ['name__icontains', 'name__istartswith']),
  tracker('a session lasts for 24 minutes instead of hours', ['86_400', '1440']),
  tracker('comments are escaped when stored and when shown', ["user, input['text'])", "user, h(input['text']))"]),
  tracker('closing a ticket closes all of its owner', [
    'SET state = ? WHERE id = ?',
    'SET state = ? WHERE owner = (SELECT owner FROM tickets WHERE id = ?)'
  ]),
  tracker('the statistics add each estimate only once', ['sum(points)', 'sum(DISTINCT points)']),
  tracker('tickets have the month in place of the minute', [
    'Time.now.utc.iso8601',
    "Time.now.utc.strftime('%FT%H:%m:%SZ')"
  ])
]
