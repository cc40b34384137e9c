/** Decodes base64 or base64url. */
export function decodeBase64(text: string): Uint8Array<ArrayBuffer> {
  const binary = atob(text.replace(/-/g, '+').replace(/_/g, '/'));
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}

/** Encodes base64url without padding. */
export function encodeBase64(bytes: ArrayBuffer | Uint8Array): string {
  const binary = Array.from(new Uint8Array(bytes), (byte) => String.fromCharCode(byte)).join('');
  return btoa(binary).replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '');
}

/** Returns random bytes as base64url. `crypto.randomUUID` exists only on pages with HTTPS. */
export function randomKey(bytes = 16): string {
  return encodeBase64(crypto.getRandomValues(new Uint8Array(bytes)));
}
