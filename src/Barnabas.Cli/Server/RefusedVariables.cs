using Barnabas.Broker.Configuration;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;

namespace Barnabas.Cli.Server;

/// <summary>
/// Refuses the variables of other vendors' images that protect something or identify the node, and cannot be applied here, and those
/// with a misspelt prefix. Stateless.
/// </summary>
internal static class RefusedVariables
{
    private static readonly string[] Commands =
        ["KAFKA_NODE_ID_COMMAND", "KAFKA_BROKER_ID_COMMAND", "BROKER_ID_COMMAND", "KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND"];

    /// <summary>The beginnings of the variables that turn on Confluent Server's roles, audit log, interceptors and FIPS mode.</summary>
    private static readonly string[] OfConfluentServer =
    [
        "KAFKA_CONFLUENT_AUTHORIZER_", "KAFKA_CONFLUENT_METADATA_BOOTSTRAP_SERVERS", "KAFKA_CONFLUENT_METADATA_SERVER_LISTENERS",
        "KAFKA_CONFLUENT_SECURITY_EVENT_", "KAFKA_BROKER_INTERCEPTOR_CLASS", "KAFKA_ENABLE_FIPS",
    ];

    /// <param name="environment">The container's variables.</param>
    /// <param name="properties">The node's configuration.</param>
    /// <param name="protocols">Of the listeners that the node opens or connects to.</param>
    /// <exception cref="ConfigurationException">The message lists every refused variable.</exception>
    public static void Check(IReadOnlyDictionary<string, string> environment, IReadOnlyDictionary<string, string> properties, SecurityProtocol[] protocols)
    {
        string[] errors = [.. environment.Keys.Order(StringComparer.Ordinal).Select(ErrorOf).OfType<string>()];
        if (errors.Length > 0)
        {
            throw new ConfigurationException(string.Join(Environment.NewLine, errors));
        }

        string? ErrorOf(string variable) => ContainerEnvironment.ValueOf(environment, variable)?.ToLowerInvariant() switch
        {
            null => null,
            _ when Commands.Contains(variable) =>
                $"{variable} is set, but Barnabas runs no commands from variables. Set {variable[..^"_COMMAND".Length]} in a start script.",
            _ when BitnamiVariables.Logins.Contains(variable)
                && protocols.Any(static protocol => protocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl) =>
                $"{variable} is set, but Barnabas creates no logins from it. Remove it, and set the listeners' sasl.jaas.config as docs/security/sasl.md says.",
            not "plaintext" when variable == "KAFKA_ZOOKEEPER_PROTOCOL" && properties.GetValueOrDefault("zookeeper.connect", "").Length > 0 =>
                $"{variable} asks for TLS or SASL, but Barnabas does not apply it. Remove it, and secure the connection as docs/operate/zookeeper-server.md says.",
            "no" or "false" when variable == "ALLOW_PLAINTEXT_LISTENER" && protocols.All(static protocol => protocol == SecurityProtocol.Plaintext) =>
                $"{variable} forbids a node whose listeners are all plaintext. Configure TLS or SASL, or set it to yes.",
            not "false" when OfConfluentServer.Any(start => variable.StartsWith(start, StringComparison.Ordinal))
                && !variable.EndsWith("_REPLICAS", StringComparison.Ordinal) =>
                $"{variable} turns on a protection of Confluent Server that Barnabas does not have. Remove it; docs/security/README.md says what there is instead.",
            _ when Corrected(variable) is { } meant && IsMissed(ContainerEnvironment.KeyOf(meant), environment[variable]) =>
                $"{variable} has no effect in this spelling: write {meant}, or remove the variable.",
            _ => null,
        };

        bool IsMissed(string key, string value) =>
            !properties.ContainsKey(key) && SettingEffect.WouldChange(BrokerConfiguration.Unchecked(properties), key, value);
    }

    /// <summary>
    /// Returns the variable of a declared key if only a typo in the first word sets this one apart. Names such as <c>KAFKA2_NODE_ID</c>
    /// and <c>XKAFKA_NODE_ID</c> are deliberate.
    /// </summary>
    private static string? Corrected(string variable)
    {
        const string Word = "KAFKA";
        if (variable.Split('_', 2) is not [var first, var rest]
            || first.Contains(Word, StringComparison.Ordinal)
            || !Typos.AreWithin(first, Word, typos: 2))
        {
            return null;
        }

        string meant = $"{Word}_{rest.ToUpperInvariant()}";
        return ConfigTable.Broker.TryFindWithListenerPrefix(ContainerEnvironment.KeyOf(meant), out _) ? meant : null;
    }
}
