//! Texts of mails, in all supported languages.

use std::sync::Arc;

use super::message::MailKind;
use crate::extension::Extension;

/// Language of a mail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// `en`
    English,
    /// `es`
    Spanish,
}

/// Texts for one purpose.
#[derive(Clone, Copy)]
pub struct Texts {
    /// Subject up to the product name.
    pub subject: &'static str,
    /// Introduction.
    pub lead: &'static str,
    /// Label of the link.
    pub button: &'static str,
    /// Advice for a recipient who did not cause the mail.
    pub otherwise: &'static str,
}

/// A mail of an extension, which lists it in [`Extension::mails`].
pub struct MailType {
    /// Name of the mail in the outbox. It is unique among all extensions, and never changes after a release.
    pub name: &'static str,
    pub english: Texts,
    pub spanish: Texts,
}

impl MailType {
    /// Returns the purpose, for the content of a mail.
    pub fn kind(&self) -> MailKind {
        MailKind::Extension(self.name.into())
    }
}

impl Texts {
    /// Returns the subject with the product name.
    pub fn subject(&self, brand: &str) -> String {
        format!("{}{brand}", self.subject)
    }
}

impl Language {
    /// Returns the language of a BCP 47 tag; English if it is not supported.
    pub fn of(tag: &str) -> Self {
        let primary = tag.split(['-', '_']).next().unwrap_or_default();
        if primary.eq_ignore_ascii_case("es") { Self::Spanish } else { Self::English }
    }

    /// Returns the language's tag.
    pub const fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::Spanish => "es",
        }
    }

    /// Returns the greeting, with the name if there is one.
    pub fn greeting(self, name: Option<&str>) -> String {
        match (self, name) {
            (Self::English, Some(name)) => format!("Hello {name},"),
            (Self::English, None) => "Hello,".into(),
            (Self::Spanish, Some(name)) => format!("Hola, {name}:"),
            (Self::Spanish, None) => "Hola:".into(),
        }
    }

    /// Returns the introduction of an invitation that names its sender.
    pub fn invited_by(self, sender: &str) -> String {
        match self {
            Self::English => format!("{sender} has invited you to join an organization."),
            Self::Spanish => format!("{sender} te ha invitado a unirte a una organización."),
        }
    }

    /// Returns the sentence before the link as text.
    pub const fn link_hint(self) -> &'static str {
        match self {
            Self::English => "If the button does not work, copy this link into your browser:",
            Self::Spanish => "Si el botón no funciona, copia este enlace en tu navegador:",
        }
    }

    /// Returns a sentence about the validity of a link.
    pub fn validity(self, milliseconds: u64) -> String {
        let minutes = (milliseconds / 60_000).max(1);
        let (count, one, many) = match (self, minutes) {
            (Self::English, 4320..) => (minutes / 1440, "day", "days"),
            (Self::Spanish, 4320..) => (minutes / 1440, "día", "días"),
            (Self::English, 120..) => (minutes / 60, "hour", "hours"),
            (Self::Spanish, 120..) => (minutes / 60, "hora", "horas"),
            (Self::English, _) => (minutes, "minute", "minutes"),
            (Self::Spanish, _) => (minutes, "minuto", "minutos"),
        };
        let unit = if count == 1 { one } else { many };
        match self {
            Self::English => format!("The link works once, for {count} {unit}."),
            Self::Spanish => format!("El enlace sirve una sola vez, durante {count} {unit}."),
        }
    }

    /// Returns the texts for a purpose; `None` for a mail that no extension lists.
    pub fn texts(self, kind: &MailKind, extensions: &[Arc<dyn Extension>]) -> Option<Texts> {
        let mut mails = extensions.iter().flat_map(|extension| extension.mails());
        match (self, mails.find(|mail| mail.kind() == *kind)) {
            (Self::English, Some(mail)) => Some(mail.english),
            (Self::Spanish, Some(mail)) => Some(mail.spanish),
            (Self::English, None) => english(kind),
            (Self::Spanish, None) => spanish(kind),
        }
    }
}

const fn english(kind: &MailKind) -> Option<Texts> {
    Some(match kind {
        MailKind::Verification => Texts {
            subject: "Verify your email address for ",
            lead: "An account was created with this email address. If you created it, please confirm the address.",
            button: "Verify email address",
            otherwise: "If you did not create this account, ignore this email.",
        },
        MailKind::PasswordReset => Texts {
            subject: "Reset your password for ",
            lead: "We received a request to reset the password of your account.",
            button: "Choose a new password",
            otherwise: "If you did not request this, ignore this email. Your password will not change.",
        },
        MailKind::MagicLink => Texts {
            subject: "Sign in to ",
            lead: "Use this link to sign in.",
            button: "Sign in",
            otherwise: "Do not share this link. If you did not request it, ignore this email.",
        },
        MailKind::AlreadyRegistered => Texts {
            subject: "You already have an account with ",
            lead: "Someone tried to sign up with this email address, but it already has an account. You can sign in or reset your password.",
            button: "Sign in",
            otherwise: "If this was not you, ignore this email. Your account has not changed.",
        },
        MailKind::AccessRemoved => Texts {
            subject: "Choose a new password for ",
            lead: "You signed in with this email address before it was verified. Someone else could have set up the account, so we removed its old password, passkeys and linked accounts.",
            button: "Choose a new password",
            otherwise: "If you did not sign in, someone else can read your email. Change the password of your mailbox.",
        },
        MailKind::EmailChange => Texts {
            subject: "Confirm your new email address for ",
            lead: "We received a request to use this email address for an existing account. Confirm it to replace the current address.",
            button: "Use this address",
            otherwise: "If you did not request this, ignore this email.",
        },
        MailKind::EmailChanged => Texts {
            subject: "Your email address was changed for ",
            lead: "Your account has a new email address. If you changed it, no action is necessary. If it was not you, use this link: it restores this address, signs out all devices and removes all passwords and other sign-in methods.",
            button: "Undo the change",
            otherwise: "After that, choose a new password.",
        },
        MailKind::Invitation => Texts {
            subject: "You are invited to an organization on ",
            lead: "You have been invited to join an organization.",
            button: "View the invitation",
            otherwise: "If you did not expect this invitation, ignore this email.",
        },
        MailKind::AttachmentsEnded => Texts {
            subject: "Check your organizations on ",
            lead: "Someone else may have used your account before you verified this address. Access that the account gave to others has therefore ended:",
            button: "View your organizations",
            otherwise: "If you set these up yourself, create or enable them again. If you do not know an organization, delete or leave it.",
        },
        MailKind::ScimTokenEnded => Texts {
            subject: "A SCIM token has ended on ",
            lead: "The member who issued a SCIM token of your organization no longer has the permission for it. A directory with this token can no longer add or deactivate users.",
            button: "View your organizations",
            otherwise: "Issue a new token and enter it in your directory.",
        },
        MailKind::AuthorLeft => Texts {
            subject: "Review the webhooks and connections of a former member on ",
            lead: "A member has left your organization. The webhooks and connections that this person set up remain. A webhook receives your events, and a connection signs your members in.",
            button: "View your organizations",
            otherwise: "Disable or delete each one that your organization does not control.",
        },
        MailKind::CertificateExpiring => Texts {
            subject: "A single sign-on certificate expires soon on ",
            lead: "The SAML certificate of your organization’s identity provider expires soon. Many identity providers then stop signing users in.",
            button: "View your organizations",
            otherwise: "Renew the certificate at your identity provider. If the connection has no metadata URL, enter the new metadata with a setup link.",
        },
        MailKind::MfaReset => Texts {
            subject: "Your second factor was removed on ",
            lead: "An administrator has removed the authenticator app and the backup codes of your account, and signed out all devices. Sign in and set up a new app.",
            button: "Go to your account",
            otherwise: "If you did not ask for this, change your password and contact support at once.",
        },
        MailKind::Extension(_) => return None,
    })
}

const fn spanish(kind: &MailKind) -> Option<Texts> {
    Some(match kind {
        MailKind::Verification => Texts {
            subject: "Verifica tu correo electrónico para ",
            lead: "Se ha creado una cuenta con esta dirección de correo electrónico. Si la has creado tú, confirma la dirección.",
            button: "Verificar correo electrónico",
            otherwise: "Si no has creado esta cuenta, ignora este mensaje.",
        },
        MailKind::PasswordReset => Texts {
            subject: "Restablece tu contraseña de ",
            lead: "Alguien, probablemente tú, ha pedido una contraseña nueva para tu cuenta.",
            button: "Elegir una contraseña nueva",
            otherwise: "Si no has sido tú, ignora este mensaje: tu contraseña sigue siendo la misma.",
        },
        MailKind::MagicLink => Texts {
            subject: "Inicia sesión en ",
            lead: "Usa este enlace para iniciar sesión.",
            button: "Iniciar sesión",
            otherwise: "Si no has pedido iniciar sesión, ignora este mensaje y no des el enlace a nadie.",
        },
        MailKind::AlreadyRegistered => Texts {
            subject: "Ya tienes una cuenta en ",
            lead: "Alguien, probablemente tú, ha intentado registrarse con esta dirección, que ya tiene una cuenta. Puedes iniciar sesión o pedir allí una contraseña nueva.",
            button: "Iniciar sesión",
            otherwise: "Si no has sido tú, ignora este mensaje: nada ha cambiado.",
        },
        MailKind::AccessRemoved => Texts {
            subject: "Elige una contraseña nueva para ",
            lead: "Has iniciado sesión con esta dirección de correo electrónico, y nadie había demostrado antes que fuera suya. Lo que se había configurado en la cuenta hasta entonces podía ser de otra persona, así que se ha eliminado: la contraseña anterior, las llaves de acceso y las cuentas vinculadas ya no sirven.",
            button: "Elegir una contraseña nueva",
            otherwise: "Si no has sido tú quien ha iniciado sesión, otra persona lee tu correo: cambia la contraseña de tu buzón.",
        },
        MailKind::EmailChange => Texts {
            subject: "Confirma tu nuevo correo electrónico para ",
            lead: "Alguien, probablemente tú, quiere usar esta dirección para una cuenta existente. Sustituirá a la dirección actual cuando la confirmes.",
            button: "Usar esta dirección",
            otherwise: "Si no has sido tú, ignora este mensaje: nada cambia.",
        },
        MailKind::EmailChanged => Texts {
            subject: "Ha cambiado tu correo electrónico de ",
            lead: "Tu cuenta tiene una nueva dirección de correo electrónico. Si la has cambiado tú, no tienes que hacer nada. Si no has sido tú, usa este enlace: restaura esta dirección, cierra la sesión en todos los dispositivos y elimina las contraseñas y los demás métodos de acceso.",
            button: "Deshacer el cambio",
            otherwise: "Después, elige una contraseña nueva.",
        },
        MailKind::Invitation => Texts {
            subject: "Tienes una invitación a una organización en ",
            lead: "Te han invitado a unirte a una organización.",
            button: "Ver la invitación",
            otherwise: "Si no conoces a quien la envía, ignora este mensaje: no pasa nada si no la aceptas.",
        },
        MailKind::AttachmentsEnded => Texts {
            subject: "Revisa tus organizaciones en ",
            lead: "Puede que otra persona haya usado tu cuenta antes de que demostraras que esta dirección es tuya. Por eso ha terminado el acceso que la cuenta dio a otros:",
            button: "Ver tus organizaciones",
            otherwise: "Si lo configuraste tú, vuelve a crearlo o activarlo. Si no conoces una organización, elimínala o sal de ella.",
        },
        MailKind::ScimTokenEnded => Texts {
            subject: "Un token de SCIM ha dejado de funcionar en ",
            lead: "El miembro que emitió un token de SCIM de tu organización ya no tiene permiso para ello. Un directorio con este token ya no puede añadir ni desactivar usuarios.",
            button: "Ver tus organizaciones",
            otherwise: "Emite un token nuevo e introdúcelo en tu directorio.",
        },
        MailKind::AuthorLeft => Texts {
            subject: "Revisa los webhooks y las conexiones de un antiguo miembro en ",
            lead: "Un miembro ha dejado tu organización. Los webhooks y las conexiones que configuró se mantienen. Un webhook recibe tus eventos y una conexión inicia las sesiones de tus miembros.",
            button: "Ver tus organizaciones",
            otherwise: "Desactiva o elimina lo que tu organización no controle.",
        },
        MailKind::CertificateExpiring => Texts {
            subject: "Un certificado de inicio de sesión único caduca pronto en ",
            lead: "El certificado SAML del proveedor de identidad de tu organización caduca pronto. Muchos proveedores dejan entonces de iniciar sesiones.",
            button: "Ver tus organizaciones",
            otherwise: "Renueva el certificado en tu proveedor de identidad. Si la conexión no tiene una URL de metadatos, introduce los metadatos nuevos con un enlace de configuración.",
        },
        MailKind::MfaReset => Texts {
            subject: "Se ha eliminado tu segundo factor en ",
            lead: "Un administrador ha eliminado la aplicación de autenticación y los códigos de respaldo de tu cuenta, y ha cerrado la sesión en todos los dispositivos. Inicia sesión y configura una aplicación nueva.",
            button: "Ir a tu cuenta",
            otherwise: "Si no lo has pedido tú, cambia tu contraseña y contacta con el soporte cuanto antes.",
        },
        MailKind::Extension(_) => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tag_selects_its_language() {
        for (tag, language) in [
            ("es", Language::Spanish),
            ("es-MX", Language::Spanish),
            ("ES_ar", Language::Spanish),
            ("en-GB", Language::English),
            ("est", Language::English),
            ("", Language::English),
        ] {
            assert_eq!(Language::of(tag), language, "{tag}");
        }
    }

    #[test]
    fn a_duration_is_written_in_its_largest_unit() {
        let validity = |minutes: u64| Language::English.validity(minutes * 60_000);
        assert_eq!(validity(15), "The link works once, for 15 minutes.");
        assert_eq!(validity(60), "The link works once, for 60 minutes.");
        assert_eq!(validity(48 * 60), "The link works once, for 48 hours.");
        assert_eq!(validity(7 * 24 * 60), "The link works once, for 7 days.");
        assert!(Language::Spanish.validity(60_000).contains("1 minuto."));
    }
}
