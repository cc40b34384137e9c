/**
 * Calls of the browser's WebAuthn API, with the JSON forms of the server.
 *
 * Decision: these functions convert the binary fields themselves. Older browsers lack `toJSON`, and so do the
 * credentials of some password managers.
 */
import { decodeBase64, encodeBase64 } from './base64.js';
import type {
  AttestedCredential,
  CreationOptions,
  Descriptor,
  RequestOptions,
  SignedCredential,
} from './generated/types.gen.js';

/** Options of the browser's dialog. The mediation `conditional` offers passkeys in the autofill of a field. */
export type PasskeyDialog = Pick<CredentialRequestOptions, 'mediation' | 'signal'>;

export async function createCredential(options: CreationOptions, signal?: AbortSignal): Promise<AttestedCredential> {
  const publicKey = {
    ...options,
    challenge: decodeBase64(options.challenge),
    user: { ...options.user, id: decodeBase64(options.user.id) },
    excludeCredentials: options.excludeCredentials.map(decodeDescriptor),
  };
  const { id, type, response } = (await navigator.credentials.create({ publicKey, signal })) as PublicKeyCredential;
  const attestation = response as AuthenticatorAttestationResponse;
  const encoded = {
    clientDataJSON: encodeBase64(attestation.clientDataJSON),
    attestationObject: encodeBase64(attestation.attestationObject),
    transports: attestation.getTransports?.(),
  };
  return { id, rawId: id, type, response: encoded };
}

export async function getCredential(options: RequestOptions, dialog: PasskeyDialog): Promise<SignedCredential> {
  const publicKey = {
    ...options,
    challenge: decodeBase64(options.challenge),
    allowCredentials: options.allowCredentials.map(decodeDescriptor),
  };
  const { id, type, response } = (await navigator.credentials.get({ publicKey, ...dialog })) as PublicKeyCredential;
  const assertion = response as AuthenticatorAssertionResponse;
  const encoded = {
    clientDataJSON: encodeBase64(assertion.clientDataJSON),
    authenticatorData: encodeBase64(assertion.authenticatorData),
    signature: encodeBase64(assertion.signature),
    userHandle: assertion.userHandle && encodeBase64(assertion.userHandle),
  };
  return { id, rawId: id, type, response: encoded };
}

function decodeDescriptor({ id, type }: Descriptor): PublicKeyCredentialDescriptor {
  return { id: decodeBase64(id), type };
}
