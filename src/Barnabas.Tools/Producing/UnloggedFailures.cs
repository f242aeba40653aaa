using Microsoft.Extensions.Logging;

namespace Barnabas.Tools.Producing;

/// <summary>A producer's log without its failed batches, for a command that reports each failure with its line. Thread-safe.</summary>
internal sealed class UnloggedFailures(ILoggerFactory inner) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
    }

    private sealed class Logger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name != nameof(Client.Producing.ProducerLog.BatchFailed))
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
