using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Barnabas.Interop.Tests.Brokers;

/// <summary>Keeps the log of a broker in the test's process. Levels have the names that the executable prints, so one pattern fits both. Thread-safe.</summary>
internal sealed class EmbeddedLog : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            string level = logLevel switch { LogLevel.Critical => "FATAL", LogLevel.Error => "ERROR", LogLevel.Warning => "WARN", _ => "INFO" };
            _lines.Enqueue($"{level} {formatter(state, exception)} {exception}");
        }
    }

    public override string ToString() => string.Join('\n', _lines);

    public void Dispose()
    {
        // The lines stay readable after the broker has stopped.
    }
}
