using System.Collections;
using Barnabas.Broker.Configuration;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Java;

namespace Barnabas.Cli.Server;

/// <summary>
/// The broker's configuration in environment variables, by the rules of Apache Kafka's container image: <c>KAFKA_NODE_ID</c> is <c>node.id</c>; in a name
/// <c>_</c> stands for a dot, <c>__</c> for an underscore and <c>___</c> for a dash. Bitnami's <c>KAFKA_CFG_NODE_ID</c> means the same. Stateless.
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

    /// <summary>A new cluster id, under which empty log directories are restored. It replaces <see cref="ClusterId"/>.</summary>
    public const string RestoreAs = "BARNABAS_RESTORE_AS";

    /// <summary>The id of Apache Kafka's image. Compose files of several nodes rely on all of them choosing the same one.</summary>
    private const string ClusterIdOfImage = "5L6g3nShT-eMCtK--X86sw";

    /// <summary>The level of loggers that have none of their own.</summary>
    public const string RootLogLevel = "KAFKA_LOG4J_ROOT_LOGLEVEL";

    public static Dictionary<string, string> OfThisProcess() => Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
        .ToDictionary(static variable => (string)variable.Key, static variable => (string?)variable.Value ?? "", StringComparer.Ordinal);

    /// <summary>The id for empty log directories if <see cref="ClusterId"/> is not set. Formatted directories keep theirs.</summary>
    public static string DefaultClusterId(IReadOnlyDictionary<string, string> environment) =>
        BitnamiVariables.ClusterId(BitnamiVariables.WithFileContents(environment)) ?? ClusterIdOfImage;

    /// <summary>The variables with the values that they stand for. The text of a file that a variable names has no escapes.</summary>
    /// <exception cref="ConfigurationException">Such a file cannot be read.</exception>
    public static Dictionary<string, string> Resolve(IReadOnlyDictionary<string, string> environment)
    {
        Dictionary<string, string> unescaped = new(StringComparer.Ordinal);
        foreach (var (name, text) in environment)
        {
            unescaped[name] = SetsKey(name) ? VariableValues.Read(KeyOf(name), text) : text;
        }

        return BitnamiVariables.WithFileContents(unescaped);
    }

    /// <summary>Words a misspelling, and names its variable and the right one if a variable has set the key.</summary>
    public static string Describe(Misspelling misspelling, IReadOnlyDictionary<string, string> environment)
    {
        if (environment.Keys.Order(StringComparer.Ordinal).FirstOrDefault(name => SetsKey(name) && KeyOf(name) == misspelling.Key) is not { } variable)
        {
            return misspelling.Error;
        }

        string prefix = variable.StartsWith(BitnamiVariables.KeyPrefix, StringComparison.Ordinal) ? BitnamiVariables.KeyPrefix : Prefix;
        string[] meant = Array.ConvertAll(misspelling.Meant, key => prefix + NameOf(key));
        return meant.Length == 0
            ? $"{variable}: {misspelling.Error}"
            : $"{variable}: {misspelling.Error} As a variable, that is {string.Join(" or ", meant)}.";
    }

    /// <summary>The configuration keys that the variables set.</summary>
    /// <exception cref="ConfigurationException">Two variables give one key different values.</exception>
    public static Dictionary<string, string> Properties(IReadOnlyDictionary<string, string> environment)
    {
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        foreach (var (name, text) in environment.Where(static variable => SetsKey(variable.Key)))
        {
            string key = KeyOf(name), value = JavaText.Trim(text);
            if (!properties.TryAdd(key, value) && properties[key] != value)
            {
                var names = environment.Keys.Where(other => SetsKey(other) && KeyOf(other) == key).Order(StringComparer.Ordinal);
                throw new ConfigurationException($"{string.Join(" and ", names)} give {key} different values: remove one of them.");
            }
        }

        AddListeners(properties);
        return properties;
    }

    /// <summary>The key that a variable with the prefix <c>KAFKA_</c> sets.</summary>
    public static string KeyOf(string variable)
    {
        bool isOfBitnami = variable.StartsWith(BitnamiVariables.KeyPrefix, StringComparison.Ordinal);
        string key = variable[(isOfBitnami ? BitnamiVariables.KeyPrefix : Prefix).Length..].ToLowerInvariant()
            .Replace('_', '.').Replace("...", "-", StringComparison.Ordinal).Replace("..", "_", StringComparison.Ordinal);
        return key is "zookeeper.clientcnxnsocket" or "zookeeper.client.cnxn.socket" ? "zookeeper.clientCnxnSocket"
            // Bitnami's image knows that these two listener names have an underscore.
            : isOfBitnami ? key.Replace("sasl.ssl", "sasl_ssl", StringComparison.Ordinal).Replace("sasl.plaintext", "sasl_plaintext", StringComparison.Ordinal)
            : key;
    }

    /// <summary>The value of a variable; null if it is unset or blank.</summary>
    public static string? ValueOf(IReadOnlyDictionary<string, string> environment, string variable) =>
        JavaText.Trim(environment.GetValueOrDefault(variable, "")) is { Length: > 0 } value ? value : null;

    /// <summary>The text of a file that a variable leads to, without the line break at its end.</summary>
    /// <exception cref="ConfigurationException">The file cannot be read.</exception>
    public static string ReadFile(string variable, string path)
    {
        try
        {
            return JavaText.Trim(TextFile.Read(path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Such a variable is often given the password itself by mistake.
            throw new ConfigurationException(variable.EndsWith("_CREDENTIALS", StringComparison.Ordinal)
                ? $"{variable} must name a file in /etc/kafka/secrets that holds the password: mount it, readable for the container's user and in UTF-8."
                : $"{variable} leads to {path}, which cannot be read ({failure.Message.TrimEnd('.')}): mount it, readable for the container's user.");
        }
    }

    /// <summary>The name of a key's variable, without its prefix.</summary>
    private static string NameOf(string key) =>
        key.Replace("_", "__", StringComparison.Ordinal).Replace("-", "___", StringComparison.Ordinal).Replace('.', '_').ToUpperInvariant();

    private static bool SetsKey(string variable) =>
        variable.StartsWith(Prefix, StringComparison.Ordinal) && !OtherVariables.Contains(variable)
        && !SecretFiles.Owns(variable) && !BitnamiVariables.Owns(variable);

    /// <summary>If only the advertised listeners are set, the broker listens on the same ports on all interfaces.</summary>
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
        // A missing host or port is left to the configuration check, which reports it.
        return host < 3 || port < host ? listener : $"{listener[..host]}0.0.0.0{listener[port..]}";
    }
}
