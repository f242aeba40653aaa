using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tests;

/// <summary>Keeps what is logged. It serves as a logger, a factory or a provider. Thread-safe.</summary>
public sealed class LogLines : ILogger, ILoggerFactory, ILoggerProvider
{
    public LogLevel Lowest { get; init; }

    public Action<Line>? OnLine { get; init; }

    public ConcurrentQueue<Line> Lines { get; } = [];

    /// <summary>A copy of the messages so far.</summary>
    public List<string> Texts => [.. Lines.Select(static line => line.Text)];

    /// <summary>Returns the first message, past or future, that contains a text.</summary>
    public async Task<string> LineAsync(string part)
    {
        string? found = null;
        await Wait.UntilAsync(() => Task.FromResult((found = Texts.Find(text => text.Contains(part))) is not null));
        return found!;
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= Lowest;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            var line = new Line(DateTime.UtcNow, logLevel, formatter(state, exception), exception);
            Lines.Enqueue(line);
            OnLine?.Invoke(line);
        }
    }

    public override string ToString() => string.Join('\n', Lines);

    public void Dispose()
    {
        // The lines stay readable after their writer has stopped.
    }

    public sealed record Line(DateTime Time, LogLevel Level, string Text, Exception? Exception)
    {
        /// <summary>The names that the executable prints, so that one pattern fits both logs.</summary>
        private static readonly string[] Levels = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];

        public override string ToString() => $"{Levels[(int)Level]} {Text} {Exception}";
    }
}
