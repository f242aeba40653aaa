using Barnabas.Client.Configuration;
using Barnabas.Client.Configuration.Librdkafka;
using Barnabas.Network.Security;

namespace Barnabas.Tools.CommandLine;

/// <summary>
/// Reads a client's properties, and gives each key Kafka's name. The client accepts other names and spellings too, so a tool that
/// looked only for Kafka's could name one cluster and change another. Stateless.
/// </summary>
internal static class ClientSettings
{
    /// <summary>The keys that tools look at, and that the client does not declare.</summary>
    private static readonly string[] Undeclared = ["sasl.username", "sasl.password", ProfileStore.ReadOnlyKey];

    /// <param name="flag">For messages.</param>
    /// <param name="path">The file.</param>
    /// <param name="isLiteral">Whether a program wrote the file, so that quotes are meant.</param>
    /// <exception cref="UsageException">The file cannot be read, or a line would not mean what was typed.</exception>
    public static Dictionary<string, string> Load(string flag, string path, bool isLiteral = false) =>
        Named(PropertiesText.Load(flag, path, IsUsed, isLiteral));

    /// <inheritdoc cref="KeyValuePairs.Parse"/>
    public static Dictionary<string, string> Parse(string flag, IEnumerable<string> values) => Named(KeyValuePairs.Parse(flag, values));

    /// <summary>The properties of a formatter or a reader, whose keys are dotted words in lower case.</summary>
    public static Dictionary<string, string> OfFormat(Dictionary<string, string> given) => given
        .GroupBy(static pair => ConfigProviders.Owns(pair.Key) ? pair.Key : string.Join('.', pair.Key.Split('.', '_').Select(Spelling.Plain)))
        .ToDictionary(static same => same.Key, static same => same.Last().Value);

    /// <summary>Whether a key is about TLS or a login.</summary>
    public static bool IsOfSecurity(string key) =>
        key.StartsWith("security.", StringComparison.Ordinal) || LibrdkafkaKeys.IsOfSecurity(Spelling.Plain(key));

    private static bool IsUsed(string key) =>
        KeyNames.IsOfOthers(key) || IsOfSecurity(key) || ConfigProviders.Owns(key) || Connection.IsOfRegistry(key);

    private static Dictionary<string, string> Named(Dictionary<string, string> given)
    {
        Dictionary<string, string> named = new(StringComparer.Ordinal);
        List<Setting> settings = LibrdkafkaValues.Translate([.. given.Select(static pair => new Setting(pair.Key, NameOf(pair.Key), pair.Value))]);
        foreach ((_, string name, string value) in settings)
        {
            // The client derives a second value from librdkafka's timeout of messages.
            if (name != LibrdkafkaKeys.MessageTimeout
                && Array.Find(LibrdkafkaKeys.All, key => key.Name == name) is { Kafka: { } kafka } alias
                && !(alias.Yields && settings.Exists(other => other.Name == kafka))
                && alias.Convert(value.Trim()) is { } converted)
            {
                named[kafka] = converted;
            }
            else
            {
                named[name] = value;
            }
        }

        return named;
    }

    private static string NameOf(string key) => Spelling.AreSame(key, "sasl.mechanisms") ? "sasl.mechanism"
        : KeyNames.Find(ClientKind.Admin, key) ?? KeyNames.Find(ClientKind.Producer, key) ?? KeyNames.Find(ClientKind.Consumer, key)
            ?? Array.Find(Undeclared, name => Spelling.AreSame(name, key)) ?? key;
}
