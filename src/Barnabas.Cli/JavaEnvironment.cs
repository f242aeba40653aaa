namespace Barnabas.Cli;

/// <summary>
/// Java gets its options from several variables, and an option that protects something counts in any of them. The executable gathers them in
/// <c>KAFKA_OPTS</c>, the only one that the libraries read. Stateless.
/// </summary>
internal static class JavaEnvironment
{
    private const string KafkaOptions = "KAFKA_OPTS", OfServers = "EXTRA_ARGS", OptionsFile = "-XX:VMOptionsFile=";

    /// <summary>In the order in which Java reads them when Kafka's scripts start it, so the last one wins.</summary>
    private static readonly string[] Variables =
    [
        "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS",
        KafkaOptions, OfServers, "_JAVA_OPTIONS",
    ];

    /// <summary>Sets this process's <c>KAFKA_OPTS</c>. Returns null, or the reason for a failure.</summary>
    public static string? Gather(bool isServer)
    {
        try
        {
            if (Options(Environment.GetEnvironmentVariable, isServer) is { Length: > 0 } options)
            {
                Environment.SetEnvironmentVariable(KafkaOptions, options);
            }

            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"A file of Java options cannot be read ({e.Message.TrimEnd('.')}): correct its permissions, or remove it from {KafkaOptions} and the like.";
        }
    }

    /// <summary>Returns the options of all variables, with those of the files that they name.</summary>
    public static string Options(Func<string, string?> environment, bool isServer)
    {
        List<string> options = [];
        foreach (string variable in Variables)
        {
            if ((isServer || variable != OfServers) && environment(variable) is { } text)
            {
                options.AddRange(text.Split([' ', '\t', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries).Select(Expand));
            }
        }

        return string.Join(' ', options);
    }

    private static string Expand(string option)
    {
        string? path = option is ['@', .. var name] ? name : option.StartsWith(OptionsFile, StringComparison.Ordinal) ? option[OptionsFile.Length..] : null;
        return File.Exists(path) ? string.Join(' ', File.ReadLines(path).Where(static line => !line.TrimStart().StartsWith('#'))) : option;
    }
}
