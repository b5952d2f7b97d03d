// A real OpenID provider for SingleSignOnIT. Its sign-in form accepts any name and password. Unless max_age is given,
// an authentication is backdated by an hour, so that it is not recent.
//
// Environment: PORT, REDIRECT_URI, CLIENT_SECRET. Prints "listening", and "issued VALUE" for each code and token. It
// redeems the first code without responding, and prints "withheld".

import Provider from 'oidc-provider';

const HOUR_SECONDS = 3600;

const { PORT, REDIRECT_URI, CLIENT_SECRET } = process.env;

const provider = new Provider(`http://127.0.0.1:${PORT}`, {
  clients: [{ client_id: 'chat', client_secret: CLIENT_SECRET, redirect_uris: [REDIRECT_URI], require_auth_time: true }],
  claims: { profile: ['name', 'preferred_username', 'groups'], email: ['email'] },
  pkce: { required: () => true },
  findAccount: (_, login) => ({
    accountId: login,
    claims: () => ({ sub: login, preferred_username: login, name: `Dr. ${login}`, groups: ['staff'] }),
  }),
  // The chat is the provider's own application, so nobody is asked for consent.
  async loadExistingGrant({ oidc }) {
    if (!oidc.params.max_age) oidc.session.loginTs -= HOUR_SECONDS;
    const grant = new provider.Grant({ clientId: 'chat', accountId: oidc.session.accountId });
    grant.addOIDCScope('openid profile email');
    await grant.save();
    return grant;
  },
});

let hasWithheld = false;

provider.use(async (context, next) => {
  await next();
  if (context.path !== '/token' || context.status !== 200) return;
  for (const value of [context.oidc.params.code, context.body.id_token, context.body.access_token]) {
    console.log(`issued ${value}`);
  }
  if (hasWithheld) return;
  hasWithheld = true;
  console.log('withheld');
  await new Promise(() => {});
});

provider.listen(Number(PORT), '127.0.0.1', () => console.log('listening'));
