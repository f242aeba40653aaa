using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Configuration;

internal static partial class ConfigurationLog
{
    [LoggerMessage(1, LogLevel.Information, "{Client} of Barnabas {Version} starts: {Values}")]
    public static partial void Starts(ILogger logger, ClientKind client, string version, string values);

    [LoggerMessage(2, LogLevel.Warning, "Unknown configuration keys, which have no effect: {Keys}")]
    public static partial void Unknown(ILogger logger, string keys);

    [LoggerMessage(3, LogLevel.Warning, "These configuration keys have no effect here: {Keys}")]
    public static partial void WithoutEffect(ILogger logger, string keys);

    [LoggerMessage(4, LogLevel.Warning, "{Key} is a configuration key of librdkafka, and has no effect here: {Instead}.")]
    public static partial void OnlyInLibrdkafka(ILogger logger, string key, string instead);

    [LoggerMessage(5, LogLevel.Debug, "All settings of the {Client}:{Values}")]
    public static partial void Resolved(ILogger logger, ClientKind client, string values);
}
