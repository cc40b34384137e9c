//! Texts of the console's own pages. Those of fields and errors come from the hosted pages.

use janua_http::language::Language;

/// The texts of one language.
pub struct Texts {
    pub sign_in_title: &'static str,
    pub sign_in_lead: &'static str,
    pub sign_in_again: &'static str,
    pub or: &'static str,
    pub no_access: &'static str,
    pub locked: &'static str,
    pub login_expired: &'static str,
    pub code_title: &'static str,
    pub code_lead: &'static str,
    pub first_title: &'static str,
    pub first_lead: &'static str,
    pub invited_title: &'static str,
    pub invited_lead: &'static str,
    pub recovery_title: &'static str,
    pub recovery_lead: &'static str,
    pub email_taken: &'static str,
    pub create_passkey: &'static str,
    pub or_password: &'static str,
    pub with_password: &'static str,
    pub app_title: &'static str,
    pub app_lead: &'static str,
    pub finish: &'static str,
    pub passkey_title: &'static str,
    pub passkey_lead: &'static str,
    pub link_ended_title: &'static str,
    pub link_ended: &'static str,
    pub to_console: &'static str,
}

impl Texts {
    /// Returns the texts in a language.
    pub const fn of(language: Language) -> &'static Self {
        match language {
            Language::English => &ENGLISH,
            Language::Spanish => &SPANISH,
        }
    }
}

const ENGLISH: Texts = Texts {
    sign_in_title: "Sign in to the console",
    sign_in_lead: "Use your administrator account.",
    sign_in_again: "This change needs a recent login. Sign in again to continue.",
    or: "or",
    no_access: "Cannot sign in? Ask an operator for a new link, or run:",
    locked: "Too many failed attempts. Try again in {number} min.",
    login_expired: "The sign-in has expired. Enter your password again.",
    code_title: "Enter your code",
    code_lead: "Open your authenticator app and enter the code for Janua.",
    first_title: "Welcome to Janua",
    first_lead: "Create the first administrator account.",
    invited_title: "Set up your account",
    invited_lead: "Choose how you sign in to the console.",
    recovery_title: "Recover your account",
    recovery_lead: "This replaces all your sign-in methods and signs you out everywhere else.",
    email_taken: "An administrator with this address exists already.",
    create_passkey: "Create a passkey",
    or_password: "or use a password and an authenticator app",
    with_password: "Continue with password",
    app_title: "Add an authenticator app",
    app_lead: "Scan the QR code with your authenticator app, then enter the code that it shows.",
    finish: "Finish and sign in",
    passkey_title: "Add a passkey",
    passkey_lead: "Sign in with your fingerprint, face, screen lock or security key.",
    link_ended_title: "This link is no longer valid",
    link_ended: "It has expired or was used before. Ask an operator for a new one, or run “janua admin link EMAIL”.",
    to_console: "Go to the console",
};

const SPANISH: Texts = Texts {
    sign_in_title: "Inicia sesión en la consola",
    sign_in_lead: "Usa tu cuenta de administración.",
    sign_in_again: "Este cambio requiere un inicio de sesión reciente. Vuelve a iniciar sesión para continuar.",
    or: "o",
    no_access: "¿No puedes entrar? Pide un enlace nuevo a un operador o ejecuta:",
    locked: "Demasiados intentos fallidos. Inténtalo de nuevo en {number} min.",
    login_expired: "El inicio de sesión ha caducado. Vuelve a introducir tu contraseña.",
    code_title: "Introduce tu código",
    code_lead: "Abre tu aplicación de autenticación e introduce el código de Janua.",
    first_title: "Te damos la bienvenida a Janua",
    first_lead: "Crea la primera cuenta de administración.",
    invited_title: "Configura tu cuenta",
    invited_lead: "Elige cómo inicias sesión en la consola.",
    recovery_title: "Recupera tu cuenta",
    recovery_lead: "Esto sustituye todos tus métodos de acceso y cierra tus demás sesiones.",
    email_taken: "Ya existe un administrador con esta dirección.",
    create_passkey: "Crear una llave de acceso",
    or_password: "o usa una contraseña y una aplicación de autenticación",
    with_password: "Continuar con contraseña",
    app_title: "Añade una aplicación de autenticación",
    app_lead: "Escanea el código QR con tu aplicación de autenticación e introduce el código que muestra.",
    finish: "Terminar e iniciar sesión",
    passkey_title: "Añade una llave de acceso",
    passkey_lead: "Inicia sesión con tu huella, tu cara, el bloqueo de pantalla o una llave de seguridad.",
    link_ended_title: "Este enlace ya no es válido",
    link_ended: "Ha caducado o ya se ha usado. Pide uno nuevo a un operador o ejecuta «janua admin link EMAIL».",
    to_console: "Ir a la consola",
};
