using Microsoft.Extensions.Logging;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>Passes the warnings of a process to the trace.</summary>
internal sealed class TraceLog(Action<string> trace, string category = "") : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => new TraceLog(trace, categoryName.Split('.')[^1]);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        // It owns nothing.
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            trace($"{category}: {formatter(state, exception)} {exception?.Message}");
        }
    }
}
