/** The fields that choose who may use an application. */

import { t } from '../../lib/index.js';

const isShown = (/** @type {Values} */ values) => values.local.audience === 'selected';

/** @type {Field<'local.audience' | `access.allow.${'groupIds' | 'userIds' | 'organizationIds'}`>[]} */
export const AUDIENCE_FIELDS = [
  {
    name: 'local.audience',
    label: t('Who may use this application'),
    type: 'radios',
    isRequired: true,
    choices: [
      { value: 'all', label: t('Every user'), hint: t('Includes people who register themselves.') },
      { value: 'selected', label: t('Only selected people'), hint: t('If you select nothing, nobody can sign in.') },
    ],
  },
  { name: 'access.allow.groupIds', label: t('Groups'), type: 'groups', isShown },
  { name: 'access.allow.userIds', label: t('Users'), type: 'users', isShown },
  { name: 'access.allow.organizationIds', label: t('Organizations'), type: 'organizations', isShown },
];

/**
 * Returns the access rule of a new application.
 * @param {Values} values
 */
export function accessOf({ local, access }) {
  return { allow: local?.audience === 'all' ? null : { ...access?.allow } };
}
