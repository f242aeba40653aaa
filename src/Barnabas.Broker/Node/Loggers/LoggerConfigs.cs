using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Loggers;

/// <summary>
/// Shows and changes log levels in the form that DescribeConfigs and IncrementalAlterConfigs use: one key for each logger, with Kafka's level names.
/// Thread-safe.
/// </summary>
internal sealed class LoggerConfigs(LoggerLevels loggers)
{
    private static readonly (string Name, LogLevel Level)[] Levels =
    [
        ("DEBUG", LogLevel.Debug), ("ERROR", LogLevel.Error), ("FATAL", LogLevel.Critical), ("INFO", LogLevel.Information), ("TRACE", LogLevel.Trace), ("WARN", LogLevel.Warning),
    ];

    public IEnumerable<ConfigEntry> Describe() => loggers.All.Select(static logger => new ConfigEntry(
        logger.Name, NameOf(logger.Level), ConfigSource.DynamicBrokerLogger, IsSensitive: false, IsReadOnly: false, ConfigType.Unknown, null, []));

    /// <summary>Returns the first error in the changes.</summary>
    internal ApiError Check(IReadOnlyList<ConfigChange> changes) => changes.Select(Check).FirstOrDefault(static error => error.IsFailure, ApiError.None);

    /// <summary>Applies changes that <see cref="Check(IReadOnlyList{ConfigChange})"/> has accepted.</summary>
    internal void Apply(IReadOnlyList<ConfigChange> changes)
    {
        foreach (var change in changes)
        {
            loggers.Set(change.Name, change.Operation == ConfigOperation.Delete ? null : Find(change.Value));
        }
    }

    private static LogLevel? Find(string? name) => Array.Find(Levels, level => level.Name == name) is { Name: not null } found ? found.Level : null;

    private static string NameOf(LogLevel level) => Array.Find(Levels, known => known.Level == level).Name ?? "FATAL";

    private ApiError Check(ConfigChange change) => change.Operation switch
    {
        ConfigOperation.Append or ConfigOperation.Subtract =>
            new(ErrorCode.InvalidRequest, $"{change.Operation.ToString().ToUpperInvariant()} operation is not allowed for the BROKER_LOGGER resource"),
        _ when !loggers.Knows(change.Name) => new(ErrorCode.InvalidConfig, $"Logger {change.Name} does not exist!"),
        ConfigOperation.Delete when change.Name == LoggerLevels.Root => new(ErrorCode.InvalidRequest, "Removing the log level of the root logger is not allowed"),
        ConfigOperation.Set when Find(change.Value) is null => new(
            ErrorCode.InvalidConfig,
            $"Cannot set the log level of {change.Name} to {change.Value} as it is not a supported log level. Valid log levels are {string.Join(", ", Levels.Select(static level => level.Name))}"),
        _ => ApiError.None,
    };
}
