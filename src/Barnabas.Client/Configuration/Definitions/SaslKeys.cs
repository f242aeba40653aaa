using static Barnabas.Client.Configuration.Definitions.KeyForm;

namespace Barnabas.Client.Configuration.Definitions;

/// <summary>The SASL keys, which all clients share. Immutable.</summary>
internal static class SaslKeys
{
    public static ClientKey[] All { get; } =
    [
        Text("sasl.mechanism", "GSSAPI", "How the client authenticates.").ActedOn(),
        Secret("sasl.jaas.config", "The client's credentials.").ActedOn(),
        Class("sasl.client.callback.handler.class", null, "Supplies the mechanism with credentials.").ActedOn(),
        Class("sasl.login.callback.handler.class", null, "Supplies the login with credentials.").ActedOn(),
        Class("sasl.login.class", null, "Logs in.").ActedOn(),
        Int("sasl.login.connect.timeout.ms", null, "How long connecting to the token provider may take.").ActedOn(),
        Int("sasl.login.read.timeout.ms", null, "How long the token provider may take to respond.").ActedOn(),
        Short("sasl.login.refresh.buffer.seconds", 300, "A token is renewed at least this long before it expires.").Allowing(AllowedValues.Between(0, 3600)),
        Short("sasl.login.refresh.min.period.seconds", 60, "A token is used for at least this long before it is renewed.").Allowing(AllowedValues.Between(0, 900)),
        Real("sasl.login.refresh.window.factor", "0.8", "A token is renewed after this fraction of its lifetime.").Allowing(AllowedValues.Between(0.5, 1)).ActedOn(),
        Real("sasl.login.refresh.window.jitter", "0.05", "Random variation of that time, as a fraction of the token's lifetime.").Allowing(AllowedValues.Between(0, 0.25)),
        Long("sasl.login.retry.backoff.ms", 100, "The pause before the first retry of a login."),
        Long("sasl.login.retry.backoff.max.ms", 10_000, "The longest pause before a retry of a login."),
        Text("sasl.kerberos.kinit.cmd", "/usr/bin/kinit", "Path of kinit."),
        Text("sasl.kerberos.service.name", null, "Kerberos principal of the brokers.").ActedOn(),
        Long("sasl.kerberos.min.time.before.relogin", 60_000, "The shortest time between two logins."),
        Real("sasl.kerberos.ticket.renew.jitter", "0.05", "Random variation of that time, as a fraction of the ticket's lifetime."),
        Real("sasl.kerberos.ticket.renew.window.factor", "0.8", "A ticket is renewed after this fraction of its lifetime."),
        Text("sasl.oauthbearer.assertion.algorithm", "RS256", "How an assertion is signed.").Allowing(AllowedValues.OneOfIgnoringCase("ES256", "RS256")).Refused(),
        Text("sasl.oauthbearer.assertion.claim.aud", null, "The audience of assertions.").Refused(),
        Int("sasl.oauthbearer.assertion.claim.exp.seconds", 300, "How long an assertion is valid.").Allowing(AllowedValues.Between(0, 86_400)).Refused(),
        Text("sasl.oauthbearer.assertion.claim.iss", null, "The issuer of assertions.").Refused(),
        Flag("sasl.oauthbearer.assertion.claim.jti.include", false, "Whether assertions have an id.").Refused(),
        Int("sasl.oauthbearer.assertion.claim.nbf.seconds", 60, "How long before its creation an assertion is already valid.").Allowing(AllowedValues.Between(0, 3600)).Refused(),
        Text("sasl.oauthbearer.assertion.claim.sub", null, "The subject of assertions.").Refused(),
        Text("sasl.oauthbearer.assertion.file", null, "A file with a ready-made assertion.").Refused(),
        Text("sasl.oauthbearer.assertion.private.key.file", null, "The private key that signs assertions.").Refused(),
        Secret("sasl.oauthbearer.assertion.private.key.passphrase", "The passphrase of that key.").Refused(),
        Text("sasl.oauthbearer.assertion.template.file", null, "A template for the header and claims of assertions.").Refused(),
        Text("sasl.oauthbearer.client.credentials.client.id", null, "The client id for token requests.").ActedOn(),
        Secret("sasl.oauthbearer.client.credentials.client.secret", "The client secret for token requests.").ActedOn(),
        Int("sasl.oauthbearer.clock.skew.seconds", 30, "How far the clocks of client and token provider may differ."),
        Flag("sasl.oauthbearer.allow.unverified.audience", false, "Whether a broker accepts tokens for any audience."),
        Flag("sasl.oauthbearer.allow.unverified.issuer", false, "Whether a broker accepts tokens of any issuer."),
        List("sasl.oauthbearer.expected.audience", "", "The audiences that a token may have."),
        Text("sasl.oauthbearer.expected.issuer", null, "The issuer that a token must have."),
        Flag("sasl.oauthbearer.header.urlencode", false, "Whether credentials are URL-encoded in the header.").ActedOn(),
        Long("sasl.oauthbearer.jwks.endpoint.refresh.ms", 3_600_000, "How often the keys that verify tokens are refreshed."),
        Long("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", 100, "The pause before the first retry of that."),
        Long("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", 10_000, "The longest pause before a retry of that."),
        Text("sasl.oauthbearer.jwks.endpoint.url", null, "Where to get the keys that verify tokens."),
        Class("sasl.oauthbearer.jwt.retriever.class", "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever", "Retrieves tokens.").ActedOn(),
        Class("sasl.oauthbearer.jwt.validator.class", "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator", "Validates tokens."),
        Text("sasl.oauthbearer.scope", null, "The scope to request in tokens.").ActedOn(),
        Text("sasl.oauthbearer.scope.claim.name", "scope", "The claim that holds the scope."),
        Text("sasl.oauthbearer.sub.claim.name", "sub", "The claim that holds the subject."),
        Text("sasl.oauthbearer.token.endpoint.url", null, "Where to request tokens.").ActedOn(),
    ];
}
