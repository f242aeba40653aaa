using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;

namespace Barnabas.Client.Configuration.Security;

/// <summary>Turns a client's options into the login that its connections share. Stateless.</summary>
internal static class ClientLogin
{
    /// <summary>Returns null if the client does not use SASL.</summary>
    /// <exception cref="ClientConfigurationException">The SASL settings cannot be used.</exception>
    public static SaslLogin? Of(ClientOptions options)
    {
        if (!options.SecurityProtocol.HasSasl)
        {
            return options.Sasl is null ? null : throw new ClientConfigurationException($"Sasl is set, but SecurityProtocol is {options.SecurityProtocol}: set it to SaslSsl or SaslPlaintext.");
        }

        try
        {
            return Of(options.Sasl ?? SaslOptions.None, options.Time);
        }
        catch (SettingException e)
        {
            throw new ClientConfigurationException(e.Message);
        }
    }

    private static SaslLogin Of(SaslOptions sasl, TimeProvider time)
    {
        if (Spelling.AreSame(sasl.Mechanism, "AWS_MSK_IAM"))
        {
            throw new SettingException(
                $"{SaslOptions.MechanismKey} is {sasl.Mechanism}, which only Amazon's Java library supports. MSK accepts the same IAM credentials by OAUTHBEARER: "
                + "in code, pass a token callback to SaslOptions.OAuthBearer that gets its tokens from the package AWS.MSK.Auth.");
        }

        string mechanism = SaslMechanisms.Require(SaslOptions.MechanismKey, sasl.Mechanism);
        SystemProperties properties = new(JavaOptions.OfProcess());
        JaasEntry? jaas = sasl.Tokens is null ? JaasLookup.Find(mechanism, SaslOptions.JaasKey, sasl[SaslOptions.JaasKey], properties, "KafkaClient") : null;
        if (jaas is null && SaslMechanisms.UsesPassword(mechanism))
        {
            throw new SettingException(
                $"{SaslOptions.MechanismKey} is {mechanism}, but there are no credentials: set {SaslOptions.JaasKey}, or sasl.username and sasl.password, or name a file with a KafkaClient section by -D{JaasLookup.FileProperty} in KAFKA_OPTS.");
        }

        SaslSettings settings = new()
        {
            Mechanism = mechanism,
            MechanismKey = SaslOptions.MechanismKey,
            Jaas = jaas ?? JaasEntry.Empty(mechanism, SaslOptions.JaasKey),
            Values = key => sasl[key],
            Properties = properties,
            Time = time,
        };
        return sasl.Tokens is not { } tokens ? SaslLogin.Of(settings) : new OAuthLogin(settings, async cancellation =>
        {
            // On the thread pool, because the application's code may block.
            OAuthToken token = await Task.Run(() => tokens(cancellation), cancellation).ConfigureAwait(false);
            return new(token.Value, token.ExpiresAt, token.Extensions);
        });
    }
}
