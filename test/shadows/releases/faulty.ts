/** Releases with a fault, written together with the comparison. */
import { type Release, shop, tracker } from '../release.ts'

export const RELEASES: readonly Release[] = [
  shop('the login form has an empty CSRF token', [
    '{% csrf_token %}{{ form',
    '<input type="hidden" name="csrfmiddlewaretoken" value="">{{ form'
  ]),
  shop('the session cookie is for another domain', ['USE_I18N', "SESSION_COOKIE_DOMAIN='a.test', USE_I18N"]),
  shop('pages may be framed', ["'django.middleware.clickjacking.XFrameOptionsMiddleware',", '']),
  shop('the cart shows no shipping', ["'total': total_of(lines)", "'total': sum(one.cents * n for one, n in lines)"]),
  shop('a checkout of two products fails', ['    placed = ', '    assert len(lines) < 2\n    placed = ']),
  tracker('the session cookie expires at once', ['expire_after: 86_400', 'expire_after: 0']),
  tracker('a random field is empty', ['SecureRandom.hex(5)', "''"]),
  tracker('comments are not escaped', ['h comment["text"]', 'comment["text"]']),
  tracker('the statistics count closed tickets', [" FROM tickets WHERE state = 'open'", ' FROM tickets']),
  tracker('new tickets are an hour old', ['Time.now.utc.iso8601', '(Time.now - 3600).utc.iso8601'])
]
