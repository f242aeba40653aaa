using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>SASL mechanisms of listeners and of connections between nodes.</summary>
internal static class SaslConfigs
{
    public static readonly ThemeBuilder Theme = new("SASL");

    public static readonly ConfigKey<IReadOnlyList<string>> SaslEnabledMechanisms =
        Theme.List("sasl.enabled.mechanisms", Medium, PerBroker).Default("GSSAPI").Distinct().ActedOn()
            .Doc("SASL mechanisms offered to clients.");

    public static readonly ConfigKey<string> SaslMechanismInterBrokerProtocol =
        Theme.String("sasl.mechanism.inter.broker.protocol", Medium, PerBroker).Default("GSSAPI").ActedOn()
            .Doc("SASL mechanism for connections between brokers.");

    public static readonly ConfigKey<string> SaslMechanismControllerProtocol =
        Theme.String("sasl.mechanism.controller.protocol", High).Default("GSSAPI").ActedOn()
            .Doc("SASL mechanism for connections to controllers.");

    public static readonly ConfigKey<string?> SaslJaasConfig =
        Theme.Password("sasl.jaas.config", Medium, PerBroker).ActedOn()
            .Doc("Login modules and their options, in JAAS syntax.");

    public static readonly ConfigKey<int> SaslServerMaxReceiveSize =
        Theme.Int("sasl.server.max.receive.size", Medium).Default(524_288).ActedOn()
            .Doc("Largest SASL message accepted before authentication.");

    public static readonly ConfigKey<string?> SaslServerCallbackHandlerClass =
        Theme.Class("sasl.server.callback.handler.class", Medium).ActedOn()
            .Doc("Class that checks credentials.");

    public static readonly ConfigKey<string?> SaslClientCallbackHandlerClass =
        Theme.Class("sasl.client.callback.handler.class", Medium).ActedOn()
            .Doc("Class that supplies credentials to a SASL mechanism.");

    public static readonly ConfigKey<string?> SaslLoginCallbackHandlerClass =
        Theme.Class("sasl.login.callback.handler.class", Medium).ActedOn()
            .Doc("Class that supplies credentials to a login.");

    public static readonly ConfigKey<string?> SaslLoginClass =
        Theme.Class("sasl.login.class", Medium).ActedOn()
            .Doc("Class that performs the login.");

    public static readonly ConfigKey<int?> SaslLoginConnectTimeoutMs =
        Theme.Int("sasl.login.connect.timeout.ms", Low).ActedOn()
            .Doc("Time limit for connecting to the identity provider.");

    public static readonly ConfigKey<int?> SaslLoginReadTimeoutMs =
        Theme.Int("sasl.login.read.timeout.ms", Low).ActedOn()
            .Doc("Time limit for a response from the identity provider.");

    public static readonly ConfigKey<long> SaslLoginRetryBackoffMs =
        Theme.Long("sasl.login.retry.backoff.ms", Low).Default(100).NotNeeded("the next connection retries")
            .Doc("Initial back-off before a failed login is retried.");

    public static readonly ConfigKey<long> SaslLoginRetryBackoffMaxMs =
        Theme.Long("sasl.login.retry.backoff.max.ms", Low).Default(10_000).NotNeeded("the next connection retries")
            .Doc("Longest back-off before a failed login is retried.");

    public static readonly ConfigKey<double> SaslLoginRefreshWindowFactor =
        Theme.Double("sasl.login.refresh.window.factor", Medium, PerBroker).Default(0.8).ActedOn()
            .Doc("Share of a credential's lifetime after which it is refreshed.");

    public static readonly ConfigKey<double> SaslLoginRefreshWindowJitter =
        Theme.Double("sasl.login.refresh.window.jitter", Medium, PerBroker).Default(0.05)
            .NotNeeded("a login renews the token, not a timer")
            .Doc("Largest random share of the lifetime that is added to the refresh time.");

    public static readonly ConfigKey<short> SaslLoginRefreshMinPeriodSeconds =
        Theme.Short("sasl.login.refresh.min.period.seconds", Medium, PerBroker).Default(60)
            .NotNeeded("a login renews the token, not a timer")
            .Doc("Shortest time before a credential is refreshed.");

    public static readonly ConfigKey<short> SaslLoginRefreshBufferSeconds =
        Theme.Short("sasl.login.refresh.buffer.seconds", Medium, PerBroker).Default(300)
            .NotNeeded("a login renews the token, not a timer")
            .Doc("Time before expiry that is reserved for refreshing a credential.");

    public static readonly ConfigKey<string?> SaslKerberosServiceName =
        Theme.String("sasl.kerberos.service.name", Medium, PerBroker).ActedOn()
            .Doc("Kerberos principal that the brokers run as.");

    public static readonly ConfigKey<string> SaslKerberosKinitCmd =
        Theme.String("sasl.kerberos.kinit.cmd", Medium, PerBroker).Default("/usr/bin/kinit")
            .NotNeeded("the system's Kerberos library gets tickets from the keytab")
            .Doc("Path of kinit.");

    public static readonly ConfigKey<long> SaslKerberosMinTimeBeforeRelogin =
        Theme.Long("sasl.kerberos.min.time.before.relogin", Medium, PerBroker).Default(60_000)
            .NotNeeded("the system's Kerberos library gets tickets from the keytab")
            .Doc("Shortest time between two Kerberos logins.");

    public static readonly ConfigKey<double> SaslKerberosTicketRenewWindowFactor =
        Theme.Double("sasl.kerberos.ticket.renew.window.factor", Medium, PerBroker).Default(0.8)
            .NotNeeded("the system's Kerberos library gets tickets from the keytab")
            .Doc("Share of a ticket's lifetime after which it is renewed.");

    public static readonly ConfigKey<double> SaslKerberosTicketRenewJitter =
        Theme.Double("sasl.kerberos.ticket.renew.jitter", Medium, PerBroker).Default(0.05)
            .NotNeeded("the system's Kerberos library gets tickets from the keytab")
            .Doc("Largest random share that is added to the renewal time.");

    public static readonly ConfigKey<IReadOnlyList<string>> SaslKerberosPrincipalToLocalRules =
        Theme.List("sasl.kerberos.principal.to.local.rules", Medium, PerBroker).Default("DEFAULT").Distinct().ActedOn()
            .Doc("Rules that map Kerberos principals to short names.");

    public static readonly ConfigKey<string?> SaslOAuthBearerTokenEndpointUrl =
        Theme.String("sasl.oauthbearer.token.endpoint.url", Medium).ActedOn()
            .Doc("URL that issues tokens.");

    public static readonly ConfigKey<string?> SaslOAuthBearerScope =
        Theme.String("sasl.oauthbearer.scope", Medium).ActedOn()
            .Doc("Scope to request with a token.");

    public static readonly ConfigKey<string> SaslOAuthBearerScopeClaimName =
        Theme.String("sasl.oauthbearer.scope.claim.name", Low).Default("scope")
            .NotNeeded("only Java plug-ins read the scope")
            .Doc("Name of the claim with the scope.");

    public static readonly ConfigKey<string> SaslOAuthBearerSubClaimName =
        Theme.String("sasl.oauthbearer.sub.claim.name", Low).Default("sub").ActedOn()
            .Doc("Name of the claim with the subject.");

    public static readonly ConfigKey<bool> SaslOAuthBearerAllowUnverifiedAudience =
        Theme.Boolean("sasl.oauthbearer.allow.unverified.audience", Medium).Default(false).ActedOn()
            .Doc("Accept tokens for any audience if sasl.oauthbearer.expected.audience is not set.");

    public static readonly ConfigKey<bool> SaslOAuthBearerAllowUnverifiedIssuer =
        Theme.Boolean("sasl.oauthbearer.allow.unverified.issuer", Medium).Default(false).ActedOn()
            .Doc("Accept tokens of any issuer if sasl.oauthbearer.expected.issuer is not set.");

    public static readonly ConfigKey<IReadOnlyList<string>> SaslOAuthBearerExpectedAudience =
        Theme.List("sasl.oauthbearer.expected.audience", High).Default("").Distinct().ActedOn()
            .Doc("Accepted audiences; a token must name one of them.");

    public static readonly ConfigKey<string?> SaslOAuthBearerExpectedIssuer =
        Theme.String("sasl.oauthbearer.expected.issuer", High).ActedOn()
            .Doc("Issuer that a token must name; required with sasl.oauthbearer.jwks.endpoint.url.");

    public static readonly ConfigKey<int> SaslOAuthBearerClockSkewSeconds =
        Theme.Int("sasl.oauthbearer.clock.skew.seconds", Low).Default(30).ActedOn()
            .Doc("Accepted difference between the clocks of issuer and broker.");

    public static readonly ConfigKey<string?> SaslOAuthBearerJwksEndpointUrl =
        Theme.String("sasl.oauthbearer.jwks.endpoint.url", Medium).ActedOn()
            .Doc("URL of the issuer's public keys.");

    public static readonly ConfigKey<long> SaslOAuthBearerJwksEndpointRefreshMs =
        Theme.Long("sasl.oauthbearer.jwks.endpoint.refresh.ms", Low).Default(3_600_000).ActedOn()
            .Doc("Interval between fetches of the issuer's keys.");

    public static readonly ConfigKey<long> SaslOAuthBearerJwksEndpointRetryBackoffMs =
        Theme.Long("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", Low).Default(100)
            .NotNeeded("a login retries, after the longest back-off")
            .Doc("Initial back-off before a failed fetch of keys is retried.");

    public static readonly ConfigKey<long> SaslOAuthBearerJwksEndpointRetryBackoffMaxMs =
        Theme.Long("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", Low).Default(10_000).ActedOn()
            .Doc("Longest back-off before a failed fetch of keys is retried.");

    public static readonly ConfigKey<string> SaslOAuthBearerJwtRetrieverClass =
        Theme.Class("sasl.oauthbearer.jwt.retriever.class", Medium)
            .Default("org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever").ActedOn()
            .Doc("Class that fetches tokens.");

    public static readonly ConfigKey<string> SaslOAuthBearerJwtValidatorClass =
        Theme.Class("sasl.oauthbearer.jwt.validator.class", Medium)
            .Default("org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator").ActedOn()
            .Doc("Class that validates tokens.");

    public static readonly ConfigKey<string?> SaslOAuthBearerClientCredentialsClientId =
        Theme.String("sasl.oauthbearer.client.credentials.client.id", Medium).ActedOn()
            .Doc("Client id for the client-credentials grant.");

    public static readonly ConfigKey<string?> SaslOAuthBearerClientCredentialsClientSecret =
        Theme.Password("sasl.oauthbearer.client.credentials.client.secret", Medium).ActedOn()
            .Doc("Client secret for the client-credentials grant.");

    public static readonly ConfigKey<string> SaslOAuthBearerAssertionAlgorithm =
        Theme.String("sasl.oauthbearer.assertion.algorithm", Medium).Default("RS256")
            .OneOfIgnoringCase("ES256", "RS256")
            .Doc("Algorithm that signs assertions.");

    public static readonly ConfigKey<string?> SaslOAuthBearerAssertionClaimAud =
        Theme.String("sasl.oauthbearer.assertion.claim.aud", Medium)
            .Doc("Audience claim of an assertion.");

    public static readonly ConfigKey<int> SaslOAuthBearerAssertionClaimExpSeconds =
        Theme.Int("sasl.oauthbearer.assertion.claim.exp.seconds", Low).Default(300).Between(0, 86_400)
            .Doc("Lifetime of an assertion.");

    public static readonly ConfigKey<string?> SaslOAuthBearerAssertionClaimIss =
        Theme.String("sasl.oauthbearer.assertion.claim.iss", Medium)
            .Doc("Issuer claim of an assertion.");

    public static readonly ConfigKey<bool> SaslOAuthBearerAssertionClaimJtiInclude =
        Theme.Boolean("sasl.oauthbearer.assertion.claim.jti.include", Medium).Default(false)
            .Doc("Give each assertion a unique id.");

    public static readonly ConfigKey<int> SaslOAuthBearerAssertionClaimNbfSeconds =
        Theme.Int("sasl.oauthbearer.assertion.claim.nbf.seconds", Low).Default(60).Between(0, 3_600)
            .Doc("How long before its creation an assertion is already valid.");

    public static readonly ConfigKey<string?> SaslOAuthBearerAssertionClaimSub =
        Theme.String("sasl.oauthbearer.assertion.claim.sub", Medium)
            .Doc("Subject claim of an assertion.");

    public static readonly ConfigKey<string?> SaslOAuthBearerAssertionFile =
        Theme.String("sasl.oauthbearer.assertion.file", Medium)
            .Doc("File with a ready-made assertion.");

    public static readonly ConfigKey<string?> SaslOAuthBearerAssertionPrivateKeyFile =
        Theme.String("sasl.oauthbearer.assertion.private.key.file", Medium)
            .Doc("File with the key that signs assertions.");

    public static readonly ConfigKey<string?> SaslOAuthBearerAssertionPrivateKeyPassphrase =
        Theme.Password("sasl.oauthbearer.assertion.private.key.passphrase", Medium)
            .Doc("Passphrase of the key that signs assertions.");

    public static readonly ConfigKey<string?> SaslOAuthBearerAssertionTemplateFile =
        Theme.String("sasl.oauthbearer.assertion.template.file", Medium)
            .Doc("File with claims and headers to include in assertions.");
}
