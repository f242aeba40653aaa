using Barnabas.Broker.Auditing;
using Barnabas.Broker.Loggers;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Barnabas.Cli.Server;

/// <summary>
/// The log of a broker in the foreground: one line for each entry on standard output, starting with the time. Assembled by hand, because
/// <c>LoggerFactory.Create</c> builds a service container, which takes a tenth of the startup time. Thread-safe.
/// </summary>
internal sealed class ConsoleLogging : ILoggerFactory
{
    private readonly ConsoleLoggerProvider _console = NewProvider();

    /// <summary>Whoever logs waits while a provider's queue is full, so the audit must not fill the queue that requests use.</summary>
    private readonly Lazy<ConsoleLoggerProvider> _audit = new(NewProvider);

    /// <summary>The levels can be changed while the broker runs.</summary>
    /// <param name="level">The root logger's level by Kafka's name, such as <c>WARN</c>; INFO if it is not a valid level.</param>
    public static ILoggerFactory Create(string? level = null) => new LoggerLevels(new ConsoleLogging(), LevelOf(level));

    public ILogger CreateLogger(string categoryName) => (categoryName == AccessAudit.Name ? _audit.Value : _console).CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("The executable logs to standard output only.");

    public void Dispose()
    {
        if (_audit.IsValueCreated)
        {
            _audit.Value.Dispose();
        }

        _console.Dispose();
    }

    private static ConsoleLoggerProvider NewProvider() => new(new FixedOptions(), [new LogLineFormatter(TimeProvider.System)]);

    private static LogLevel LevelOf(string? name) => name?.ToUpperInvariant() switch
    {
        "OFF" => LogLevel.None,
        "FATAL" => LogLevel.Critical,
        "ERROR" => LogLevel.Error,
        "WARN" => LogLevel.Warning,
        "DEBUG" => LogLevel.Debug,
        "TRACE" or "ALL" => LogLevel.Trace,
        _ => LogLevel.Information,
    };

    private sealed class FixedOptions : IOptionsMonitor<ConsoleLoggerOptions>
    {
        public ConsoleLoggerOptions CurrentValue { get; } = new() { FormatterName = LogLineFormatter.FormatName };

        public ConsoleLoggerOptions Get(string? name) => CurrentValue;

        public IDisposable? OnChange(Action<ConsoleLoggerOptions, string?> listener) => null;
    }
}
