using System.Globalization;

namespace Barnabas.Client.Configuration.Librdkafka;

/// <summary>Translates values that only librdkafka or Confluent.Kafka accept. Stateless.</summary>
internal static class LibrdkafkaValues
{
    /// <summary>Translates the values, and leaves out the security settings that only repeat a default of librdkafka.</summary>
    public static List<Setting> Translate(List<Setting> settings) =>
        [.. settings.Where(static setting => !IsIdleDefault(setting)).Select(static setting => setting with { Value = ValueOf(setting) })];

    private static string ValueOf(Setting setting)
    {
        if (setting.Name is "linger.ms" or "queue.buffering.max.ms")
        {
            // Rounded up, because 0 would turn lingering off.
            return decimal.TryParse(setting.Value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal ms)
                ? Math.Ceiling(ms).ToString(CultureInfo.InvariantCulture)
                : setting.Value;
        }

        // .NET's configuration binder accepts the number of an enum member. Under Kafka's dotted names, a number is a mistake.
        return !setting.Given.Contains('.') && int.TryParse(setting.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? MembersOf(setting.Given).ElementAtOrDefault(number) ?? setting.Value
            : setting.Value;
    }

    /// <summary>The members of the enum of a property of Confluent.Kafka, by their numbers. Those of <c>Acks</c> are Kafka's own values.</summary>
    private static string[] MembersOf(string property) => Spelling.Plain(property) switch
    {
        "autooffsetreset" => ["Latest", "Earliest", "Error"],
        "clientdnslookup" => ["UseAllDnsIps", "ResolveCanonicalBootstrapServersOnly"],
        "compressiontype" => ["None", "Gzip", "Snappy", "Lz4", "Zstd"],
        "groupprotocol" => ["Classic", "Consumer"],
        "isolationlevel" => ["ReadUncommitted", "ReadCommitted"],
        "metadatarecoverystrategy" => ["None", "Rebootstrap"],
        "partitionassignmentstrategy" => ["Range", "RoundRobin", "CooperativeSticky"],
        "partitioner" => ["Random", "Consistent", "ConsistentRandom", "Murmur2", "Murmur2Random"],
        "saslmechanism" => ["Gssapi", "Plain", "ScramSha256", "ScramSha512", "OAuthBearer"],
        "sasloauthbearerassertionalgorithm" => ["RS256", "ES256"],
        "sasloauthbearergranttype" => ["ClientCredentials", "JwtBearer"],
        "securityprotocol" => ["Plaintext", "Ssl", "SaslPlaintext", "SaslSsl"],
        "sslendpointidentificationalgorithm" => ["None", "Https"],
        _ => [],
    };

    /// <summary>Other values of these keys are refused, like every security setting that this client does not support.</summary>
    private static bool IsIdleDefault(Setting setting) => (Spelling.Plain(setting.Given), Spelling.Plain(setting.Value))
        is ("sslcacertificatestores", "root") or ("sslengineid", "dynamic") or ("sasloauthbearermetadataauthenticationtype", "none" or "0");
}
