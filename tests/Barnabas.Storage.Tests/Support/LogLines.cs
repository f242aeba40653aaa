using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Tests.Support;

/// <summary>What one log says, kept for the test that drives it.</summary>
internal sealed class LogLines : ILogger
{
    public List<string> Texts { get; } = [];

    public List<Exception> Exceptions { get; } = [];

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (Texts)
        {
            Texts.Add(formatter(state, exception));
            Exceptions.AddRange(exception is null ? [] : [exception]);
        }
    }
}
