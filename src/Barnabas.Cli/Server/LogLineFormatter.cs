using System.Globalization;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Barnabas.Cli.Server;

/// <summary>
/// Writes <c>[2026-01-31 08:15:00,250] WARN message (logger)</c>, the format of Kafka's own log, so that tools for that log can read this one. An
/// exception follows on lines of its own. A time that is not UTC has its offset, because the commands take it as UTC otherwise. Thread-safe.
/// </summary>
internal sealed class LogLineFormatter(TimeProvider time) : ConsoleFormatter(FormatName)
{
    public const string FormatName = "kafka";

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        DateTimeOffset local = time.GetLocalNow();
        string now = local.ToString(local.Offset == TimeSpan.Zero ? "yyyy-MM-dd HH:mm:ss,fff" : "yyyy-MM-dd HH:mm:ss,fffzzz", CultureInfo.InvariantCulture);
        textWriter.Write($"[{now}] {NameOf(logEntry.LogLevel)} {logEntry.Formatter(logEntry.State, logEntry.Exception)} ({logEntry.Category})\n");
        if (logEntry.Exception is { } exception)
        {
            // Its message may quote a client, so no further line may begin like an entry.
            string lines = PrintableText.Lines(exception.ToString()).ReplaceLineEndings("\n\t");
            textWriter.Write($"{lines}\n");
        }
    }

    private static string NameOf(LogLevel level) => level switch
    {
        LogLevel.Critical => "FATAL",
        LogLevel.Error => "ERROR",
        LogLevel.Warning => "WARN",
        LogLevel.Information => "INFO",
        LogLevel.Debug => "DEBUG",
        _ => "TRACE",
    };
}
