/** Stops the import of the client on a Node that lacks something it uses, which would be a TypeError much later. */

// A browser has no Node to check.
if (globalThis.process?.versions?.node !== undefined) {
  const features = {
    'Promise.withResolvers': Promise.withResolvers,
    'Map.groupBy': Map.groupBy,
    'AbortSignal.any': AbortSignal.any,
    'URL.parse': URL.parse,
    'process.getBuiltinModule': process.getBuiltinModule
  }
  const [missing] = Object.entries(features).find(([, feature]) => feature === undefined) ?? []
  if (missing !== undefined)
    throw new Error(`@hivemind/api needs ${missing}, which Node ${process.versions.node} lacks; use Node 26 or later.`)
}
