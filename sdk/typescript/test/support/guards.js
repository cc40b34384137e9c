/** Returns a handler for `auth.middleware`, which responds after a guard has admitted the visitor. */
export function behindGuard(required, respond = () => new Response()) {
  return async (_, visitor) => {
    await visitor.guard(...required);
    return respond(visitor);
  };
}

/** Returns the status with which a guard rejects a visitor, or 200. */
export async function statusOfGuard(visitor, ...required) {
  try {
    await visitor.guard(...required);
    return 200;
  } catch (error) {
    if (!error.response) throw error;
    return error.response.status;
  }
}
