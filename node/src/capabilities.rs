//! The parts of a node: the core and its extensions. This is the only list of them.

use janua_actors::extension::ExtensionFactory;
use janua_console_actors::ConsoleOptions;
use janua_hooks_actors::Handlers;
use janua_http::capability::Capability;
use janua_ldap_actors::Networks;
use janua_openid_actors::ProviderOptions;
use janua_webhooks_actors::DeliveryOptions;

/// Configuration of the extensions.
#[derive(Debug, Clone, Default)]
pub struct ExtensionOptions {
    pub console: ConsoleOptions,
    pub webhooks: DeliveryOptions,
    pub openid: ProviderOptions,
    pub hooks: Handlers,
    pub ldap: Networks,
}

/// Adds the commands, records, events, permissions and callbacks of the extensions to the state machine. It must run before
/// anything reads them. Further calls have no effect.
pub fn register_extensions() {
    janua_state::frame::capability::register(&[
        &janua_provisioning_state::CAPABILITY,
        &janua_console_state::CAPABILITY,
        &janua_webhooks_state::CAPABILITY,
        &janua_ldap_state::CAPABILITY,
        &janua_openid_state::CAPABILITY,
        &janua_access_keys_state::CAPABILITY,
        &janua_hooks_state::CAPABILITY,
    ]);
}

/// Returns the actors of the extensions, for the options of the runtime.
pub fn actors(options: ExtensionOptions) -> Vec<ExtensionFactory> {
    vec![
        janua_console_actors::extension(options.console),
        janua_identity::single_sign_on::extension(),
        janua_webhooks_actors::extension(options.webhooks),
        janua_openid_actors::extension(options.openid),
        janua_hooks_actors::extension(options.hooks),
        janua_ldap_actors::extension(options.ldap),
    ]
}

/// Returns all endpoints by capability, in the order of the API documents.
pub fn endpoints() -> Vec<Capability> {
    register_extensions();
    let mut capabilities = janua_api::identity_capabilities();
    capabilities.extend(janua_provisioning_api::capabilities());
    capabilities.extend(janua_api::tenant_capabilities());
    capabilities.push(janua_console::administrators::capability());
    capabilities.extend(janua_api::management_capabilities());
    capabilities.extend([janua_webhooks_api::capability(), janua_pages::capability()]);
    capabilities.push(janua_console::capability());
    capabilities.extend(janua_openid_api::capabilities());
    capabilities.extend(janua_access_keys_api::capabilities());
    capabilities.push(janua_hooks_api::capability());
    capabilities.push(janua_ldap_api::capability());
    capabilities
}
