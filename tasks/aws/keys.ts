/** Asymmetric KMS keys for signatures. */
import { GetPublicKeyCommand, KMSClient, ScheduleKeyDeletionCommand, SignCommand } from '@aws-sdk/client-kms';
import { createAccountCache, inOwnRegion } from './clients.ts';

const client = inOwnRegion(() => new KMSClient({}));
const publicKeys = createAccountCache<Promise<Uint8Array>>();

/** Returns the public key as SubjectPublicKeyInfo in DER. It never changes, so it is cached. */
export function publicKeyOf(keyArn: string): Promise<Uint8Array> {
  const known = publicKeys.get(keyArn);
  if (known !== undefined) return known;
  const asked = client()
    .send(new GetPublicKeyCommand({ KeyId: keyArn }))
    .then(({ PublicKey }) => {
      if (PublicKey === undefined) throw new Error(`the response of KMS lacks the public key of ${keyArn}`);
      return PublicKey;
    });
  publicKeys.set(keyArn, asked);
  asked.catch(() => publicKeys.delete(keyArn));
  return asked;
}

/**
 * Signs with ECDSA and SHA-256.
 * @param message at most 4,096 bytes (API reference: Sign)
 * @returns DER
 */
export async function signWith(keyArn: string, message: Uint8Array): Promise<Uint8Array> {
  const command = new SignCommand({
    KeyId: keyArn,
    Message: message,
    MessageType: 'RAW',
    SigningAlgorithm: 'ECDSA_SHA_256',
  });
  const { Signature } = await client().send(command);
  if (Signature === undefined) throw new Error(`the response of KMS lacks a signature by ${keyArn}`);
  return Signature;
}

/** Disables a key now. KMS deletes it after 30 days, until which the deletion can be cancelled. Can be repeated. */
export async function deleteKey(KeyId: string): Promise<void> {
  try {
    await client().send(new ScheduleKeyDeletionCommand({ KeyId, PendingWindowInDays: 30 }));
  } catch (error) {
    // Its deletion is pending already.
    if ((error as Error).name !== 'KMSInvalidStateException') throw error;
  }
}
