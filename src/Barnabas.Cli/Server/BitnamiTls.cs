using Barnabas.Broker.Configuration;

namespace Barnabas.Cli.Server;

/// <summary>TLS as Bitnami's image sets it up: stores with fixed names in <c>certs</c>, and client certificates unless turned off. Stateless.</summary>
internal static class BitnamiTls
{
    private const string Prefix = "KAFKA_TLS_", ClientAuthSuffix = "_CLIENT_AUTH";
    private const string Type = "KAFKA_TLS_TYPE", ClientAuth = "KAFKA_TLS_CLIENT_AUTH";
    private const string TrustStore = "KAFKA_TLS_TRUSTSTORE_FILE", Password = "KAFKA_CERTIFICATE_PASSWORD";

    /// <summary>The beginnings of the variables that show that listeners or TLS are set up in Bitnami's way.</summary>
    private static readonly string[] TlsKeys = ["KAFKA_CFG_LISTENER", "KAFKA_CFG_ADVERTISED_LISTENERS", "KAFKA_CFG_SSL_"];

    public static bool Owns(string variable) => variable is Type or ClientAuth or TrustStore or Password || ListenerOf(variable) is not null;

    /// <summary>Sets the missing keys of a node that uses TLS, if Bitnami's variables set up its listeners or TLS.</summary>
    /// <exception cref="ConfigurationException">A file cannot be read, or client certificates would be checked against the system's authorities.</exception>
    public static void AddTo(Dictionary<string, string> properties, IReadOnlyDictionary<string, string> environment, string root)
    {
        if (!environment.Keys.Any(static variable => Owns(variable) || TlsKeys.Any(start => variable.StartsWith(start, StringComparison.Ordinal))))
        {
            return;
        }

        foreach (string variable in environment.Keys)
        {
            string? key = variable == ClientAuth ? "ssl.client.auth" : ListenerOf(variable) is { } listener ? ConfigTable.OfListener(listener, "ssl.client.auth") : null;
            if (key is not null && ContainerEnvironment.ValueOf(environment, variable) is { } value)
            {
                properties[key] = ContainerEnvironment.Properties(environment).Any(set => set.Key == key && !set.Value.Equals(value, StringComparison.OrdinalIgnoreCase))
                    ? throw new ConfigurationException($"{variable} and another variable give {key} different values: remove one of them.")
                    : value;
            }
        }

        properties.TryAdd("ssl.client.auth", "required");
        AddStores(properties, environment, root);
        bool checksClients = properties.Any(static pair =>
            pair.Key.EndsWith("ssl.client.auth", StringComparison.Ordinal) && !pair.Value.Equals("none", StringComparison.OrdinalIgnoreCase));
        if (checksClients && !HasStore(properties, "truststore"))
        {
            throw new ConfigurationException(
                $"With Bitnami's variables, TLS listeners ask for client certificates, but there is no trust store. "
                + $"Mount one in {BitnamiVariables.ConfigDirectories[0]}/certs, name it in {TrustStore}, or set {ClientAuth}=none.");
        }
    }

    private static void AddStores(Dictionary<string, string> properties, IReadOnlyDictionary<string, string> environment, string root)
    {
        string type = ContainerEnvironment.ValueOf(environment, Type)?.ToUpperInvariant() ?? "JKS";
        if (type is not ("JKS" or "PEM"))
        {
            throw new ConfigurationException($"{Type} is {type}: set it to JKS or PEM.");
        }

        string? trust = ContainerEnvironment.ValueOf(environment, TrustStore) ?? Find($"kafka.truststore.{type.ToLowerInvariant()}");
        if (type == "PEM")
        {
            if (!HasStore(properties, "keystore") && Find("kafka.keystore.key") is { } key && Find("kafka.keystore.pem") is { } chain)
            {
                properties["ssl.keystore.type"] = type;
                properties["ssl.keystore.key"] = ContainerEnvironment.ReadFile(Type, key);
                properties["ssl.keystore.certificate.chain"] = ContainerEnvironment.ReadFile(Type, chain);
            }

            if (!HasStore(properties, "truststore") && trust is not null)
            {
                (properties["ssl.truststore.type"], properties["ssl.truststore.location"]) = (type, trust);
            }

            Add("ssl.key.password", ContainerEnvironment.ValueOf(environment, Password));
            return;
        }

        foreach (var (store, path) in new[] { ("keystore", Find("kafka.keystore.jks")), ("truststore", trust) })
        {
            Add($"ssl.{store}.location", HasStore(properties, store) ? null : path);
            Add($"ssl.{store}.password", HasStore(properties, store) ? ContainerEnvironment.ValueOf(environment, Password) : null);
        }

        string? Find(string name) => BitnamiVariables.ConfigDirectories.Select(directory => $"{root}{directory}/certs/{name}").FirstOrDefault(File.Exists);

        void Add(string key, string? value)
        {
            if (value is not null)
            {
                properties.TryAdd(key, value);
            }
        }
    }

    /// <summary>A store that only single listeners have does not count, because the others would be without one.</summary>
    private static bool HasStore(Dictionary<string, string> properties, string store) =>
        properties.ContainsKey($"ssl.{store}.location") || properties.ContainsKey(store == "keystore" ? "ssl.keystore.key" : "ssl.truststore.certificates");

    /// <summary>The listener of <c>KAFKA_TLS_{listener}_CLIENT_AUTH</c>; null for any other variable.</summary>
    private static string? ListenerOf(string variable) =>
        variable.Length > Prefix.Length + ClientAuthSuffix.Length && variable.StartsWith(Prefix, StringComparison.Ordinal)
        && variable.EndsWith(ClientAuthSuffix, StringComparison.Ordinal)
            ? variable[Prefix.Length..^ClientAuthSuffix.Length]
            : null;
}
