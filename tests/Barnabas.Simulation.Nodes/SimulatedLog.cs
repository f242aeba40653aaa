using Microsoft.Extensions.Logging;

namespace Barnabas.Simulation.Nodes;

/// <summary>Writes what a node logs into the trace, if that is printed. A logged exception that only a bug can cause fails the run, although the node survives it.</summary>
internal sealed class SimulatedLog(World world, string node) : ILoggerFactory, ILogger
{
    public Action<string, Exception?>? OnWarning { get; init; }

    public ILogger CreateLogger(string categoryName) => world.Listeners.GetValueOrDefault(categoryName, this);

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= (world.Trace.HasLog ? LogLevel.Information : LogLevel.Warning);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning)
        {
            world.OnWarning?.Invoke(node, formatter(state, exception));
            OnWarning?.Invoke(formatter(state, exception), exception);
        }

        if (logLevel >= LogLevel.Warning && exception?.GetBaseException() is ArgumentException or NullReferenceException or IndexOutOfRangeException or KeyNotFoundException
            or InvalidCastException or (InvalidOperationException and not ObjectDisposedException))
        {
            world.Fail($"{node} has logged a bug: {formatter(state, exception)} {exception}");
        }
        else if (world.Trace.HasLog && IsEnabled(logLevel))
        {
            world.Trace.Line(world.Now, node, $"{logLevel} {formatter(state, exception)} {exception}");
        }
    }

    public void Dispose()
    {
    }
}
