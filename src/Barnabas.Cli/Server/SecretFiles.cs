using Barnabas.Broker.Configuration;

namespace Barnabas.Cli.Server;

/// <summary>The variables of Apache's and Confluent's images that name TLS stores and password files in <c>/etc/kafka/secrets</c>. Stateless.</summary>
internal static class SecretFiles
{
    private const string Directory = "/etc/kafka/secrets";

    private static readonly Dictionary<string, string> Keys = new(StringComparer.Ordinal)
    {
        ["KAFKA_SSL_KEYSTORE_FILENAME"] = "ssl.keystore.location",
        ["KAFKA_SSL_KEYSTORE_CREDENTIALS"] = "ssl.keystore.password",
        ["KAFKA_SSL_KEY_CREDENTIALS"] = "ssl.key.password",
        ["KAFKA_SSL_TRUSTSTORE_FILENAME"] = "ssl.truststore.location",
        ["KAFKA_SSL_TRUSTSTORE_CREDENTIALS"] = "ssl.truststore.password",
    };

    public static bool Owns(string variable) => Keys.ContainsKey(variable);

    /// <summary>Sets the keys of a node that uses TLS.</summary>
    /// <exception cref="ConfigurationException">A file is needed, and cannot be read.</exception>
    public static void AddTo(Dictionary<string, string> properties, IReadOnlyDictionary<string, string> environment, string root)
    {
        foreach (var (variable, key) in Keys)
        {
            if (ContainerEnvironment.ValueOf(environment, variable) is not { } name)
            {
                continue;
            }

            string path = $"{root}{Directory}/{name}";
            if (properties.ContainsKey(key) && !(ReplacesKey(key, properties) && File.Exists(path)))
            {
                continue;
            }

            properties[key] = key.EndsWith(".password", StringComparison.Ordinal) ? ContainerEnvironment.ReadFile(variable, path)
                : File.Exists(path) ? path
                : throw new ConfigurationException($"{variable} leads to {path}, which does not exist: mount it there, or set {key} instead.");
        }
    }

    /// <summary>Apache's image reads the variables only under these conditions, and then prefers them to the keys.</summary>
    private static bool ReplacesKey(string key, Dictionary<string, string> properties) =>
        properties.GetValueOrDefault("advertised.listeners", "").Contains("SSL://", StringComparison.Ordinal)
        && (!key.StartsWith("ssl.truststore.", StringComparison.Ordinal) || properties.GetValueOrDefault("ssl.client.auth") is "required" or "requested");
}
