using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>Chooses where a client's tokens come from: an identity provider, a file, or the client itself, unsigned. Stateless.</summary>
internal static class TokenSources
{
    public const string EndpointKey = "sasl.oauthbearer.token.endpoint.url";
    public const string HandlerKey = "sasl.login.callback.handler.class";
    public const string ProviderHandler = "OAuthBearerLoginCallbackHandler";
    public const string UnsignedHandler = "OAuthBearerUnsecuredLoginCallbackHandler";
    public const string ExtensionPrefix = "extension_";

    private static readonly string[] AssertionKeys = ["sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.private.key.file"];

    /// <param name="settings">The client's settings.</param>
    /// <param name="handler">The simple name of the login callback handler, if one is set.</param>
    public static Func<CancellationToken, Task<BearerToken>> Of(SaslSettings settings, string? handler)
    {
        if (Array.Find(AssertionKeys, key => settings[key] is not null) is { } assertion)
        {
            throw new SettingException($"{assertion} is set, but assertions are not supported: use a client secret, a token file, or a token callback in code.");
        }

        settings.BuiltInClass("sasl.oauthbearer.jwt.retriever.class", "DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever");
        if (handler == UnsignedHandler || (handler is null && settings[EndpointKey] is null))
        {
            UnsignedTokens unsigned = new(settings.Jaas);
            return _ => Task.FromResult(unsigned.Issue(settings.Time.GetUtcNow()));
        }

        ProviderEndpoint endpoint = new(settings, EndpointKey);
        if (!endpoint.IsFile)
        {
            return new ClientCredentialsGrant(settings, endpoint).RequestAsync;
        }

        // The file is read for each login, because another process replaces it.
        var extensions = settings.Jaas.WithPrefix(ExtensionPrefix);
        return async cancellation => new(TextFile.Decode(await endpoint.GetAsync(cancellation).ConfigureAwait(false)).Trim(), null, extensions);
    }
}
