//! Spanish texts of the setup page.

use super::SetupTexts;

pub(super) static TEXTS: SetupTexts = SetupTexts {
    title: "Configurar el inicio de sesión único",
    lead: "para {organization}: su gente entrará en {brand} con la cuenta de la empresa.",
    progress: "Progreso",
    complete: "completado",
    step_domain: "Dominio",
    step_provider: "Conexión",
    step_directory: "Directorio",
    step_test: "Prueba",
    instructions: "Instrucciones",
    other: "Otro proveedor",
    succeeded: "Correcto",
    failed: "Error",
    domain: "Verifica tu dominio",
    domain_lead: "Añade el dominio de los correos de tu empresa y verifícalo con un registro DNS.",
    domain_label: "Dominio de correo",
    domain_further: "Otro dominio",
    domain_add: "Añadir el dominio",
    domain_added: "Dominio añadido. Ahora crea su registro DNS.",
    domain_verified: "Dominio verificado.",
    domain_removed: "Dominio eliminado.",
    txt_lead: "Crea este registro TXT en tu proveedor de DNS. Puede tardar unos minutos en aparecer.",
    txt_name: "Nombre del registro",
    txt_value: "Valor del registro",
    check: "Verificar el dominio",
    provider: "Conecta tu proveedor de identidad",
    provider_lead: "Crea una aplicación de OpenID Connect con esta URL de retorno. Elige tu proveedor para ver las instrucciones.",
    provider_entra: "En el centro de administración de Microsoft Entra, abre Registros de aplicaciones y elige Nuevo registro.\n\
        Elige el tipo de cuenta de inquilino único. En URI de redirección, selecciona Web y pega la URL de retorno.\n\
        En Configuración de token, añade la notificación opcional email al token de ID.\n\
        En Certificados y secretos, crea un secreto de cliente. Copia su Valor en Secreto de cliente.\n\
        En Información general, copia el Id. de aplicación (cliente) en ID de cliente.\n\
        Escribe https://login.microsoftonline.com/TENANT/v2.0 como emisor. Sustituye TENANT por el Id. de directorio (inquilino).",
    provider_okta: "En la consola de administración de Okta, abre Applications y elige Create App Integration.\n\
        Selecciona OIDC - OpenID Connect y Web Application.\n\
        Pega la URL de retorno en Sign-in redirect URIs. Asigna los grupos que pueden entrar y guarda.\n\
        Copia el ID y el secreto de cliente de la pestaña General en los campos de abajo.\n\
        Escribe como emisor la URL de tu organización de Okta, como https://example.okta.com, sin -admin.",
    provider_google: "En la consola de Google Cloud, selecciona un proyecto de tu organización y abre Google Auth Platform.\n\
        En Público, elige Interno para que solo entren tus cuentas de Workspace.\n\
        En Clientes, crea un cliente de tipo Aplicación web. Pega la URL de retorno en URIs de redirección autorizados.\n\
        Copia el ID y el secreto de cliente en los campos de abajo.\n\
        Escribe https://accounts.google.com como emisor.",
    provider_other: "Crea una aplicación web con el flujo de código de autorización y los ámbitos openid, email y profile.\n\
        Registra la URL de retorno como su URI de redirección.\n\
        Copia el ID y el secreto de cliente en los campos de abajo.\n\
        El emisor es la URL que precede a /.well-known/openid-configuration.",
    protocol_choice: "Puedes conectar con OpenID Connect o con SAML 2.0.",
    protocol_replaces: "Cambiar de protocolo elimina esta conexión y su asignación de roles.",
    choose_saml: "Usar SAML",
    choose_oidc: "Usar OpenID Connect",
    saml_lead: "Crea una aplicación SAML con estos valores e introduce sus metadatos. Elige tu proveedor para ver las instrucciones.",
    saml_entra: "En el centro de administración de Microsoft Entra, abre Aplicaciones empresariales y crea tu propia aplicación fuera de la galería.\n\
        Abre Inicio de sesión único y selecciona SAML.\n\
        En Configuración básica de SAML, pega el ID de entidad en Identificador y la URL de ACS en URL de respuesta.\n\
        En Usuarios y grupos, asigna a las personas que pueden entrar. Cada una necesita una dirección de correo.\n\
        En Certificados SAML, copia la URL de metadatos de federación de la aplicación en URL de metadatos.",
    saml_okta: "En la consola de administración de Okta, abre Applications, elige Create App Integration y selecciona SAML 2.0.\n\
        Pega la URL de ACS en Single sign-on URL y el ID de entidad en Audience URI.\n\
        Añade los atributos email, firstName y lastName, con los valores user.email, user.firstName y user.lastName.\n\
        Asigna los grupos que pueden entrar.\n\
        En la pestaña Sign On, copia Metadata URL en el campo de abajo.",
    saml_google: "En la consola de administración de Google, abre Aplicaciones web y móviles. Elige Añadir aplicación y Añadir aplicación SAML personalizada.\n\
        Elige Descargar metadatos y pega el contenido del archivo en XML de metadatos.\n\
        En los datos del proveedor de servicios, pega la URL de ACS y el ID de entidad. Deja el correo principal como ID de nombre.\n\
        En Asignación de atributos, asigna Nombre a firstName y Apellidos a lastName.\n\
        En Acceso de usuario, activa la aplicación para las personas que pueden entrar.",
    saml_adfs: "En la administración de AD FS, añade una relación de confianza para usuario autenticado compatible con notificaciones.\n\
        Importa los datos desde la URL de metadatos del proveedor de servicios.\n\
        Añade una regla que envíe los atributos LDAP de dirección de correo, nombre y apellido.\n\
        Escribe https://HOST/FederationMetadata/2007-06/FederationMetadata.xml como URL de metadatos, con el nombre de tu servidor como HOST. Si no es pública, pega el archivo.",
    saml_other: "Crea una aplicación SAML. Importa los metadatos del proveedor de servicios, o escribe el ID de entidad y la URL de ACS (HTTP-POST).\n\
        Firma la respuesta o la aserción con SHA-256.\n\
        Envía un NameID permanente y los atributos email, firstName, lastName y, si quieres, groups.\n\
        Introduce abajo los metadatos de tu proveedor de identidad.",
    sp_entity_id: "ID de entidad (audiencia)",
    sp_acs: "URL de ACS (URL de respuesta)",
    sp_metadata: "URL de metadatos del proveedor de servicios",
    metadata_url: "URL de metadatos",
    metadata_url_hint: "Recomendado: así los certificados nuevos se aplican automáticamente.",
    metadata_xml: "XML de metadatos",
    metadata_xml_hint: "Si tu proveedor no tiene una URL de metadatos, pega el contenido de su archivo de metadatos.",
    test_attributes: "Atributos recibidos:",
    callback: "URL de retorno",
    issuer: "URL del emisor (issuer)",
    client_id: "ID de cliente",
    client_secret: "Secreto de cliente",
    secret_kept: "Hay un secreto guardado. Deja el campo vacío para conservarlo.",
    groups_claim: "Claim de los grupos",
    groups_claim_hint: "Déjalo vacío para usar groups y roles.",
    jit: "Quién puede entrar",
    jit_on: "Cualquiera de tus dominios",
    jit_off: "Solo miembros y personas invitadas",
    save: "Guardar y continuar",
    connection_saved: "Conexión guardada.",
    directory: "Sincroniza tu directorio (opcional)",
    scim_title: "Configurar la sincronización del directorio",
    scim_lead: "para {organization}: tu directorio gestionará las cuentas de tu equipo en {brand}.",
    scim_finish: "Este enlace deja de servir cuando terminas.",
    directory_skip: "Puedes omitir este paso.",
    unavailable_title: "La configuración no está disponible",
    directory_lead: "Con SCIM, tu directorio crea, actualiza y suspende usuarios automáticamente.",
    directory_entra: "En Aplicaciones empresariales, elige Nueva aplicación y crea una propia, fuera de la galería.\n\
        Abre Aprovisionamiento y crea una configuración automática.\n\
        Pega la URL de SCIM en URL de inquilino y el token en Token secreto. Elige Probar conexión.\n\
        Asigna usuarios y grupos e inicia el aprovisionamiento.",
    directory_okta: "En Applications, elige Browse App Catalog y añade SCIM 2.0 Test App (OAuth Bearer Token).\n\
        En la pestaña Provisioning, elige Configure API Integration.\n\
        Pega la URL de SCIM y el token. Elige Test API Credentials y guarda.\n\
        En To App, activa la creación, actualización y desactivación de usuarios. Después asigna personas y grupos.",
    directory_google: "Omite este paso. Google Workspace solo ofrece SCIM para las aplicaciones de su catálogo.\n\
        En el paso anterior, deja entrar a cualquiera de tus dominios. Las cuentas se crean en el primer inicio de sesión.",
    scim_once: "Copia el token ahora. Solo se muestra una vez.",
    scim_url: "URL de SCIM",
    scim_token: "Token",
    scim_issue: "Crear un token de SCIM",
    scim_requests: "Solicitudes recientes",
    scim_no_request: "Inicia una prueba de conexión en tu directorio. Sus solicitudes aparecen aquí.",
    test: "Prueba y termina",
    test_lead: "Entra con tu cuenta de la empresa. La prueba no crea ninguna cuenta aquí.",
    test_unconnected: "Primero guarda la conexión con tu proveedor de identidad.",
    test_without_domain: "Primero verifica un dominio. Solo pueden entrar las direcciones de un dominio verificado.",
    test_start: "Iniciar una prueba",
    test_accepted: "{email} puede entrar, con el rol {role}.",
    test_address: "{email} no puede entrar: el proveedor de identidad debe enviar una dirección verificada de uno de tus dominios verificados.",
    test_failed: "El inicio de sesión de prueba ha fallado.",
    finish: "Terminar",
    finish_lead: "Al terminar se activa el inicio de sesión único de tu organización y este enlace deja de servir.",
    finish_untested: "Sin una prueba correcta la conexión queda desactivada. Este enlace deja de servir cuando terminas.",
    ended_title: "Este enlace ya no sirve",
    ended_lead: "La configuración ha terminado, o el enlace se ha revocado o ha caducado. Pide uno nuevo a quien te lo envió.",
};
