using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Configuration;

/// <summary>
/// The log of a client without a configured logger. Errors go to standard error, so that a program does not wait silently for a broker that cannot be reached.
/// Everything else is dropped. Thread-safe.
/// </summary>
internal sealed class DefaultLogging : ILoggerFactory, ILogger
{
    private DefaultLogging()
    {
    }

    public static DefaultLogging Instance { get; } = new();

    /// <summary>Both texts may quote other clients, so no further line may begin like an entry.</summary>
    public static string Format(string message, Exception? exception)
    {
        string details = exception is null ? "" : PrintableText.Lines($"\n{exception}").ReplaceLineEndings("\n\t");
        return $"Barnabas.Client: {PrintableText.Line(message)}{details}";
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("The default log takes no providers: set Logging to your own ILoggerFactory.");

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Console.Error.WriteLine(Format(formatter(state, exception), exception));
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <summary>Does nothing, because all clients share this instance.</summary>
    public void Dispose()
    {
    }
}
