using Barnabas.Network.Sasl.Kerberos;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl;

/// <summary>The client's side of a mechanism, with its credentials. All connections of a client or node share one. Thread-safe.</summary>
internal abstract class SaslLogin(SaslSettings settings)
{
    public SaslSettings Settings { get; } = settings;

    /// <summary>What to do if a broker refuses the credentials.</summary>
    public abstract string Remedy { get; }

    /// <summary>Where the password is set. A client's entry may have been made from librdkafka's keys.</summary>
    protected string PasswordSource => Settings.Jaas.Source == "sasl.jaas.config" ? "sasl.jaas.config (or sasl.username and sasl.password)" : Settings.Jaas.Source;

    /// <exception cref="SettingException">The settings are incomplete, or ask for something that is not supported.</exception>
    public static SaslLogin Of(SaslSettings settings)
    {
        settings.BuiltInClass("sasl.login.class", "DefaultLogin", "KerberosLogin", "OAuthBearerRefreshingLogin");
        settings.BuiltInClass("sasl.client.callback.handler.class", "SaslClientCallbackHandler", "KerberosClientCallbackHandler", "OAuthBearerSaslClientCallbackHandler");
        string? handler = settings.BuiltInClass(TokenSources.HandlerKey, TokenSources.ProviderHandler, TokenSources.UnsignedHandler);
        return settings.Mechanism switch
        {
            SaslMechanisms.Plain => new PlainLogin(settings),
            SaslMechanisms.OAuthBearer => new OAuthLogin(settings, TokenSources.Of(settings, handler)),
            SaslMechanisms.Gssapi => new KerberosLogin(settings),
            _ => new ScramLogin(settings),
        };
    }

    /// <summary>Exchanges the mechanism's messages with a broker.</summary>
    /// <exception cref="SaslException">One side does not accept the other.</exception>
    /// <exception cref="IOException">Another attempt may succeed.</exception>
    public abstract Task RunAsync(ISaslChannel channel, CancellationToken cancellation);
}
