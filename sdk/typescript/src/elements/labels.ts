/** The labels of the elements, in the languages of the hosted pages. */

const ENGLISH = {
  'sign-in': 'Sign in',
  'sign-out': 'Sign out',
  account: 'Account',
  'manage-account': 'Manage account',
  organization: 'Organization',
  organizations: 'Organizations',
  'no-organization': 'No organization',
  'select-organization': 'Select organization',
  'create-organization': 'Create organization',
  'manage-organization': 'Manage organization',
  'invite-members': 'Invite members',
  invitations: 'Invitations',
  failure: 'That did not work. Try again in a moment.',
};

type Labels = typeof ENGLISH;

const TRANSLATIONS: Record<string, Labels> = {
  de: {
    'sign-in': 'Anmelden',
    'sign-out': 'Abmelden',
    account: 'Konto',
    'manage-account': 'Konto verwalten',
    organization: 'Organisation',
    organizations: 'Organisationen',
    'no-organization': 'Keine Organisation',
    'select-organization': 'Organisation wählen',
    'create-organization': 'Organisation erstellen',
    'manage-organization': 'Organisation verwalten',
    'invite-members': 'Mitglieder einladen',
    invitations: 'Einladungen',
    failure: 'Das hat nicht funktioniert. Versuchen Sie es gleich noch einmal.',
  },
  es: {
    'sign-in': 'Iniciar sesión',
    'sign-out': 'Cerrar sesión',
    account: 'Cuenta',
    'manage-account': 'Gestionar la cuenta',
    organization: 'Organización',
    organizations: 'Organizaciones',
    'no-organization': 'Sin organización',
    'select-organization': 'Elegir una organización',
    'create-organization': 'Crear una organización',
    'manage-organization': 'Gestionar la organización',
    'invite-members': 'Invitar a miembros',
    invitations: 'Invitaciones',
    failure: 'No ha funcionado. Inténtalo de nuevo en un momento.',
  },
  fr: {
    'sign-in': 'Se connecter',
    'sign-out': 'Se déconnecter',
    account: 'Compte',
    'manage-account': 'Gérer le compte',
    organization: 'Organisation',
    organizations: 'Organisations',
    'no-organization': 'Aucune organisation',
    'select-organization': 'Choisir une organisation',
    'create-organization': 'Créer une organisation',
    'manage-organization': 'Gérer l’organisation',
    'invite-members': 'Inviter des membres',
    invitations: 'Invitations',
    failure: 'Cela n’a pas fonctionné. Réessayez dans un instant.',
  },
  ja: {
    'sign-in': 'ログイン',
    'sign-out': 'ログアウト',
    account: 'アカウント',
    'manage-account': 'アカウントを管理',
    organization: '組織',
    organizations: '組織',
    'no-organization': '組織なし',
    'select-organization': '組織を選択',
    'create-organization': '組織を作成',
    'manage-organization': '組織を管理',
    'invite-members': 'メンバーを招待',
    invitations: '招待',
    failure: '処理できませんでした。しばらくしてからもう一度お試しください。',
  },
  pt: {
    'sign-in': 'Entrar',
    'sign-out': 'Sair',
    account: 'Conta',
    'manage-account': 'Gerenciar conta',
    organization: 'Organização',
    organizations: 'Organizações',
    'no-organization': 'Sem organização',
    'select-organization': 'Escolher organização',
    'create-organization': 'Criar organização',
    'manage-organization': 'Gerenciar organização',
    'invite-members': 'Convidar membros',
    invitations: 'Convites',
    failure: 'Não funcionou. Tente novamente em instantes.',
  },
};

/** The attributes that replace a label, such as `label-sign-in`. */
export const LABEL_ATTRIBUTES = Object.keys(ENGLISH).map((name) => `label-${name}`);

/** Returns the language tag that applies to an element; empty if the page has none. */
export function languageOf(host: HTMLElement): string {
  return (host.closest<HTMLElement>('[lang]') ?? document.documentElement).lang;
}

/** Returns the source of an element's labels: its attribute, else its language, else English. */
export function labelsOf(host: HTMLElement): (name: keyof Labels) => string {
  const translation = TRANSLATIONS[languageOf(host).toLowerCase().replace(/-.*/, '')];
  return (name) => host.getAttribute(`label-${name}`) || (translation?.[name] ?? ENGLISH[name]);
}
