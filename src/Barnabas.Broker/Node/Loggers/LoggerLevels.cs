using System.Collections.Concurrent;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Loggers;

/// <summary>
/// The loggers of a broker, with levels that can be changed at run time (KIP-412). Messages below a logger's level are dropped. The underlying logging may drop
/// more, and a level set here cannot change that. Control characters in messages are escaped, because clients choose much of their text. Thread-safe.
/// </summary>
/// <param name="inner">The underlying logging, which this class owns.</param>
/// <param name="root">The level of loggers that have none of their own.</param>
internal sealed class LoggerLevels(ILoggerFactory inner, LogLevel root) : ILoggerFactory
{
    /// <summary>The root logger: its level applies to every logger that has none.</summary>
    public const string Root = "root";

    private readonly ConcurrentDictionary<string, LevelledLogger> _loggers = new(StringComparer.Ordinal);
    private volatile LogLevel _root = root;

    /// <summary>The root logger and every logger created so far, sorted by name.</summary>
    public IEnumerable<(string Name, LogLevel Level)> All =>
        _loggers.Select(static pair => (pair.Key, pair.Value.Level)).Append((Root, _root)).OrderBy(static logger => logger.Item1, StringComparer.Ordinal);

    /// <summary>Wraps the host's own logging. At first every level is enabled here, so the host's settings decide.</summary>
    public static LoggerLevels Of(ILoggerFactory logging) => logging as LoggerLevels ?? new LoggerLevels(logging, LogLevel.Trace);

    public bool Knows(string name) => name == Root || _loggers.ContainsKey(name);

    /// <summary>Sets the level of a logger. With null, the logger follows the root logger again.</summary>
    public void Set(string name, LogLevel? level)
    {
        if (name == Root)
        {
            _root = level ?? throw new ArgumentNullException(nameof(level), "The root logger must have a level.");
        }
        else
        {
            _loggers[name].Own = level;
        }
    }

    public ILogger CreateLogger(string categoryName) => _loggers.GetOrAdd(categoryName, static (name, levels) => levels.Make(name), this);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose() => inner.Dispose();

    private LevelledLogger Make(string name) => new(inner.CreateLogger(name), this);

    private sealed class LevelledLogger(ILogger inner, LoggerLevels levels) : ILogger
    {
        private const int None = -1;

        private volatile int _own = None;

        public LogLevel? Own
        {
            set => _own = (int?)value ?? None;
        }

        public LogLevel Level => _own is not None and int own ? (LogLevel)own : levels._root;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= Level && inner.IsEnabled(logLevel);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel >= Level)
            {
                // Every message of a server passes here, also in a program that embeds it with logging of its own.
                inner.Log(logLevel, eventId, state, exception, (values, failure) => PrintableText.Line(formatter(values, failure)));
            }
        }
    }
}
