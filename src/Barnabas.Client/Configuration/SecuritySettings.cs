using Barnabas.Client.Configuration.Librdkafka;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Configuration;

/// <summary>Decides which TLS and SASL settings apply: as in Kafka's clients, those that <c>security.protocol</c> needs. Stateless.</summary>
internal static class SecuritySettings
{
    public const string ProtocolKey = "security.protocol";

    /// <summary>Removes the settings that the protocol does not need, and returns their names.</summary>
    /// <exception cref="ClientConfigurationException">No protocol is set, but another setting shows that the user expects TLS or SASL.</exception>
    public static List<string> RemoveUnneeded(ClientKind client, List<Setting> settings)
    {
        string? protocol = settings.FindLast(static setting => setting.Name == ProtocolKey) is { } named ? Spelling.Plain(named.Value) : null;
        List<Setting> uncalled = settings.FindAll(setting => LayerOf(setting) is { } layer && protocol?.Contains(layer, StringComparison.Ordinal) != true);
        if (protocol is null && uncalled.Find(setting => AsksForSomething(client, setting)) is { } asking)
        {
            throw new ClientConfigurationException(
                $"{asking.Given} is set, but {ProtocolKey} is not: set it to {(LayerOf(asking) == "ssl" ? "SSL" : "SASL_PLAINTEXT")} or SASL_SSL, or to PLAINTEXT to connect without protection.");
        }

        settings.RemoveAll(uncalled.Contains);
        return uncalled.ConvertAll(static setting => setting.Given);
    }

    /// <summary>Switches such as certificate verification are on by default in librdkafka, so "true" asks for nothing.</summary>
    public static bool AsksForSomething(ClientKind client, Setting setting) =>
        setting.Value.Length > 0 && !Spelling.AreSame(setting.Value, ClientKeys.Find(client, setting.Name)?.DefaultOf(client) ?? "true");

    /// <summary>The part of a protocol's name that calls for the setting; null if the setting is not about security.</summary>
    private static string? LayerOf(Setting setting) => Spelling.Plain(setting.Name) switch
    {
        var name when name.StartsWith("ssl", StringComparison.Ordinal) || name.StartsWith("enablessl", StringComparison.Ordinal) || name == "securityproviders" => "ssl",
        var name => LibrdkafkaKeys.IsOfSecurity(name) ? "sasl" : null,
    };
}
