using Barnabas.Broker.Configuration;

namespace Barnabas.Cli.Server;

/// <summary>The names and paths of Bitnami's image. Stateless.</summary>
internal static class BitnamiVariables
{
    /// <summary>Of the variables that set configuration keys.</summary>
    public const string KeyPrefix = "KAFKA_CFG_";

    public const string Volume = "/bitnami/kafka";

    private const string FileSuffix = "_FILE";

    /// <summary>Where users mount <c>server.properties</c> and <c>certs</c>.</summary>
    public static readonly string[] ConfigDirectories = [$"{Volume}/config", "/opt/bitnami/kafka/config"];

    /// <summary>From these, the image writes JAAS entries and creates SCRAM users.</summary>
    public static readonly string[] Logins =
    [
        "KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD",
        "KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD",
    ];

    private static readonly string[] ClusterIds = ["KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"];

    private static readonly string[] Others =
    [
        "KAFKA_ENABLE_KRAFT", "KAFKA_CLIENT_LISTENER_NAME", "KAFKA_CLIENT_SASL_MECHANISM",
        "KAFKA_ZOOKEEPER_PROTOCOL", "KAFKA_ZOOKEEPER_USER", "KAFKA_ZOOKEEPER_PASSWORD",
    ];

    /// <summary>Whether a variable is for the image itself, and not a configuration key.</summary>
    public static bool Owns(string variable) =>
        Logins.Contains(variable) || ClusterIds.Contains(variable) || Others.Contains(variable) || BitnamiTls.Owns(variable)
        || variable.StartsWith("KAFKA_ZOOKEEPER_TLS_", StringComparison.Ordinal);

    public static string? ClusterId(IReadOnlyDictionary<string, string> environment) =>
        ClusterIds.Select(variable => ContainerEnvironment.ValueOf(environment, variable)).FirstOrDefault(static id => id is not null);

    /// <summary>Replaces each <c>NAME_FILE</c> by <c>NAME</c> with the text of that file, which is how the image takes Docker's secrets.</summary>
    /// <exception cref="ConfigurationException">Such a file cannot be read.</exception>
    public static Dictionary<string, string> WithFileContents(IReadOnlyDictionary<string, string> environment)
    {
        Dictionary<string, string> resolved = new(environment, StringComparer.Ordinal);
        foreach (string variable in environment.Keys.Where(NamesFileWithValue))
        {
            resolved.Remove(variable);
            if (ContainerEnvironment.ValueOf(environment, variable) is { } path)
            {
                resolved[variable[..^FileSuffix.Length]] = ContainerEnvironment.ReadFile(variable, path);
            }
        }

        return resolved;
    }

    private static bool NamesFileWithValue(string variable) =>
        variable.EndsWith(FileSuffix, StringComparison.Ordinal) && !variable.EndsWith("_TRUSTSTORE_FILE", StringComparison.Ordinal)
        && variable[..^FileSuffix.Length] is var name
        && (Owns(name) || (name.StartsWith(KeyPrefix, StringComparison.Ordinal) && IsDeclared(name) && !IsDeclared(variable)));

    private static bool IsDeclared(string variable) => ConfigTable.Broker.TryFindWithListenerPrefix(ContainerEnvironment.KeyOf(variable), out _);
}
