using System.Globalization;
using Barnabas.Client.Configuration;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>
/// Reads Kafka's properties from the configuration. <c>"linger.ms"</c>, <c>"Linger:Ms"</c>, <c>"LingerMs"</c> and the environment variable <c>LINGER__MS</c>
/// are the same key, and an array becomes a list. Stateless.
/// </summary>
internal static class KafkaProperties
{
    /// <summary>
    /// The shared properties that this kind of client knows, followed by the client's own, which take precedence. The first client also gets the shared
    /// properties that are unknown, to warn of them.
    /// </summary>
    public static List<KeyValuePair<string, string>> Of(ClientKind client, IEnumerable<SharedProperties> shared, IConfiguration? own) =>
    [
        .. shared.SelectMany(static source => Read(source.Section)).Where(pair => ClientKeys.Knows(client, pair.Key)),
        .. own is null ? [] : Read(own),
        .. shared.Where(static source => source.IsFirstUse()).SelectMany(static source => Unknown(source.Section)),
    ];

    /// <summary>The keys that no kind of client knows. A subsection with keys of clients is left out: it is the section of one client, which checks it.</summary>
    private static IEnumerable<KeyValuePair<string, string>> Unknown(IConfiguration shared)
    {
        string[] ofClients = [.. shared.GetChildren().Where(HasKnownKeys).Select(static child => child.Key + ".")];
        return Read(shared).Where(pair => !IsKnown(pair.Key) && !Array.Exists(ofClients, prefix => pair.Key.StartsWith(prefix, StringComparison.Ordinal)));
    }

    private static bool HasKnownKeys(IConfiguration section) => Read(section).Any(static pair => IsKnown(pair.Key)) || section.GetChildren().Any(HasKnownKeys);

    private static bool IsKnown(string key) =>
        ClientKeys.Knows(ClientKind.Producer, key) || ClientKeys.Knows(ClientKind.Consumer, key) || ClientKeys.Knows(ClientKind.Admin, key);

    private static IEnumerable<KeyValuePair<string, string>> Read(IConfiguration section, string prefix = "")
    {
        foreach (IConfigurationSection child in section.GetChildren())
        {
            string name = prefix + child.Key;
            if (child.Value is { } value)
            {
                yield return new(name, value);
            }

            IConfigurationSection[] below = [.. child.GetChildren()];
            if (below.Length > 0 && Array.TrueForAll(below, static item => int.TryParse(item.Key, NumberStyles.None, CultureInfo.InvariantCulture, out _)))
            {
                yield return new(name, string.Join(',', below.OrderBy(static item => int.Parse(item.Key, CultureInfo.InvariantCulture)).Select(static item => item.Value)));
                continue;
            }

            foreach (var pair in Read(child, name + "."))
            {
                yield return pair;
            }
        }
    }
}
