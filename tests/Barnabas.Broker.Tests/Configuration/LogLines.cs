using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>What one log says, kept for the test that drives it.</summary>
internal sealed class LogLines : ILogger, ILoggerFactory
{
    public List<string> Texts { get; } = [];

    public LogLevel Lowest { get; init; }

    /// <summary>Waits for a line that contains a text.</summary>
    public Task UntilAsync(string text) => Wait.UntilAsync(() =>
    {
        lock (Texts)
        {
            return Task.FromResult(Texts.Exists(line => line.Contains(text, StringComparison.Ordinal)));
        }
    });

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= Lowest;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (Texts)
        {
            Texts.Add(formatter(state, exception));
        }
    }

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    void IDisposable.Dispose()
    {
    }
}
