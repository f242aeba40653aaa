namespace Barnabas.Network.Security;

/// <summary>The system properties (<c>-Dname=value</c>) that Kafka's start scripts pass to Java in <c>KAFKA_OPTS</c>. Stateless.</summary>
internal static class JavaOptions
{
    /// <summary>The properties in this process's <c>KAFKA_OPTS</c>.</summary>
    public static IReadOnlyDictionary<string, string> OfProcess() => Parse(Environment.GetEnvironmentVariable("KAFKA_OPTS") ?? "");

    /// <summary>Splits at white space, as the shell does for Kafka's scripts. Other options are skipped, and the last value of a name wins.</summary>
    public static IReadOnlyDictionary<string, string> Parse(string options)
    {
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        foreach (string word in options.Split([' ', '\t', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries))
        {
            // Files of environment variables often leave their quotes in the value.
            if (word.TrimStart('"', '\'') is ['-', 'D', .. var property])
            {
                string[] parts = property.Split('=', 2);
                properties[parts[0]] = parts.Length == 2 ? parts[1].Trim('"', '\'') : "";
            }
        }

        return properties;
    }
}
