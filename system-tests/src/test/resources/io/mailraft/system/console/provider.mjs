// Provider for OpenID Connect. Arguments: its port, and the callback of the console. Any password is right.
import { createRequire } from "node:module";

const { default: Provider } = await import(createRequire(import.meta.url).resolve("oidc-provider"));
const [port, callback] = process.argv.slice(2);
const GROUPS = { ann: ["staff", "postmasters"], eve: ["staff"] };

const provider = new Provider(`http://localhost:${port}`, {
  clients: [{ client_id: "mailraft", client_secret: "secret of the test", redirect_uris: [callback] }],
  claims: { email: ["email"], groups: ["groups"] },
  pkce: { required: () => true },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, email: id + "@example.com", groups: GROUPS[id] }) }),
});
provider.listen(Number(port), "127.0.0.1", () => console.log("listening"));
