using Barnabas.Broker.Auditing;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Testing.Clusters;

/// <summary>
/// Lowers a broker's routine messages from Information to Debug, so that they do not bury those of the application that shares its log. The broker's start and
/// stop, requests that ACLs refuse, and the audit keep their level. Thread-safe.
/// </summary>
internal sealed class BriefBrokerLogging(ILoggerFactory inner) : ILoggerFactory
{
    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public ILogger CreateLogger(string categoryName) =>
        categoryName is BrokerLog.Name or AuditLog.Name or AccessAudit.Name ? inner.CreateLogger(categoryName) : new Lowered(inner.CreateLogger(categoryName));

    public void Dispose()
    {
        // The inner factory belongs to the application.
    }

    private sealed class Lowered(ILogger logger) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(Lower(logLevel));

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            logger.Log(Lower(logLevel), eventId, state, exception, formatter);

        private static LogLevel Lower(LogLevel level) => level == LogLevel.Information ? LogLevel.Debug : level;
    }
}
