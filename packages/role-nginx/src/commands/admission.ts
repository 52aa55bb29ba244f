/** The ask that agents send during a rolling update. It has no command. */
import { ADMISSION, defineAsk } from '@hivemind/role'
import { admissionOf } from '../baselines/admission.ts'
import type { WebProxy } from '../proxy.ts'
import type { RouteAsks } from './lookup.ts'

export const admissionAsks = (proxy: WebProxy): RouteAsks => ({
  [ADMISSION.ask]: defineAsk(ADMISSION.input, async (input, { view }) => {
    const routes = proxy.situation(view).routes.map(({ route }) => route)
    return await admissionOf(input, routes, view)
  }, { needs: 'viewer', local: true })
})
