/** The asks that are sent during a rolling update, and at the end of a drain. They have no commands. */
import { ADMISSION, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { admissionOf } from '../instances/readiness.ts'
import type { WebProxy } from '../proxy.ts'
import type { RouteAsks } from './lookup.ts'

export const admissionAsks = (proxy: WebProxy): RouteAsks => ({
  [ADMISSION.ask]: defineAsk(
    ADMISSION.input,
    async (input, { view }) => {
      const routes = proxy.status(view).routes.map(({ route }) => route)
      return await admissionOf(input, routes, { ...view, services: proxy.own.redirect(view.services) })
    },
    { needs: 'viewer', local: true }
  ),
  readiness: defineAsk(z.strictObject({}), async (_, context) => ({ obstacle: await proxy.readiness(context) }), {
    needs: 'viewer',
    local: true
  })
})
