using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// A logger for the controller's thread, which holds the gate of the <see cref="QuorumLoop"/> while it writes. If the output hangs, the
/// quorum falls silent too, and the other voters replace a controller that could decide nothing. Thread-safe.
/// </summary>
internal sealed class GatedLogger(ILogger logger, Lock gate) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => logger.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(logLevel);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (gate)
        {
            logger.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
