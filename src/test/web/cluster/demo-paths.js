// Resolves modules as the demo page does, which serves the cluster view's files beside its own.

export function resolve(specifier, context, next) {
  const isDemo = context.parentURL?.includes('/holdfast/demo/');
  return next(isDemo ? specifier.replace('./cluster/', '../web/cluster/') : specifier, context);
}
