// A real OpenID provider whose only user logs in and consents at once. It has a client for each way
// of authenticating at the token endpoint, named like that way.
//
// usage: node login.mjs SECRET [userinfo]     prints `issuing as URL` once it answers

import { createServer } from 'node:http';
import process from 'node:process';

import { Provider } from 'oidc-provider';

const user = {
  sub: 'alice',
  email: 'alice@example.com',
  email_verified: true,
  groups: ['operators'],
};

const server = createServer();
server.listen(0, '127.0.0.1', () => {
  const issuer = `http://127.0.0.1:${server.address().port}`;
  const provider = new Provider(issuer, {
    clients: ['client_secret_basic', 'client_secret_post', 'none'].map((method) => ({
      client_id: method,
      client_secret: process.argv[2],
      token_endpoint_auth_method: method,
      redirect_uris: ['https://halo.example.com/auth/callback'],
    })),
    claims: { email: ['email', 'email_verified'], profile: ['groups'] },
    // By default the user's claims are only at the UserInfo endpoint.
    conformIdTokenClaims: process.argv[3] === 'userinfo',
    features: { devInteractions: { enabled: false } },
    findAccount: () => ({ accountId: user.sub, claims: () => user }),
  });
  const answer = provider.callback();
  server.on('request', async (request, response) => {
    if (!request.url.startsWith('/interaction/')) {
      return answer(request, response);
    }
    const { params } = await provider.interactionDetails(request, response);
    const grant = new provider.Grant({ accountId: user.sub, clientId: params.client_id });
    grant.addOIDCScope(params.scope);
    return provider.interactionFinished(request, response, {
      login: { accountId: user.sub },
      consent: { grantId: await grant.save() },
    });
  });
  process.stdout.write(`issuing as ${issuer}\n`);
});
