//! Texts of the provider's pages, in English and Spanish.

use janua_http::language::Language;
use janua_openid_state::scopes;

/// Declares each text with its translations. All are plain text, and the templates escape them.
macro_rules! texts {
    ($($name:ident: $english:literal, $spanish:literal;)*) => {
        /// The texts of one language.
        pub(super) struct Texts {
            $(pub $name: &'static str,)*
        }

        impl Texts {
            /// Returns the texts in a language.
            pub fn of(language: Language) -> &'static Self {
                match language {
                    Language::English => &Self { $($name: $english,)* },
                    Language::Spanish => &Self { $($name: $spanish,)* },
                }
            }
        }
    };
}

texts! {
    consent_title: "Authorize {client}", "Autorizar a {client}";
    consent_lead: "This application wants to access your {brand} account.",
        "Esta aplicación quiere acceder a tu cuenta de {brand}.";
    consent_scopes: "It will be able to:", "Podrá:";
    consent_duration: "Your consent lasts until you revoke it in your account.",
        "Tu consentimiento dura hasta que lo revoques en tu cuenta.";
    consent_recipient: "You will be redirected to", "Te redirigiremos a";
    consent_publisher: "Published by", "Publicada por";
    consent_resource: "Service", "Servicio";
    consent_organization: "Organization", "Organización";
    consent_unverified: "Unverified application. {brand} has not checked who operates it. Continue only if you trust it.",
        "Aplicación no verificada. {brand} no ha comprobado quién la gestiona. Continúa solo si confías en ella.";
    leaving_title: "Redirecting", "Redirigiendo";
    allow: "Allow", "Permitir";
    deny: "Deny", "Denegar";
    switch_account: "Switch account", "Cambiar de cuenta";
    unverified: "Unverified", "No verificada";
    close_page: "You can close this page.", "Puedes cerrar esta página.";

    leave_title: "Continue to {host}?", "¿Continuar a {host}?";
    leave_lead: "You are about to leave {brand}. The application receives no access to your account.",
        "Estás a punto de salir de {brand}. La aplicación no obtiene acceso a tu cuenta.";
    leave_stay: "Stay here", "Quedarme aquí";
    leave_denied_title: "You were not redirected", "No te hemos redirigido";

    scope_openid: "Confirm your identity", "Confirmar tu identidad";
    scope_profile: "See your name and profile picture", "Ver tu nombre y tu foto de perfil";
    scope_email: "See your email address", "Ver tu dirección de correo";
    scope_phone: "See your phone number", "Ver tu número de teléfono";
    scope_offline_access: "Keep its access after you sign out", "Mantener el acceso después de que cierres sesión";
    scope_organization: "See your organization, roles and permissions", "Ver tu organización, tus roles y tus permisos";
    scope_groups: "See your roles and groups", "Ver tus roles y tus grupos";

    organization_title: "Choose an organization", "Elige una organización";
    organization_lead: "Choose the organization that you want to use with {client}.",
        "Elige la organización que quieres usar con {client}.";

    verify_title: "Verify your email", "Verifica tu correo";
    verify_lead: "{client} needs a verified email address. Open the link in our email in this browser to continue.",
        "{client} necesita una dirección verificada. Abre el enlace de nuestro correo en este navegador para continuar.";
    verify_send: "Send verification email", "Enviar correo de verificación";
    verify_send_again: "Send again", "Enviar de nuevo";
    verify_sent: "We sent you a link. Check your inbox.", "Te hemos enviado un enlace. Revisa tu bandeja de entrada.";
    verify_continue: "I have verified my email", "Ya he verificado mi correo";

    mfa_title: "Two-step verification required", "Se requiere la verificación en dos pasos";
    mfa_lead: "{organization} requires an authenticator app or a passkey.",
        "{organization} exige una aplicación de autenticación o una llave de acceso.";
    mfa_set_up: "Set up an authenticator app", "Configurar una aplicación de autenticación";
    mfa_passkey: "Sign in with a passkey", "Iniciar sesión con una llave de acceso";
    sso_title: "Single sign-on required", "Se requiere el inicio de sesión único";
    sso_lead: "{organization} requires you to sign in through its identity provider.",
        "{organization} exige que inicies sesión con su proveedor de identidad.";

    device_title: "Connect a device", "Conectar un dispositivo";
    device_lead: "Enter the code that your device shows.", "Introduce el código que muestra tu dispositivo.";
    device_code: "Device code", "Código del dispositivo";
    device_code_wrong: "This code is incorrect or has expired.", "Este código es incorrecto o ha caducado.";
    device_check: "Continue only if your own device shows this code.",
        "Continúa solo si tu propio dispositivo muestra este código.";
    device_done_title: "Device connected", "Dispositivo conectado";
    device_done_lead: "You can close this page and return to your device.",
        "Puedes cerrar esta página y volver a tu dispositivo.";
    device_denied_title: "Device not connected", "Dispositivo no conectado";
    device_denied_lead: "The device has no access to your account. You can close this page.",
        "El dispositivo no tiene acceso a tu cuenta. Puedes cerrar esta página.";

    logout_title: "Sign out?", "¿Cerrar sesión?";
    logout_lead: "You are signed in to {brand} as {email}. Signing out also applies to the applications in this browser.",
        "Has iniciado sesión en {brand} como {email}. También se cerrará la sesión de las aplicaciones de este navegador.";
    logout_stay: "Stay signed in", "Mantener la sesión";
    logout_kept_title: "You are still signed in", "Tu sesión sigue abierta";
    logout_address_rejected: "We cannot take you back, because the application sent an invalid return address.",
        "No podemos llevarte de vuelta porque la aplicación ha enviado una dirección de retorno no válida.";

    problem_title: "This request is invalid", "Esta solicitud no es válida";
    problem_lead: "Return to the application and try again. If the problem continues, send these details to its developer.",
        "Vuelve a la aplicación e inténtalo de nuevo. Si el problema continúa, envía estos datos a quien la desarrolla.";
    problem_application: "Application", "Aplicación";
    problem_address: "Redirect URI", "URI de redirección";
    problem_error: "Error", "Error";
    expired_title: "This request has expired", "Esta solicitud ha caducado";
    expired_lead: "Return to the application or device and start again.",
        "Vuelve a la aplicación o al dispositivo y empieza de nuevo.";

    applications_title: "Applications", "Aplicaciones";
    applications_lead: "These applications have access to your account.", "Estas aplicaciones tienen acceso a tu cuenta.";
    applications_none: "You have not authorized any applications.", "No has autorizado ninguna aplicación.";
    application_used: "Last used", "Último uso:";
    application_revoke: "Revoke access", "Revocar acceso";
    application_revoked: "The application no longer has access.", "La aplicación ya no tiene acceso.";
}

impl Texts {
    /// Returns the description of a standard scope.
    pub fn scope(&self, name: &str) -> Option<&'static str> {
        match name {
            scopes::OPENID => Some(self.scope_openid),
            scopes::PROFILE => Some(self.scope_profile),
            scopes::EMAIL => Some(self.scope_email),
            scopes::PHONE => Some(self.scope_phone),
            scopes::OFFLINE_ACCESS => Some(self.scope_offline_access),
            scopes::ORGANIZATION => Some(self.scope_organization),
            scopes::GROUPS => Some(self.scope_groups),
            _ => None,
        }
    }
}
