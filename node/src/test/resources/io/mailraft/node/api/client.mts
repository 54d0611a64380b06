// Calls of a client with the types that openapi-typescript has generated. OpenApiToolsTest compiles and runs this file.
import createClient from "openapi-fetch";
import type { paths } from "./mailraft.d.ts";

declare global {
  const process: { argv: string[]; env: Record<string, string | undefined> };
}

const mailraft = createClient<paths>({ baseUrl: process.argv[2] });

const sent = await mailraft.POST("/v1/messages", {
  body: { from: "shop@example.com", to: ["ada@example.net"], subject: "Typed", text: "Hello" },
});
const id: string = sent.data!.id;
const read = await mailraft.GET("/v1/messages/{id}", { params: { path: { id } } });
console.log("recipient", read.data!.deliveries[0].recipient);

const status = await mailraft.GET("/v1/admin/status");
const cluster: string | undefined = status.data?.cluster;
console.log("admin", status.response.status, status.error?.status, cluster);

/** Never runs. The compiler fails if one of the expected errors is missing. */
export async function wrongCalls() {
  await mailraft.POST("/v1/admin/dkim-keys", { body: { domain: "example.com" } });
  // @ts-expect-error: a domain is a string.
  await mailraft.POST("/v1/admin/dkim-keys", { body: { domain: 1 } });
  // @ts-expect-error: a subject is a string.
  await mailraft.POST("/v1/messages", { body: { from: "shop@example.com", to: "ada@example.net", subject: {} } });
  // @ts-expect-error: there is no such path.
  await mailraft.GET("/v1/missing");
  // @ts-expect-error: the response has no such field.
  return status.data?.missing;
}
