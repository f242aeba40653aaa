using Barnabas.Protocol.Java;

namespace Barnabas.Cli.Server;

/// <summary>
/// The broker's configuration in environment variables, by the rules of Apache Kafka's container image: <c>KAFKA_NODE_ID</c> is <c>node.id</c>; in a name
/// <c>_</c> stands for a dot, <c>__</c> for an underscore and <c>___</c> for a dash. Stateless.
/// </summary>
internal static class ContainerEnvironment
{
    private const string Prefix = "KAFKA_";

    /// <summary>Variables of the image that are not configuration keys; most are for the Java runtime.</summary>
    private static readonly string[] OtherVariables =
    [
        "KAFKA_VERSION", "KAFKA_HOME", "KAFKA_OPTS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS", "KAFKA_JMX_PORT",
        "KAFKA_JMX_HOSTNAME", "KAFKA_LOG4J_OPTS", "KAFKA_LOG4J_LOGGERS", "KAFKA_TOOLS_LOG4J_LOGLEVEL", RootLogLevel,
    ];

    /// <summary>The id that empty log directories are formatted with.</summary>
    public const string ClusterId = "CLUSTER_ID";

    /// <summary>The level of loggers that have none of their own.</summary>
    public const string RootLogLevel = "KAFKA_LOG4J_ROOT_LOGLEVEL";

    /// <summary>The configuration keys that the variables set.</summary>
    public static Dictionary<string, string> Properties(IReadOnlyDictionary<string, string> environment)
    {
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        foreach (var (name, value) in environment)
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && !OtherVariables.Contains(name))
            {
                properties[KeyOf(name)] = JavaText.Trim(value);
            }
        }

        AddListeners(properties);
        return properties;
    }

    private static string KeyOf(string variable) => variable[Prefix.Length..].ToLowerInvariant()
        .Replace('_', '.').Replace("...", "-", StringComparison.Ordinal).Replace("..", "_", StringComparison.Ordinal);

    /// <summary>A broker that was only told its addresses for clients listens on the same ports of all interfaces.</summary>
    private static void AddListeners(Dictionary<string, string> properties)
    {
        // Testcontainers ends the list with a comma.
        string[] advertised = properties.GetValueOrDefault("advertised.listeners", "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (advertised.Length == 0)
        {
            properties.Remove("advertised.listeners");
            return;
        }

        properties["advertised.listeners"] = string.Join(',', advertised);
        if (properties.GetValueOrDefault("listeners", "").Length == 0)
        {
            properties["listeners"] = string.Join(',', advertised.Select(OnAllInterfaces));
        }
    }

    private static string OnAllInterfaces(string listener)
    {
        int host = listener.IndexOf("://", StringComparison.Ordinal) + 3;
        int port = listener.LastIndexOf(':');
        // Without a host or a port it is left to the check of the configuration, which says what is wrong.
        return host < 3 || port < host ? listener : $"{listener[..host]}0.0.0.0{listener[port..]}";
    }
}
