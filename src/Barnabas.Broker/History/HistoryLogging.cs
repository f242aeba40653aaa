using Barnabas.Protocol.History;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.History;

/// <summary>
/// Copies log messages to the history, whatever the log level is: those from Information up whose template begins with "Group {Group}: " or "{Partition}".
/// Coordinators and logs already explain their actions in these messages, so they need not know about the history. Thread-safe.
/// </summary>
internal sealed class HistoryLogging(ILoggerFactory inner, NodeHistory history) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Copier(inner.CreateLogger(categoryName), history);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The inner factory belongs to the owner of the broker.
    }

    private sealed class Copier(ILogger inner, NodeHistory history) : ILogger
    {
        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information || inner.IsEnabled(logLevel);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (inner.IsEnabled(logLevel))
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }

            if (logLevel < LogLevel.Information || IsRoutine(eventId) || state is not IReadOnlyList<KeyValuePair<string, object?>> values
                || values is not [{ Value: { } subject }, .., { Value: string template }])
            {
                return;
            }

            if (template.StartsWith("Group {Group}: ", StringComparison.Ordinal))
            {
                history.Add(HistoryKind.Group, $"{subject}", formatter(state, exception)[$"Group {subject}: ".Length..]);
            }
            else if (template.StartsWith("{Partition}", StringComparison.Ordinal) && $"{subject}" is var name
                && name.LastIndexOf('-') is > 0 and var dash && int.TryParse(name.AsSpan(dash + 1), out int index))
            {
                string rest = formatter(state, exception)[name.Length..];
                history.Add(new TopicPartition(name[..dash], index), rest.StartsWith(':') ? rest[1..].TrimStart() : $"the replica{rest}", template);
            }
        }

        /// <summary>Messages that explain nothing, or repeat another event.</summary>
        private static bool IsRoutine(EventId message) => message.Name is "Rolled" or "LogChanged" or "MemberIdGiven" or "EpochBegins" or "RegexesResolved";
    }
}
