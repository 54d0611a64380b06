# Exceptions for the linter in OpenApiToolsTest.
openapi.json:
  # Health checks take no input and need no account.
  operation-4xx-response:
    - '#/paths/~1healthz/get/responses'
    - '#/paths/~1readyz/get/responses'
