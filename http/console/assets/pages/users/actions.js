/** The actions on one user. */

import { action, deviceName, fullName, link, plural, providerName, t } from '../../lib/index.js';

/** @param {Api.ManagedUser} user */
export function userActions(user) {
  const path = { userId: user.id };
  const endsSessions = plural(user.sessionCount, 'Ends {count} session.', 'Ends {count} sessions.');
  return {
    edit: action({
      operation: 'PATCH /users/{userId}',
      path,
      role: 'admin',
      label: t('Save'),
      title: t('Profile'),
      current: user,
      fields: [
        { name: 'firstName', label: t('First name'), isHalf: true },
        { name: 'lastName', label: t('Last name'), isHalf: true },
        { name: 'email', label: t('Email address'), type: 'email', isRequired: true, isHalf: true },
        { name: 'phoneNumber', label: t('Phone number'), isHalf: true },
        { name: 'avatar', label: t('Picture URL'), type: 'url', isHalf: true },
        { name: 'externalId', label: t('External ID'), isHalf: true },
        { name: 'emailVerified', label: t('Email address is verified'), type: 'checkbox' },
      ],
      success: t('Profile saved.'),
    }),
    editMetadata: action({
      operation: 'PATCH /users/{userId}',
      path,
      role: 'admin',
      label: t('Save'),
      title: t('Metadata'),
      current: user,
      fields: [
        {
          name: 'metadata',
          label: t('User metadata'),
          type: 'json',
          isHalf: true,
          hint: t('The user can read and change it.'),
        },
        {
          name: 'appMetadata',
          label: t('Application metadata'),
          type: 'json',
          isHalf: true,
          hint: t('Only your servers can change it.'),
        },
      ],
      success: t('Metadata saved.'),
    }),
    setPassword: action({
      operation: 'PATCH /users/{userId}',
      path,
      role: 'admin',
      label: t('Set password'),
      description: endsSessions,
      fields: [{ name: 'password', label: t('New password'), type: 'password', isRequired: true }],
      success: t('Password saved.'),
    }),
    sendMail: action({
      operation: 'POST /users/{userId}/mails',
      path,
      role: 'support',
      label: t('Send mail'),
      icon: 'mail',
      description: t('The link goes to {email}. You do not see it.', { email: user.email }),
      obstacle: user.status === 'suspended' ? t('A suspended user receives no mail.') : undefined,
      initial: { kind: user.emailVerified ? 'password_reset' : 'verification' },
      fields: [{ name: 'kind', label: t('Kind of mail'), type: 'radios', choices: mailKinds(user) }],
      success: t('Mail sent to {email}.', { email: user.email }),
    }),
    unlock: action({
      operation: 'POST /users/{userId}/unlock',
      path,
      role: 'support',
      label: t('Unlock'),
      description: t('Forgets the failed attempts, so that the user can sign in at once.'),
      success: t('Account unlocked.'),
    }),
    reactivate: action({
      operation: 'POST /users/{userId}/reactivate',
      path,
      role: 'support',
      label: t('Reactivate'),
      description: t('The user can sign in again.'),
      success: t('User reactivated.'),
    }),
    resetSecondFactor: action({
      operation: 'DELETE /users/{userId}/mfa',
      path,
      role: 'support',
      label: t('Reset second factor'),
      isDestructive: true,
      description: `${t('Removes the authenticator app and the backup codes, and mails the user.')} ${endsSessions}`,
      success: t('Second factor removed.'),
    }),
    endSessions: action({
      operation: 'DELETE /users/{userId}/sessions',
      path,
      role: 'support',
      label: t('End all sessions'),
      isDestructive: true,
      description: endsSessions,
      success: ({ revokedCount }) => plural(revokedCount, 'Ended {count} session.', 'Ended {count} sessions.'),
    }),
    suspend: action({
      operation: 'POST /users/{userId}/suspend',
      path,
      role: 'support',
      label: t('Suspend user'),
      isDestructive: true,
      description: `${t('Blocks every login until you reactivate the user.')} ${endsSessions}`,
      success: t('User suspended.'),
    }),
    remove: action({
      operation: 'DELETE /users/{userId}',
      path,
      role: 'admin',
      label: t('Delete user'),
      isDestructive: true,
      description: `${t('Erases the account and its personal data for good.')} ${endsSessions}`,
      confirmation: fullName(user) || user.email,
      success: t('Deleted {name}.', { name: user.email }),
      next: () => link('users'),
    }),
    ...credentialActions(user.id),
  };
}

/** @param {string} userId */
function credentialActions(userId) {
  return {
    /** @param {Api.Session} session */
    endSession: ({ id, userAgent }) =>
      action({
        operation: 'DELETE /users/{userId}/sessions/{sessionId}',
        path: { userId, sessionId: id },
        role: 'support',
        label: t('End session'),
        isDestructive: true,
        description: t('Signs out {device}.', { device: deviceName(userAgent) }),
        success: t('Session ended.'),
      }),
    /** @param {Api.Passkey} passkey */
    removePasskey: ({ id, name }) =>
      action({
        operation: 'DELETE /users/{userId}/passkeys/{credentialId}',
        path: { userId, credentialId: id },
        role: 'support',
        label: t('Remove'),
        title: t('Remove passkey'),
        isDestructive: true,
        description: t('The user can no longer sign in with {name}.', { name }),
        success: t('Removed {name}.', { name }),
      }),
    /** @param {Api.LinkedIdentity} identity */
    removeIdentity: ({ provider }) =>
      action({
        operation: 'DELETE /users/{userId}/identities/{provider}',
        path: { userId, provider },
        role: 'support',
        label: t('Remove'),
        title: t('Remove provider'),
        isDestructive: true,
        description: t('The user can no longer sign in with {name}.', { name: providerName(provider) }),
        success: t('Removed {name}.', { name: providerName(provider) }),
      }),
  };
}

/**
 * @param {Api.ManagedUser} user
 * @returns {Choice[]}
 */
function mailKinds({ emailVerified }) {
  return [
    ...(emailVerified
      ? []
      : [{ value: 'verification', label: t('Verification'), hint: t('Confirms the email address.') }]),
    { value: 'password_reset', label: t('Password reset'), hint: t('Lets the user choose a new password.') },
    { value: 'magic_link', label: t('Magic link'), hint: t('Signs the user in once.') },
  ];
}
