using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;

namespace Barnabas.Tools.CommandLine;

/// <summary>Reads the SASL login from a connection's properties. Stateless.</summary>
internal static class ClusterLogin
{
    private const string JaasKey = "sasl.jaas.config";

    /// <summary>Whether the property gives the brokers' login to the schema registry, as in Confluent's clients.</summary>
    public static bool IsInherited(KeyValuePair<string, string> property) =>
        property.Key is "basic.auth.credentials.source" or "schema.registry.basic.auth.credentials.source"
        && property.Value.Trim() == "SASL_INHERIT";

    /// <summary>The <c>username</c> or the <c>password</c>; null if the login has none.</summary>
    public static string? Find(IReadOnlyDictionary<string, string> properties, string option)
    {
        var providers = new ConfigProviders(properties.GetValueOrDefault);
        return Get(JaasKey) is { Length: > 0 } entry ? JaasParser.ParseProperty(entry, JaasKey)[option] : Get($"sasl.{option}");

        string? Get(string key) => properties.TryGetValue(key, out string? value) ? providers.Resolve(key, value).Trim() : null;
    }
}
