using static Barnabas.Broker.Configuration.Definitions.ListenersConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>The rules for the keys of the console's sign-in. They need no identity provider, which may be down. Stateless.</summary>
internal static class ConsoleSignInRules
{
    /// <summary>A node that is only a controller has no listener that could say whom a token names.</summary>
    public static bool HasProvider(BrokerConfiguration configuration) => configuration.IsBroker && configuration.Get(ConsoleOidcIssuer).Length > 0;

    public static IEnumerable<string> Check(ConfigLayers layers)
    {
        if (layers.Get(ConsoleOpenListenerName) is { Length: > 0 } open
            && layers.Get(ConsoleListenerName) is { Length: > 0 } used
            && !open.Equals(used, StringComparison.OrdinalIgnoreCase))
        {
            yield return $"{ConsoleOpenListenerName.Name} is {open}, but {ConsoleListenerName.Name} is {used}. "
                + "The console uses only one listener, so remove one of these keys.";
        }

        if (layers.Get(ConsoleOidcIssuer).Length == 0 && layers.Get(ConsoleOidcClientId).Length == 0)
        {
            yield break;
        }

        foreach (var key in (ConfigKey<string>[])[ConsoleOidcIssuer, ConsoleOidcClientId, ConsolePublicUrl])
        {
            string value = layers.Get(key);
            if (value.Length == 0)
            {
                yield return $"The console's sign-in with OpenID Connect also needs {key.Name}.";
            }
            else if (key != ConsoleOidcClientId && !IsSecureUrl(value))
            {
                yield return $"{key.Name} must begin with https://, or with http:// on loopback, and have no user, query or fragment.";
            }
        }
    }

    private static bool IsSecureUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
        && url is { UserInfo: "", Query: "", Fragment: "" } and ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true });
}
